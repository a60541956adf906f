using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class TrackedFileTests : IDisposable
{
    private readonly string _top = Directory.CreateTempSubdirectory("orc-checkout-").FullName;

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Fact]
    public void Only_the_files_that_git_does_not_track_belong_to_a_checkout()
    {
        Commit("*.jpg", "a page.html", "deep/é.html", "upload.jpg");
        Git("clone -q shop ci");

        var (own, clone) = (ListingOf("shop"), ListingOf("ci"));

        Assert.All(["a page.html", "deep/é.html"], name => Assert.Equal(FileSenders.Git, own.Files[name].Sender));
        Assert.Equal((own.Sender, own.Sender), (own.Files["upload.jpg"].Sender, ListingOf("shop").Sender));
        Assert.Equal(3, new[] { own.Sender, clone.Sender, FileSenders.Git }.Distinct().Count());
    }

    [Fact]
    public void A_new_clone_in_the_place_of_a_checkout_is_another_one()
    {
        Commit("", "page.html");
        var first = ListingOf("shop").Sender;

        Directory.Move($"{_top}/shop", $"{_top}/old");
        Git("clone -q old shop");

        Assert.NotEqual(first, ListingOf("shop").Sender);
    }

    [Fact]
    public void A_removed_file_counts_as_tracked_unless_git_ignores_it_now()
    {
        Commit("", "page.html", "old/a.html", "mistake.jpg");
        Git("-C shop rm -q public/old/a.html public/mistake.jpg");
        Commit("*.jpg");

        Assert.Equal(["old/a.html"], new TrackedFiles(PathOf("shop")).FindRemoved());
    }

    [Fact]
    public void All_files_of_a_git_source_are_tracked()
    {
        File.WriteAllText($"{Directory.CreateDirectory($"{_top}/shop/public").FullName}/page.html", "");

        var listing = ListingOf(PathOf("shop") with { InRepository = "/repository/public" });

        Assert.Equal((FileSenders.Git, FileSenders.Git), (listing.Sender, listing.Files["page.html"].Sender));
    }

    private ProjectPath PathOf(string checkout) =>
        new ProjectPath("/shop/public", $"{_top}/{checkout}/public", $"{_top}/{checkout}", "compose.yaml:1");

    private FileListing ListingOf(string checkout) => ListingOf(PathOf(checkout));

    private static FileListing ListingOf(ProjectPath path) => DirectoryListing.Of(
        ArchiveListing.Of(ProjectArchive.Pack(path.Local, path.Project, mark: new TrackedFiles(path).Mark)));

    private void Commit(string ignored, params string[] files)
    {
        foreach (var file in files.Select(name => new FileInfo($"{_top}/shop/public/{name}")))
        {
            file.Directory!.Create();
            File.WriteAllText(file.FullName, file.Name);
        }
        File.WriteAllText($"{_top}/shop/.gitignore", ignored);
        Git("-C shop init -q", "-C shop add .", "-C shop commit -qm next");
    }

    private void Git(params string[] commands)
    {
        foreach (var command in commands)
            new OutsideProgram("git", ["-c", "user.name=t", "-c", "user.email=t@forge.test", .. command.Split(' ')])
            {
                WorkingDirectory = _top,
            }.Run(TimeSpan.FromMinutes(1));
    }
}
