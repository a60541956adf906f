using System.Diagnostics;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class DenseTarTests : IDisposable
{
    private const int Size = 3_000_000;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-dense-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("--format=gnu")]
    [InlineData("--format=posix --sparse-version=1.0")]
    public void Holes_become_zeros(string format)
    {
        var content = new byte[Size];
        content[1_000_000] = content[^1] = 7;
        using (var sparse = File.Create(Path.Combine(_directory.FullName, "sparse")))
        {
            sparse.SetLength(Size);
            foreach (var place in new[] { 1_000_000, Size - 1 })
            {
                sparse.Position = place;
                sparse.WriteByte(7);
            }
        }
        File.WriteAllText(Path.Combine(_directory.FullName, "text"), "text");
        var tar = Path.Combine(_directory.FullName, "x.tar");
        Run($"-S -cf {tar} {format} -C {_directory.FullName} sparse text");
        Assert.InRange(new FileInfo(tar).Length, 1, Size / 2);
        using (var file = File.OpenRead(tar))
            Assert.True(DenseTarStream.IsNeeded(file));

        var dense = Path.Combine(_directory.FullName, "dense.tar");
        using (var from = new DenseTarStream(File.OpenRead(tar)))
        using (var to = File.Create(dense))
            from.CopyTo(to);
        using (var file = File.OpenRead(dense))
            Assert.False(DenseTarStream.IsNeeded(file));
        var unpacked = _directory.CreateSubdirectory("unpacked").FullName;
        Run($"-xf {dense} -C {unpacked}");
        Assert.Equal(content, File.ReadAllBytes(Path.Combine(unpacked, "sparse")));
        Assert.Equal("text", File.ReadAllText(Path.Combine(unpacked, "text")));
    }

    private static void Run(string arguments)
    {
        using var tar = Process.Start("tar", arguments);
        tar.WaitForExit();
        Assert.Equal(0, tar.ExitCode);
    }
}
