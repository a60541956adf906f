using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

public sealed class FileSenderTests
{
    private const uint Ann = 7, Bob = 8, Git = FileSenders.Git, Text = FileSenders.Text, Unknown = FileSenders.Unknown;

    [Theory]
    [InlineData(Git, Bob, false)]
    [InlineData(Git, Text, false)]
    [InlineData(Ann, Ann, false)]
    [InlineData(Text, Text, false)]
    [InlineData(Ann, Bob, true)]
    [InlineData(Ann, Git, true)]
    [InlineData(Ann, Text, true)]
    [InlineData(Unknown, Ann, true)]
    [InlineData(Unknown, Unknown, true)]
    public void A_file_stays_unless_git_has_tracked_it_or_its_sender_lacks_it(uint sender, uint next, bool isKept)
    {
        var kept = FileSenders.FindKept(Sent(sender), new FileListing { Sender = next });

        Assert.Equal(isKept ? ["up", "up/a"] : [], kept.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(Ann, "1", Git, Git)]
    [InlineData(Ann, "2", Git, Ann)]
    [InlineData(Ann, "1", Bob, Ann)]
    [InlineData(Git, "1", Bob, Git)]
    [InlineData(Unknown, "1", Bob, Bob)]
    public void An_equal_file_tells_of_a_commit_or_of_an_unknown_sender(uint old, string content, uint next, uint now)
    {
        var offered = new FileListing { Files = { ["up/a"] = new ListedFile { Content = content, Sender = next } } };

        Assert.Equal(old == now ? [] : [("up/a", now)], FileSenders.FindNew("/shop/public", Sent(old), offered));
    }

    [Fact]
    public void The_history_tells_of_a_commit_that_no_apply_has_seen() => Assert.Equal(
        [("up/a", Git)], FileSenders.FindNew("/shop/public", Sent(Ann), new FileListing { RemovedInGit = { "up/a" } }));

    [Theory, InlineData("/srv/orc-git/shop/public", Git), InlineData("/srv/orc-stacks/shop/public", Text)]
    public void The_files_of_an_earlier_release_belong_to_the_way_that_has_chosen_their_path(string path, uint now) =>
        Assert.Equal([("up/a", now)], FileSenders.FindNew(path, Sent(Unknown), new FileListing()));

    private static Dictionary<string, ListedFile> Sent(uint sender) => new()
    {
        ["up"] = new ListedFile { Content = DirectoryPlan.Directory },
        ["up/a"] = new ListedFile { Content = "1", Sender = sender },
    };
}
