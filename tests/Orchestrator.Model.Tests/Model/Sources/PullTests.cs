using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class PullTests
{
    private const string Preview = "shop.pr-7";

    private readonly SourceCluster _git = SourceCluster.Following(settings =>
        (settings.Previews, settings.PreviewsForks) = (true, true));

    public PullTests()
    {
        _git.Push("shop=1", "blog=1");
        _git.Deploy(SourceCluster.Shop());
    }

    private List<int> Unread => [.. PullRules.FindUnread(_git.State, _git.Source).Select(pull => pull.Number)];

    [Fact]
    public void Only_a_changed_stack_of_the_source_gets_a_preview()
    {
        Open('a');
        Read(changed: ["shop", "new"], unchanged: ["blog"]);

        Assert.Equal([Preview], _git.Source.RunsOf(7).Select(run => run.Stack));
        Assert.Empty(Unread);
    }

    [Fact]
    public void A_preview_follows_each_commit_until_its_directory_is_gone()
    {
        Make();
        Open('b');
        Read(changed: [], unchanged: ["shop"]);
        Assert.Equal(Commit('b'), _git.Last(Preview).Commit.Id);

        Open('c');
        Read(changed: []);
        Assert.Equal(GitRunState.Skipped, _git.Last(Preview).State);
        Assert.Equal(["shop"], _git.State.Stacks.Keys);
    }

    [Fact]
    public void Closing_removes_the_preview_and_refuses_a_late_apply()
    {
        Make();
        Open('b');
        Read(changed: ["shop"]);
        var token = _git.Begin(Preview);

        List(new ListPulls { Closed = { 7 } });

        Assert.NotNull(_git.Apply(token, SpecOf(Preview)));
        Assert.Equal(["shop"], _git.State.Stacks.Keys);
        Assert.Empty(_git.Source.Pulls);
        Assert.Empty(_git.Source.RunsOf(7));
    }

    [Fact]
    public void A_removed_preview_returns_only_with_a_new_commit_or_on_request()
    {
        Make();
        Assert.Null(_git.Act(null, new Operation { RemoveStack = new RemoveStack { Name = Preview } }));

        Open('a');
        _git.Edit(source => source.Settings.TimeoutMs = 1000);
        _git.Push("shop=1");
        Assert.Empty(Unread);
        Assert.DoesNotContain(SourceSteps.FindDue(_git.Source), run => run.Pull is not null);

        _git.Do(new ChangeSource { Queue = new GitRun { Stack = Preview, AskedBy = "bob" } });
        Assert.Contains(SourceSteps.FindDue(_git.Source), run => run.Stack == Preview);
        Open('b');
        Assert.Equal([7], Unread);
    }

    [Fact]
    public void The_token_of_a_run_applies_its_own_preview_once_and_nothing_else()
    {
        Open('a');
        Read(changed: ["shop"]);
        var (token, parent) = (_git.Begin(Preview), _git.State.Stacks["shop"]);

        Assert.NotNull(_git.Apply(token, SourceCluster.Shop("other")));
        Assert.NotNull(_git.Apply(token, SpecOf("shop.pr-8")));
        Assert.NotNull(_git.Act(token, new Operation { RemoveStack = new RemoveStack { Name = "shop" } }));
        Assert.NotNull(_git.Act(token, new Operation { PutStack = new PutStack { Spec = SpecOf(Preview) } }));
        Assert.Null(_git.Apply(token, SpecOf(Preview)));
        Assert.NotNull(_git.Apply(token, SpecOf(Preview)));

        Assert.Equal(parent, _git.State.Stacks["shop"]);
    }

    [Fact]
    public void A_preview_that_a_person_has_made_is_neither_taken_nor_removed()
    {
        Open('a', isFork: true);
        Read(changed: ["shop"]);
        var token = _git.Begin(Preview);
        Assert.Null(_git.Apply(null, SpecOf(Preview)));

        Assert.Contains("belongs to somebody else", _git.Apply(token, SpecOf(Preview))?.Message);
        List(new ListPulls { Closed = { 7 } });

        Assert.Contains(Preview, _git.State.Stacks.Keys);
    }

    [Fact]
    public void A_request_that_becomes_a_fork_loses_its_trusted_preview()
    {
        Make();
        Assert.False(_git.State.Stacks[Preview].Preview.Untrusted);

        Open('b', isFork: true);
        Assert.DoesNotContain(Preview, _git.State.Stacks.Keys);
        _git.Cluster.Settle();
        Read(changed: ["shop"]);
        Assert.True(_git.Last(Preview).Pull.IsFork);
    }

    [Theory]
    [InlineData("forks", 1)]
    [InlineData("previews", 0)]
    [InlineData("repository", 0)]
    [InlineData("scheme", 2)]
    public void Requests_end_with_the_setting_that_allows_them(string changed, int left)
    {
        Make(isFork: true);
        Open('b', number: 8);

        _git.Edit(source =>
        {
            (source.Settings.PreviewsForks, source.Settings.Previews) = (changed != "forks", changed != "previews");
            source.Settings.Url = $"https://forge.example/acme/{(changed == "repository" ? "other" : "infra")}";
        });

        Assert.Equal(left, _git.Source.Pulls.Count);
        Assert.Equal(left == 2, _git.State.Stacks.ContainsKey(Preview));
    }

    [Fact]
    public void An_answer_for_older_settings_or_an_older_commit_is_refused()
    {
        Open('a');
        var (revision, commit) = (_git.Source.SettingsRevision, new GitCommit { Id = Commit('a') });
        var read = new ReadPull { SettingsRevision = revision, Number = 7, Commit = commit };
        Open('b');
        Assert.NotNull(_git.Change(new ChangeSource { ReadPull = read }));

        _git.Edit(source => source.Settings.Branch = "next");
        var list = new ListPulls { SettingsRevision = revision, Closed = { 7 } };
        Assert.NotNull(_git.Change(new ChangeSource { ListPulls = list }));
    }

    [Fact]
    public void A_preview_needs_no_approval_and_reads_its_own_variables()
    {
        _git.Edit(source =>
        {
            source.Settings.NeedsApproval = true;
            source.Settings.PreviewEnvFiles.Add("preview.env");
        });
        _git.Push("shop=1");
        Open('a');
        Read(changed: ["shop"]);
        _git.Begin(Preview);

        Assert.Equal(GitRunState.Deploying, _git.Last(Preview).State);
        Assert.Equal(["preview.env"], _git.Last(Preview).Layout.EnvFiles);
    }

    [Fact]
    public void Failed_previews_raise_no_alert_and_push_out_no_log_of_the_branch()
    {
        _git.Push("shop=2", "blog=1");
        _git.Begin();
        End("shop", GitRunState.Succeeded, logBytes: 100);
        for (var number = 1; number <= 10; number++)
        {
            Open('a', number);
            Read(changed: ["shop"], number: number);
            _git.Begin($"shop.pr-{number}");
            End($"shop.pr-{number}", GitRunState.Failed, logBytes: 60_000);
        }

        Assert.Empty(_git.Findings);
        Assert.Equal(100, _git.Last().Log.Length);
        Assert.Equal(4, _git.Source.Runs.Count(run => run.Pull is not null && !run.Log.IsEmpty));
    }

    [Fact]
    public void The_status_links_to_the_preview_and_follows_those_of_the_branch()
    {
        _git.Edit(source => source.Keys.HasToken = true);
        Make();

        var status = CommitStatuses.Due(_git.Source)[^1];

        Assert.Equal(($"orc/{Preview}", "feature"), (status.Context, status.Branch));
        Assert.Equal("https://preview/", CommitStatuses.LinkTo(_git.Source, status.Run, null));
    }

    [Fact]
    public void Forks_are_read_last_and_a_run_waits_for_its_parent()
    {
        Open('a', number: 1);
        Open('a', number: 3, isFork: true);
        Open('a', number: 2);
        Assert.Equal([2, 1, 3], Unread);

        Read(changed: ["blog"], number: 2);
        Assert.Equal("its parent blog is not deployed", PullRules.FindDelay(_git.State, _git.Last("blog.pr-2").Pull));
    }

    [Fact]
    public void No_request_ends_while_the_branch_is_missing()
    {
        var git = SourceCluster.Following(settings => (settings.Previews, settings.Branch) = (true, "prod"));
        var listed = new ListPulls { SettingsRevision = git.Source.SettingsRevision };
        git.Do(new ChangeSource { ListPulls = new ListPulls(listed) { Open = { new GitPull { Number = 7 } } } });
        var problem = new GitProblem { Kind = GitProblemKind.NoRef, Message = "no branch prod" };
        git.Do(new ChangeSource { ReadHead = new ReadHead(git.Push("shop=1")) { Problem = problem } });

        git.Do(new ChangeSource { ListPulls = new ListPulls(listed) { Closed = { 7 } } });

        Assert.Single(git.Source.Pulls);
    }

    [Fact]
    public void Other_files_with_variables_give_an_existing_preview_a_new_run()
    {
        Make();

        _git.Edit(source => source.Settings.PreviewEnvFiles.Add("preview.env"));
        Read(changed: ["shop"]);

        Assert.Equal(GitRunState.Queued, _git.Last(Preview).State);
    }

    private static string Commit(char digit) => new string(digit, 40);

    private static StackSpec SpecOf(string stack) =>
        PreviewSpec.Of(Specs.Stack(stack, Specs.Service("web", 1, "app"))).Spec;

    private static IEnumerable<ReadStack> StacksOf(string[]? names) =>
        (names ?? []).Select(name => new ReadStack { Name = name, Directory = $"stacks/{name}" });

    private void Make(bool isFork = false)
    {
        Open('a', isFork: isFork);
        Read(changed: ["shop"]);
        Assert.Null(_git.Apply(_git.Begin(Preview), SpecOf(Preview)));
        End(Preview, GitRunState.Succeeded);
    }

    private void End(string stack, GitRunState state, int logBytes = 0) => _git.Do(new ChangeSource
    {
        End = new EndGitRun
        {
            Run = _git.Last(stack).Number, State = state, Address = "https://preview/",
            Log = ByteString.CopyFrom(new byte[logBytes]),
        },
    });

    private void Open(char commit, int number = 7, bool isFork = false) => List(new ListPulls
    {
        Open = { new GitPull { Number = number, Commit = Commit(commit), IsFork = isFork, Branch = "feature" } },
    });

    private void List(ListPulls news) => _git.Do(
        new ChangeSource { ListPulls = new ListPulls(news) { SettingsRevision = _git.Source.SettingsRevision } });

    private void Read(string[] changed, string[]? unchanged = null, int number = 7) => _git.Do(new ChangeSource
    {
        ReadPull = new ReadPull
        {
            SettingsRevision = _git.Source.SettingsRevision, Number = number,
            Commit = new GitCommit { Id = _git.Source.FindPull(number)!.Commit },
            Changed = { StacksOf(changed) }, Unchanged = { StacksOf(unchanged) },
        },
    });
}
