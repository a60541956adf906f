using Google.Protobuf;
using Orchestrator.Engine.Archives;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Agent.Volumes;

/// <summary>Sends a tar in pieces, each with the marks that lie within it. Disposing sends the last piece.</summary>
internal sealed class MarkedPieces : IAsyncDisposable
{
    private const int MaxMarks = 4096;

    private readonly List<TarMark> _marks = [];
    private readonly Func<VolumeData, Task> _send;
    private readonly ChunkWriter _tar;

    public MarkedPieces(Func<VolumeData, Task> send) =>
        (_send, _tar) = (send, new ChunkWriter(Bursts.PieceBytes, SendAsync));

    public MarkedOutput Output => new MarkedOutput(_tar, Mark);

    public ValueTask DisposeAsync() => _tar.DisposeAsync();

    private void Mark(UInt128 key, bool isKnown)
    {
        var encoded = key == 0 ? ByteString.Empty : FileKeys.Encode(key);
        _marks.Add(new TarMark { At = _tar.Filled, Key = encoded, IsKnown = isKnown });
        if (_marks.Count == MaxMarks)
            _tar.SendAsync().GetAwaiter().GetResult();
    }

    private Task SendAsync(ReadOnlyMemory<byte> piece)
    {
        var data = new VolumeData { Tar = ByteString.CopyFrom(piece.Span), Marks = { _marks } };
        _marks.Clear();
        return _send(data);
    }
}
