using System.Diagnostics;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Control.Backups;

/// <summary>The tar that a <see cref="TarChoice"/> makes of a backup.</summary>
internal sealed class ChosenTar : IOpenedTar
{
    private static readonly TimeSpan SignPeriod = TimeSpan.FromSeconds(1);

    private readonly MemoryStream _written = new MemoryStream();
    private readonly List<IDisposable> _opened = [];
    private readonly StoredPart _part;
    private readonly TarChoice _choice;
    private Func<IEnumerable<TarItem>> _read = () => [];

    private ChosenTar(StoredPart part, TarChoice choice) => (_part, _choice) = (part, choice);

    /// <exception cref="Grpc.Core.RpcException">The backup is missing, or the password is wrong.</exception>
    public static async Task<ChosenTar> OpenAsync(StoredPart part, TarChoice choice, CancellationToken cancellation)
    {
        var (tar, files, name) = (new ChosenTar(part, choice), part.Files, part.Name);
        if (BackupNames.IsIncremental(name))
        {
            var pieces = await PlaceCalls.RunAsync(name, files.Incremental(name).OpenPiecesAsync, cancellation);
            tar._read = tar.Own(pieces).ReadItems;
            return tar;
        }
        var unread = new Queue<OpenedBackup>([tar.Own(await files.OpenAsync(name, cancellation))]);
        tar._read = () => (unread.TryDequeue(out var first) ? first
            : tar.Own(files.OpenAsync(name, cancellation).GetAwaiter().GetResult())).ReadItems();
        return tar;
    }

    public async IAsyncEnumerable<VolumeData> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var steps = _choice.Write(_read, new TarWriter(_written)).GetEnumerator();
        for (var goesOn = true; goesOn; _written.SetLength(0))
        {
            goesOn = await PlaceCalls.RunAsync(_part.Name, _ => Task.FromResult(Advance(steps)), cancellation);
            yield return _written.Length == 0 ? new VolumeData()
                : new VolumeData { Tar = ByteString.CopyFrom(_written.GetBuffer(), 0, (int)_written.Length) };
        }
        if (_choice.Loss is { } loss)
            _part.ReportLoss?.Invoke($"{_part.Name}: {loss}");
        yield return new VolumeData { End = true };
    }

    public void Dispose()
    {
        _opened.ForEach(each => each.Dispose());
        _written.Dispose();
    }

    private T Own<T>(T opened) where T : IDisposable
    {
        _opened.Add(opened);
        return opened;
    }

    private bool Advance(IEnumerator<bool> steps)
    {
        try
        {
            for (var clock = Stopwatch.StartNew(); _written.Length < Bursts.PieceBytes && clock.Elapsed < SignPeriod;)
                if (!steps.MoveNext())
                    return false;
            return true;
        }
        catch (DamagedRepositoryException e)
        {
            throw new IOException($"{e.Message}; --skip-damaged leaves out the files that this affects", e);
        }
    }
}
