using System.Formats.Tar;
using Orchestrator.Engine;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>Each copy of a volume keeps names that are not UTF-8, and reads the archives of earlier releases.</summary>
public sealed class ByteNameTests : IDisposable
{
    private const string OddFiles = """
        e=$(printf '\351'); f=$(printf '\350'); mkdir d$e; echo 1 >d$e/caf$e; echo 2 >d$e/caf$f
        ln d$e/caf$e hard$f; ln -s d$e/caf$f link$e; echo 3 >$(printf "%0200d" 0)$e
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-names-").FullName;

    public ByteNameTests()
    {
        Directory.CreateDirectory(From);
        Directory.CreateDirectory(To);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string From => Path.Combine(_directory, "from");

    private string To => Path.Combine(_directory, "to");

    public void Dispose() => FileTree.Delete(_directory);

    [Fact]
    public async Task A_snapshot_is_restored_by_the_engine_and_by_GNU_tar()
    {
        await ShellAsync($"cd from; {OddFiles}");
        var archive = Path.Combine(_directory, "data.tar");
        await using (var output = File.Create(archive))
            await WholeTree.PackAsync(From, output, Stop);

        await using (var input = File.OpenRead(archive))
            await WholeTree.TakeAsync(To, input, Stop);

        await ShellAsync("diff -r --no-dereference from to; mkdir gnu; tar -C gnu -xf data.tar; diff -r from gnu");
    }

    [Fact]
    public async Task A_move_copies_and_removes_such_names_in_its_passes()
    {
        await ShellAsync($"cd from; {OddFiles}");
        using var passes = new TreePasses(From);
        using var copy = new TreeCopy(To);

        foreach (var isLast in new[] { false, true })
        {
            copy.Remove(passes.Begin(isLast));
            using var tar = new MemoryStream();
            await passes.WriteAsync(tar, isLast, Stop);
            await copy.TakeAsync(new MemoryStream(tar.ToArray()), Stop);
            await ShellAsync("diff -r --no-dereference from to; rm -f from/hard* from/d*/caf$(printf '\\350')");
        }
    }

    [Fact]
    public async Task Attributes_in_backups_of_earlier_releases_are_restored()
    {
        const string key = "LIBARCHIVE.xattr.user.mark";
        using var old = new MemoryStream();
        await using (var writer = new TarWriter(old, leaveOpen: true))
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, "./café", [new(key, "AP8K")])
            {
                Uid = (int)ProcessImage.Uid, Gid = (int)FileSystem.Status(To)!.Value.Gid,
            }, Stop);

        await WholeTree.TakeAsync(To, new MemoryStream(old.ToArray()), Stop);

        Assert.Equal([0, 255, 10], ExtendedAttributes.Get(Path.Combine(To, "café"), "user.mark"));
    }

    private async Task ShellAsync(string script) =>
        (await TestCommands.RunAsync("sh", ["-ec", $"cd {_directory}; {script}"])).Succeeded();
}
