using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Linux;

public sealed class NftablesTests : IDisposable
{
    // The call select, which libnftables uses, accepts only descriptors below this number.
    private const int SelectLimit = 1024;
    private readonly List<SafeFileHandle> _files = [];

    public void Dispose() => _files.ForEach(f => f.Dispose());

    [Fact]
    public void Rules_are_changed_in_a_process_with_many_open_files()
    {
        Lab.RequireRoot();
        OpenManyFiles();
        var tables = Namespaces.InNewNetwork(() =>
        {
            using (var writer = new Nftables())
                writer.Run("add table ip crowded\n");
            using var reader = new Nftables();
            return reader.Run("list tables");
        });
        Assert.Equal("table ip crowded\n", tables);
    }

    [Fact]
    public void A_file_that_the_process_closes_meanwhile_does_not_stay_open()
    {
        Lab.RequireRoot();
        using var pipe = FileDescriptors.CreatePipe();
        using var writer = FileDescriptors.MoveUp(pipe.Writer, SelectLimit);
        using var nftables = Namespaces.InNewNetwork(() => new Nftables());
        writer.Dispose();
        Assert.Equal(PollEvents.HangUp, FileDescriptors.Poll(pipe.Reader.Number(), PollEvents.Readable, 30_000));
    }

    private void OpenManyFiles()
    {
        while (_files.Count <= SelectLimit)
            _files.Add(File.OpenHandle("/dev/null"));
    }
}
