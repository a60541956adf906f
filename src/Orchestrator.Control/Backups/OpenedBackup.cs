using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>The content of a stored file, which can be read once. Each failure becomes a refusal with its name.
/// </summary>
/// <param name="owned">They are disposed with this object.</param>
internal sealed class OpenedBackup(string name, Stream content, params IDisposable[] owned) : IOpenedTar
{
    /// <summary>The names of the backups that show other volumes at the same moment.</summary>
    public IReadOnlyList<string> Together { get; init; } = [];

    /// <summary>Opens a file that <see cref="VolumeBackupFile"/> has written.</summary>
    /// <exception cref="Grpc.Core.RpcException">The file is missing or damaged, or the password is wrong.</exception>
    public static async Task<OpenedBackup> OpenAsync(
        IBackupPlace place, string name, string password, CancellationToken cancellation)
    {
        var input = await PlaceCalls.RunAsync(name, stop => place.ReadAsync(name, stop), cancellation);
        try
        {
            var file = await PlaceCalls.RunAsync(
                name, _ => Task.FromResult(VolumeBackupFile.Open(input, password)), cancellation);
            return new OpenedBackup(name, file.Tar, file, input) { Together = file.Head.Together };
        }
        catch
        {
            await input.DisposeAsync();
            throw;
        }
    }

    public async IAsyncEnumerable<VolumeData> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var buffer = new byte[Bursts.PieceBytes];
        Task<int> Read(CancellationToken _) =>
            Task.FromResult(content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
        while (await PlaceCalls.RunAsync(name, Read, cancellation) is var read and > 0)
            yield return new VolumeData { Tar = ByteString.CopyFrom(buffer, 0, read) };
        yield return new VolumeData { End = true };
    }

    public IEnumerable<TarItem> ReadItems() => TarItem.ReadAll(content);

    /// <summary>Reads a tar to its end as a restore would, and writes nothing.</summary>
    /// <param name="report">Gets the size of the files so far.</param>
    public async Task<VolumeSum> VerifyAsync(Func<long, Task> report, CancellationToken cancellation)
    {
        var check = new TarCheck(content);
        while (await PlaceCalls.RunAsync(name, _ => Task.FromResult(check.ReadOn()), cancellation))
            await report(check.Sum.Bytes);
        return check.Sum;
    }

    public void Dispose()
    {
        content.Dispose();
        foreach (var each in owned)
            each.Dispose();
    }
}
