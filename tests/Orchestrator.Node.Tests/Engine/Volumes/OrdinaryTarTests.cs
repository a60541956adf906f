using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>GNU tar and the engine restore the same files from the archive of a volume.</summary>
public sealed class OrdinaryTarTests : IDisposable
{
    private const string Tar = "tar -C to -xf data.tar --numeric-owner --xattrs --xattrs-include='*'";

    // The list lets user 70 read and write. The capability is CAP_NET_RAW.
    private static readonly byte[] AccessList = Convert.FromHexString(
        "02000000" + "01000700FFFFFFFF" + "0200060046000000" + "04000500FFFFFFFF" + "10000700FFFFFFFF"
        + "20000400FFFFFFFF");

    private static readonly byte[] Capability = Convert.FromHexString("0100000200200000" + new string('0', 24));

    private static readonly (string File, string Name, byte[] Value)[] Attributes =
    [
        ("file", "user.binary", [0, 255, 10]), ("file", "user.a=b%3D%25%", [1]),
        ("file", "system.posix_acl_access", AccessList), ("file", "security.capability", Capability),
        ("inner", "system.posix_acl_default", AccessList),
    ];

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-tar-").FullName;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Archive => Path.Combine(_directory, "data.tar");

    public void Dispose() => FileTree.Delete(_directory);

    [Theory]
    [InlineData("")]
    [InlineData(Tar)]
    [InlineData($"{Tar} --acls")]
    public async Task Attributes_access_lists_and_capabilities_come_back(string command)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await ShellAsync("mkdir -p from/inner to; echo text >from/file");
        foreach (var (file, name, value) in Attributes)
            ExtendedAttributes.Set($"{_directory}/from/{file}", name, value);

        await CopyAsync(command);

        Assert.All(Attributes, each =>
            Assert.Equal(each.Value, ExtendedAttributes.Get($"{_directory}/to/{each.File}", each.Name)));
    }

    [Theory]
    [InlineData("")]
    [InlineData(Tar)]
    public async Task Holes_take_no_room(string command)
    {
        await ShellAsync("""
            mkdir from to; cd from; long=$(printf %0150d 0)
            put() { printf $1 | dd of=$2 bs=1 seek=$3 conv=notrunc status=none; }
            truncate -s 30M empty middle; put a middle 0; put b middle 9000001; put c $long 20000001; ln middle link
            """);

        await CopyAsync(command);

        Assert.InRange(new FileInfo(Archive).Length, 1, 100_000);
        await ShellAsync("diff -r from to; [ $(du -sk to | cut -f1) -lt 1000 ]");
    }

    [Fact]
    public async Task A_file_with_too_many_holes_keeps_all_of_its_data()
    {
        await ShellAsync("for at in 0 1 2 3; do printf x | dd of=file bs=1M seek=$at conv=notrunc status=none; done");
        using var file = File.OpenHandle($"{_directory}/file");

        var ranges = SparseFile.FindData(file, (3 << 20) + 1, rangeLimit: 2);

        Assert.Equal([0, 1 << 20], ranges.Select(range => range.Offset));
        Assert.Equal((2 << 20) + 1, ranges[1].Length);
    }

    /// <param name="command">Unpacks the archive. If it is empty, the engine does that.</param>
    private async Task CopyAsync(string command)
    {
        TreeSum sent;
        await using (var output = File.Create(Archive))
            sent = await WholeTree.PackAsync($"{_directory}/from", output, Stop);
        await using var input = File.OpenRead(Archive);
        if (command.Length == 0)
            Assert.Equal(sent, await WholeTree.TakeAsync($"{_directory}/to", input, Stop));
        else
            Assert.Equal("", await ShellAsync($"{command} 2>&1"));
    }

    private async Task<string> ShellAsync(string script) =>
        (await TestCommands.RunAsync("sh", ["-ec", $"cd {_directory}; {script}"])).Succeeded();
}
