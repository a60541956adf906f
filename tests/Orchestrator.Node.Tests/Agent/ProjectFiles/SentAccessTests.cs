using System.Globalization;
using System.Text;
using Google.Protobuf;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Agent.ProjectFiles;

/// <summary>A chown or a chmod of the project arrives once, and no other checkout takes it back.</summary>
/// <remarks>An entry is "NAME:UID:MODE", with "=CONTENT" for a file. A "!" marks the choices of a user.</remarks>
[Collection(nameof(SentDirectoryTests))]
public sealed class SentAccessTests : IDisposable
{
    private const string First = ".:1000:755 a:1000:644=1 d:1000:755 d/b:1000:644=1";
    private const string Chowned = ".:70!:755 a:70!:644=1 d:70!:755 d/b:70!:644=1";

    private readonly string _top;

    public SentAccessTests()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        _top = Directory.CreateTempSubdirectory("orc-access-").FullName;
        var archive = Pack(First);
        using (var root = ByteDirectory.Open(Directory.CreateDirectory(Data).FullName))
            new TreeUnpacker(root, new UnpackOptions { KeepsOwners = true, IsWhole = true }, CancellationToken.None)
                .Unpack(new MemoryStream(archive));
        Directories.NoteFilling(Data, First, archive);
    }

    private string Data => $"{_top}/data";

    private VolumeStore Volumes => new VolumeStore($"{_top}/volumes");

    private SentDirectories Directories => new SentDirectories($"{_top}/records", Volumes);

    public void Dispose() => FileTree.Delete(_top);

    [Fact]
    public void A_chown_reaches_modified_files_and_those_of_containers_but_no_other_owner_or_mount()
    {
        foreach (var (name, owner) in new[] { ("a", 1000u), ("a-wal", 1000u), ("other", 5u), ("db/row", 1000u) })
            WriteAs(owner, name);
        FileSystem.ChangeOwner($"{Data}/db", 1000, 0);
        Volumes.Paths.Note($"{Data}/db");
        File.WriteAllText($"{_top}/outside", "");
        FileSystem.ChangeOwner($"{_top}/outside", 1000, 0);
        File.CreateSymbolicLink($"{Data}/d/link", $"{_top}/outside");
        var facts = Examine(Chowned);

        Update(Chowned);

        Assert.Equal(("", 4, "changed the owner of ./"), (facts.Changed, facts.EditCount, facts.Edits[0]));
        Assert.Equal("70 70 70 70 5 1000 1000", OwnersOf(". a a-wal d/b other db/row ../outside"));
        Assert.Equal("written", File.ReadAllText($"{Data}/a"));
    }

    [Fact]
    public void The_edits_of_another_user_keep_the_owners_and_new_files_get_that_of_their_directory()
    {
        Update(".:1000:755 a:1000:644=1 d:70!:755 d/b:70!:644=1");
        Assert.Equal(0, Examine(First.Replace("1000", "1001", StringComparison.Ordinal)).EditCount);

        Update(".:1001:755 a:1001:644=2 d:1001:755 d/b:1001:644=2 d/e:0:755 d/e/f:0:644=2 g:472!:644=2");

        Assert.Equal("1000 1000 70 70 70 70 472", OwnersOf(". a d d/b d/e d/e/f g"));
    }

    [Theory, InlineData("644=1", "666"), InlineData("644=2", "666"), InlineData("755=2", "777")]
    [InlineData("600=1", "600")]
    public void A_chmod_arrives_and_only_a_mode_that_no_clone_has_takes_it_back(string next, string expected)
    {
        Update(".:1000:777! a:1000:666!=1 d:1000:777! d/b:1000:644=1");

        Update($".:1001:755 a:1001:{next} d:1001:755 d/b:1001:644=1");

        string ModeOf(string name) => Convert.ToString(FileSystem.Status($"{Data}/{name}")!.Value.Permissions, 8);
        Assert.Equal(("777", "777", expected), (ModeOf("."), ModeOf("d"), ModeOf("a")));
    }

    [Fact]
    public void An_owner_that_a_container_sets_after_a_chown_stays()
    {
        Update(Chowned);
        FileSystem.ChangeOwner($"{Data}/a", 5, 0);

        Assert.Equal(0, Examine(Chowned).EditCount);
        Update(Chowned.Replace("=1", "=2", StringComparison.Ordinal));

        Assert.Equal("5", OwnersOf("a"));
    }

    [Fact]
    public void A_file_that_returns_gets_its_chosen_owner_again()
    {
        Update($"{First} key:70!:600=1");
        Update(First);

        Update($"{First} key:70!:600=1");

        Assert.Equal("70", OwnersOf("key"));
    }

    [Fact]
    public void A_service_with_an_inner_mount_gets_only_the_owners_of_its_part()
    {
        Directories.Update(Data, [$"{Data}/d"], Chowned, Pack(Chowned));

        Assert.Equal("1000 1000 70 70", OwnersOf(". a d d/b"));
        Assert.Equal(["", "a"], Examine(Chowned).LacksAccess);
    }

    [Theory, InlineData(First, 4), InlineData(Chowned, 0)]
    public async Task A_record_of_an_earlier_release_gets_only_owners_that_its_version_lacks(string present, int edits)
    {
        var file = Directory.GetFiles($"{_top}/records").Single();
        var record = SentDirectory.Parser.ParseFrom(File.ReadAllBytes(file));
        record.Access.Clear();
        File.WriteAllBytes(file, record.ToByteArray());
        var paths = new DeliveredPaths($"{_top}/delivered", Volumes.Paths);
        Directory.Move(Data, $"{Data}.aside");
        await paths.FillAsync(Data, present, hasHadData: false, _ => Task.CompletedTask);
        Directory.Delete(Data);
        Directory.Move($"{Data}.aside", Data);
        var stored = new StoredFiles { Archive = ByteString.CopyFrom(Pack(present.Replace("!", ""))) };
        var request = new ExaminePathsRequest
        {
            Paths = { [Data] = Delivery.WritableDirectory },
            Directories = { [Data] = new DirectoryQuestion { Offered = ListingOf(Chowned), Files = stored } },
        };

        var answer = await new PathSurvey(paths, Directories, _ => throw new IOException()).ExamineAsync(request);

        Assert.Equal(edits, answer.Facts[Data].Directory.EditCount);
    }

    private static byte[] Pack(string tree)
    {
        using var tar = new MemoryStream();
        var writer = new TarWriter(tar);
        foreach (var parts in tree.Split(' ').Select(entry => entry.Split(':', '=')))
        {
            var content = Encoding.UTF8.GetBytes(parts.ElementAtOrDefault(3) ?? "");
            var entry = new TarEntry
            {
                Kind = content.Length > 0 ? TarEntryKind.Regular : TarEntryKind.Directory, Size = content.Length,
                Name = Encoding.UTF8.GetBytes(parts[0]), LinkName = [], ModifiedSeconds = 0, Gid = 0,
                Uid = uint.Parse(parts[1].TrimEnd('!'), CultureInfo.InvariantCulture),
                Mode = Convert.ToUInt32(parts[2].TrimEnd('!'), 8),
            };
            entry = ArchiveListing.WithSender(entry, FileSenders.Git);
            writer.Add(ChosenAccess.Mark(entry, parts[1].EndsWith('!'), hasGroup: false, parts[2].EndsWith('!')));
            writer.WriteData(content);
        }
        writer.Finish();
        return tar.ToArray();
    }

    private static FileListing ListingOf(string tree)
    {
        var offered = new OfferedPath();
        DirectoryListing.Add(offered, DirectoryListing.Of(ArchiveListing.Of(Pack(tree))), int.MaxValue);
        foreach (var (name, _, chosen) in ChosenAccess.List(Pack(tree)).Where(each => each.Chosen is not null))
            offered.Listing.Chosen[name] = AccessPlan.Of(chosen!.Uid, chosen.Gid, chosen.Mode);
        return offered.Listing;
    }

    private DirectoryFacts Examine(string tree) => Directories.Examine(Data, ListingOf(tree))!;

    private void Update(string tree) => Directories.Update(Data, [Data], tree, Pack(tree));

    private void WriteAs(uint owner, string name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{Data}/{name}")!);
        File.WriteAllText($"{Data}/{name}", "written");
        FileSystem.ChangeOwner($"{Data}/{name}", owner, 0);
    }

    private string OwnersOf(string names) =>
        string.Join(' ', names.Split(' ').Select(name => FileSystem.Status($"{Data}/{name}")!.Value.Uid));
}
