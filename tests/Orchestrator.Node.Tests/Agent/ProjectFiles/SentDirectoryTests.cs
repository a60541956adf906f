using System.Text;
using CsCheck;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;
using Xunit;
using FileSystem = Orchestrator.Linux.FileSystem;

namespace Orchestrator.Tests.Agent.ProjectFiles;

/// <summary>A writable directory follows its versions, and keeps all that containers have written.</summary>
/// <remarks>A tree is a text: "d/" is a directory, "a=1" a file with its content, and "l>a" a link. Git tracks
/// the entries, except for those with a sender such as "a=1@ann". The entry "./@ann" names the checkout.
/// These tests run alone. The child of another test has all descriptors of this process until it starts its program, so
/// a file that was just written would still count as open for writing, and an update would wait.</remarks>
[Collection(nameof(SentDirectoryTests))]
[CollectionDefinition(nameof(SentDirectoryTests), DisableParallelization = true)]
public sealed class SentDirectoryTests : IDisposable
{
    private const string First = "a=1 b=1 d/ d/c=1 e/ e/f=1 g=1 l>a", Second = "a=2 d/ d/c=1 d/n=2 e=2 g/ g/h=2 l>e";

    private readonly string _top = Directory.CreateTempSubdirectory("orc-sent-").FullName;

    private string Config => $"{_top}/config";

    private VolumeStore Volumes => new VolumeStore($"{_top}/volumes");

    // Each use reads the records again, as a restarted agent does.
    private SentDirectories Directories => new($"{_top}/records", Volumes);

    private string RecordFile => Directory.GetFiles($"{_top}/records").Single();

    public void Dispose() => FileTree.Delete(_top);

    [Theory]
    [InlineData("", true)]
    [InlineData("d/c", false)]
    [InlineData("d", false)]
    [InlineData(".", false)]
    public void A_path_is_unchanged_while_all_its_entries_are_older_than_the_mount(string changed, bool isUnchanged)
    {
        Directory.CreateDirectory($"{Config}/d");
        File.WriteAllText($"{Config}/d/c", "code");
        var mounted = DateTimeOffset.UtcNow;
        if (changed.Length > 0)
            File.SetLastWriteTimeUtc($"{Config}/{changed}", mounted.UtcDateTime.AddSeconds(1));

        Assert.Equal(isUnchanged, Directories.IsUnchanged(Config, mounted.ToUnixTimeMilliseconds()));
    }

    [Theory]
    [InlineData("", true, false)]
    [InlineData("cache/ cache/empty/", true, false)]
    [InlineData("d/own=x", false, false)]
    [InlineData("a=changed", false, true)]
    public void A_survey_counts_only_what_containers_have_written(string written, bool isEmpty, bool isData)
    {
        Fill(First);
        Write(written);

        Assert.Equal(new DataSurvey { IsEmpty = isEmpty, IsData = isData }, Directories.Survey(Config));
        Assert.Null(Directories.Survey($"{_top}/missing"));
    }

    [Fact]
    public void Deleted_files_become_replaced_files_and_return_beside_the_newer_ones()
    {
        Fill(First);
        Update("a=2");
        Write("b=own");

        var kept = Assert.Single(Volumes.ReplacedFiles.List());
        using (var from = SharedTree.Open(Volumes.ReplacedFiles.PathOf(kept.Id)))
        using (var to = SharedTree.Open(Config))
            new MissingFiles(from, to).CopyAll();

        Assert.Equal((Config, true), (kept.Volume, kept.IsPart));
        Assert.Equal(Sorted("a=2 b=own d/ d/c=1 e/ e/f=1 g=1 l>a"), Tree());
    }

    [Theory]
    [InlineData("./@ci page=2", "page=2 up/ up/photo=1")]
    [InlineData("./@ann page=2", "page=2")]
    public void Only_its_own_checkout_removes_a_file_that_git_does_not_track(string next, string result)
    {
        Fill("./@ann old=1 page=1 up/ up/photo=1@ann");

        Update(next);

        Assert.Equal(result, Tree());
    }

    [Fact]
    public void A_clone_that_only_lacks_ignored_files_has_no_edits()
    {
        Fill("./@ann page=1 up/ up/photo=1@ann");

        Assert.Equal(0, Directories.Examine(Config, ListingOf("./@ci page=1"))!.EditCount);
    }

    [Fact]
    public void A_kept_file_is_data_of_the_node_until_its_checkout_edits_or_removes_it()
    {
        Fill("./@ann a=1@ann b=1@ann page=1");
        Update("./@ci page=2");
        Assert.Equal(new DataSurvey(), Directories.Survey(Config));
        Assert.Equal(["b"], Directories.Examine(Config, ListingOf("./@ann a=2@ann page=2"))!.RemovedKept);

        Update("./@ann a=2@ann page=2");

        Assert.Equal("a=2 page=2", Tree());
        Assert.True(Directories.Survey(Config)!.IsEmpty);
    }

    [Fact]
    public void A_kept_database_in_use_stops_no_edit_of_a_clone()
    {
        Fill("./@ann app.db=1@ann page=1");
        Write("app.db=x app.db-wal=x");

        Update("./@ci page=2");

        Assert.Equal("app.db-wal=x app.db=x page=2", Tree());
    }

    [Fact]
    public void A_file_that_was_committed_after_its_apply_leaves_with_a_later_commit()
    {
        Fill("./@ann old=1@ann photo=1@ann");
        Directories.Examine(Config, ListingOf("./@ci old=1"));

        Update("./@ci page=1");

        Assert.Equal("page=1 photo=1", Tree());
    }

    [Fact]
    public void A_file_takes_no_place_of_a_directory_with_kept_files()
    {
        Fill("./@ann up/ up/photo=1@ann");

        Assert.Contains("has files in up", Directories.Examine(Config, ListingOf("./@ci up=1"))!.Obstacle);
    }

    [Fact]
    public void An_edit_arrives_beside_a_file_that_only_a_container_has_changed()
    {
        Fill("a=1 install=1 state=1");
        Write("state=x");
        Remove("install");

        Update("a=2 install=1 state=1");

        Assert.Equal("a=2 state=x", Tree());
    }

    [Fact]
    public void A_conflict_ends_when_somebody_has_copied_the_edit()
    {
        Fill("a=1 b=1");
        Write("a=x");
        Assert.Equal("a", Directories.Examine(Config, ListingOf("a=2 b=2"))!.Changed);

        Write("a=2");
        Update("a=2 b=2");
        Update("a=3 b=2");

        Assert.Equal("a=3 b=2", Tree());
    }

    [Fact]
    public void Restored_files_of_an_earlier_version_get_the_edits_since_then()
    {
        const string present = "a=2 new=2 state=1";
        Write("a=1 old=1 state=x");

        Directories.Recognize(Config, present, Pack(present), [ListingOf("a=0"), ListingOf("a=1 old=1 state=1")]);
        Assert.True(Directories.IsDue(Config, [Config], present));
        Update(present);

        Assert.Equal("a=2 new=2 state=x", Tree());
        Assert.Equal("state", Directories.Examine(Config, ListingOf(present))!.Foreign);
    }

    [Fact]
    public void An_update_delivers_each_edit_or_names_a_conflict_and_changes_nothing() =>
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 3], Gen.Int[0, 2]).Array[4].Seeded().Sample(files =>
        {
            string TreeOf(Func<(int Sent, int Own, int Next), int> content) => string.Join(' ', files
                .Select((file, index) => content(file) > 0 ? $"f{index}={content(file)}" : "").Where(f => f != ""));
            FileTree.Delete(Config);
            Fill(TreeOf(file => file.Sent));
            Array.ForEach(Directory.GetFiles(Config), File.Delete);
            Write(TreeOf(file => file.Own));
            var facts = Directories.Examine(Config, ListingOf(TreeOf(file => file.Next)))!;

            Update(TreeOf(file => file.Next));

            var isRefused = facts.Changed.Length + facts.Obstacle.Length > 0;
            Assert.Equal(isRefused, files.Any(f => f.Item1 != f.Item2 && f.Item2 != f.Item3 && f.Item1 != f.Item3));
            Assert.Equal(TreeOf(file => isRefused || file.Next == file.Sent ? file.Own : file.Next), Tree());
        }, threads: 1);

    [Fact]
    public void Changed_new_and_removed_files_arrive_and_can_be_taken_back()
    {
        Fill(First);
        Write("d/own=x own=x");

        var facts = Directories.Examine(Config, ListingOf(Second))!;
        Update(Second);
        Assert.Equal(Sorted($"{Second} d/own=x own=x"), Tree());
        Update(First);

        Assert.Equal(Sorted($"{First} d/own=x own=x"), Tree());
        Assert.Equal(["changed a", "removed b", "new d/n", "changed e"], facts.Edits.Take(4));
        Assert.False(Directories.IsDue(Config, [Config], First));
    }

    [Theory]
    [InlineData("a", "a=x")]
    [InlineData("a", "")]
    [InlineData("b", "b>a")]
    [InlineData("d", "d>../outside")]
    [InlineData("", "d/n=x")]
    [InlineData("", "d/n>../../outside/c")]
    [InlineData("", "e/own=x")]
    public void Nothing_is_touched_if_a_container_has_changed_an_edit_or_is_in_the_way(string removed, string written)
    {
        Fill(First);
        File.WriteAllText($"{Directory.CreateDirectory($"{_top}/outside").FullName}/c", "1");
        if (removed.Length > 0)
            Remove(removed);
        Write(written);
        var before = Tree();

        Update(Second);

        Assert.Equal(before, Tree());
        Assert.Equal("1", File.ReadAllText(Assert.Single(Directory.GetFiles($"{_top}/outside"))));
        var facts = Directories.Examine(Config, ListingOf(Second))!;
        Assert.Equal((removed, removed.Length == 0), (facts.Changed, facts.Obstacle.Length > 0));
    }

    [Theory]
    [InlineData("a-wal=x", "a")]
    [InlineData("d/c-journal=x", "d/c")]
    public void A_file_with_a_journal_counts_as_changed(string journal, string changed)
    {
        Fill(First);
        Write(journal);
        var before = Tree();

        Update(Second);

        Assert.Equal(before, Tree());
        Assert.Equal(changed, Directories.Examine(Config, ListingOf(Second))!.Changed);
    }

    [Fact]
    public void Files_of_containers_outlast_their_directory_and_equal_files_of_the_project()
    {
        Fill("a=1 d/ d/c=1");
        Write("d/own=x same=x");

        Update("a=1 same=x");
        Update("a=2");

        Assert.Equal("a=2 d/ d/own=x same=x", Tree());
    }

    [Fact]
    public void A_new_mode_or_time_is_no_change_and_the_mode_stays()
    {
        Fill("a=1");
        File.SetUnixFileMode($"{Config}/a", UnixFileMode.UserRead);
        File.SetLastWriteTimeUtc($"{Config}/a", DateTime.UnixEpoch);

        Update("a=2");

        Assert.Equal(("a=2", UnixFileMode.UserRead), (Tree(), File.GetUnixFileMode($"{Config}/a")));
    }

    [Fact]
    public void A_file_that_is_open_for_writing_is_not_replaced()
    {
        Fill("a=1");
        using (File.OpenHandle($"{Config}/a", access: FileAccess.Write))
            Update("a=2");
        Assert.Equal("a=1", Tree());

        Update("a=2");

        Assert.Equal("a=2", Tree());
    }

    [Fact]
    public void An_inner_mount_updates_only_its_part_and_one_that_began_empty_gets_nothing()
    {
        Fill("a=1 d/ d/c=1 db/");
        Volumes.Paths.Note($"{Config}/db");
        const string next = "a=2 d/ d/c=2 db/ db/row=2";

        Directories.Update(Config, [$"{Config}/d"], next, Pack(next));
        Assert.Equal("a=1 d/ d/c=2 db/", Tree());
        Update(next);

        Assert.Equal("a=2 d/ d/c=2 db/", Tree());
        Assert.Equal(["db"], Directories.Examine(Config, ListingOf(next))!.Skipped);
    }

    [Theory]
    [InlineData("a=1 own=x", "a=2 own=x")]
    [InlineData("a=x", "a=x")]
    public void A_directory_without_a_record_follows_only_if_it_has_the_files_that_were_sent(string has, string result)
    {
        Write(has);
        Update("a=2");
        Assert.Equal(has, Tree());

        Directories.Recognize(Config, "a=1", Pack("a=1"));
        Update("a=2");

        Assert.Equal(result, Tree());
    }

    [Fact]
    public void A_link_in_place_of_the_directory_is_not_followed()
    {
        Fill("");
        Directory.Move(Config, $"{_top}/old");
        Directory.CreateSymbolicLink(Config, Directory.CreateDirectory($"{_top}/outside").FullName);

        Update("a=2");

        Assert.Empty(Directory.GetFileSystemEntries($"{_top}/outside"));
    }

    [Theory]
    [InlineData(First)]
    [InlineData(Second)]
    public void Each_version_is_reached_after_a_crash_at_any_step(string next)
    {
        for (var steps = 0; steps < 12; steps++)
        {
            FileTree.Delete(Config);
            Fill(First);
            CrashAfter(steps);
            Write("d/own=x");

            Update(next);

            Assert.Equal(Sorted($"{next} d/own=x"), Tree());
        }
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_write_that_reaches_a_replaced_or_removed_file_brings_it_back(string name)
    {
        Fill(First);
        using (var late = File.OpenHandle($"{Config}/{name}", access: FileAccess.Write))
        {
            CrashAfter(int.MaxValue);
            RandomAccess.Write(late, "x"u8, 0);
        }

        Update(Second);

        Assert.Equal("x", File.ReadAllText($"{Config}/{name}"));
        Assert.Equal(name, Directories.Examine(Config, null)!.Changed);
    }

    [Fact]
    public void Empty_directories_that_a_clone_lacks_stay_unless_their_parent_is_removed()
    {
        Fill("a=1 cache/ cache/locks/ old/ old/b=1 old/tmp/");

        Update("a=2");

        Assert.Equal("a=2 cache/ cache/locks/", Tree());
    }

    [Theory, InlineData("d", false), InlineData("e", true), InlineData("missing/deep", true), InlineData("..", null)]
    public void A_survey_of_a_part_ignores_the_rest(string part, bool? isEmpty)
    {
        Fill(First);
        Write("d/own=x");

        Assert.Equal(isEmpty, Directories.Survey($"{Config}//{part}")?.IsEmpty);
    }

    private static string[] Parts(string tree) => tree.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string Sorted(string tree) => string.Join(' ', Parts(tree).Order(StringComparer.Ordinal));

    private static FileListing ListingOf(string tree) => DirectoryListing.Of(ArchiveListing.Of(Pack(tree)));

    private static byte[] Pack(string tree)
    {
        using var tar = new MemoryStream();
        var writer = new TarWriter(tar);
        foreach (var part in Parts(tree).Select(part => part.Split('@')))
        {
            var sender = part is [_, var checkout] ? FileSenders.Of(checkout) : FileSenders.Git;
            var entry = ArchiveListing.WithSender(EntryOf(part[0]), sender);
            writer.Add(entry);
            if (entry.Size > 0)
                writer.WriteData(Encoding.UTF8.GetBytes(part[0].Split('=')[1]));
        }
        writer.Finish();
        return tar.ToArray();
    }

    private static TarEntry EntryOf(string part)
    {
        var (user, words) = (FileSystem.Status("/proc/self/.")!.Value, part.Split('=', '>'));
        var kind = part.Contains('>') ? TarEntryKind.SymbolicLink
            : part.Contains('=') ? TarEntryKind.Regular : TarEntryKind.Directory;
        return new TarEntry
        {
            Kind = kind, Name = Encoding.UTF8.GetBytes(words[0]), Uid = user.Uid, Gid = user.Gid, ModifiedSeconds = 0,
            LinkName = kind == TarEntryKind.SymbolicLink ? Encoding.UTF8.GetBytes(words[1]) : [],
            Mode = kind == TarEntryKind.Directory ? 0x1edu : 0x1a4u,
            Size = kind == TarEntryKind.Regular ? words[1].Length : 0,
        };
    }

    private void Fill(string tree)
    {
        Write(tree);
        Directories.NoteFilling(Config, tree, Pack(tree));
    }

    private void Update(string tree) => Directories.Update(Config, [Config], tree, Pack(tree));

    private void CrashAfter(int steps)
    {
        var record = SentDirectory.Parser.ParseFrom(File.ReadAllBytes(RecordFile));
        using var tree = SharedTree.Open(Config);
        var edits = new DirectoryPlan(record.Files, tree.ContentOf, tree.EntriesOf, [])
            .Edits(ListingOf(Second).Files, [""]);
        var update = new DirectoryUpdate(
            tree, record, () => File.WriteAllBytes(RecordFile, Google.Protobuf.MessageExtensions.ToByteArray(record)));
        update.Stage(new MemoryStream(Pack(Second)), edits);
        Assert.All(update.Swap(_ => false).Take(steps).ToList(), Assert.True);
    }

    private void Remove(string name)
    {
        FileTree.Delete($"{Config}/{name}");
        File.Delete($"{Config}/{name}");
    }

    private void Write(string tree)
    {
        Directory.CreateDirectory(Config);
        foreach (var part in Parts(tree).Select(part => part.Split('@')[0]))
            if (part.Split('>') is [var link, var target])
                File.CreateSymbolicLink($"{Config}/{link}", target);
            else if (part.Split('=') is [var file, var text])
                File.WriteAllText($"{Config}/{file}", text);
            else
                Directory.CreateDirectory($"{Config}/{part}");
    }

    private string Tree() => Sorted(string.Join(' ', Walk(new DirectoryInfo(Config), "")));

    private static IEnumerable<string> Walk(DirectoryInfo directory, string prefix) =>
        directory.GetFileSystemInfos().SelectMany(entry => entry switch
        {
            { LinkTarget: { } target } => [$"{prefix}{entry.Name}>{target}"],
            DirectoryInfo inner => Walk(inner, $"{prefix}{entry.Name}/").Prepend($"{prefix}{entry.Name}/"),
            _ => [$"{prefix}{entry.Name}={File.ReadAllText(entry.FullName)}"],
        });
}
