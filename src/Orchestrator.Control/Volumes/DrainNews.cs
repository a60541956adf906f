using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>Keeps the last progress of each volume that leaves a node. A caller may come after a quick move has ended,
/// and a slow one must not hold up the transfer.</summary>
internal sealed class DrainNews
{
    private readonly ConcurrentDictionary<(string NodeId, string Volume), VolumeProgress> _last = [];

    public TransferProgress ProgressOf(Node from, string volume) =>
        new TransferProgress(new Writer(now => _last[(from.Id, volume)] = new VolumeProgress(now) { Volume = volume }));

    public IEnumerable<VolumeProgress> Of(string nodeId) =>
        _last.Where(each => each.Key.NodeId == nodeId).OrderBy(each => each.Key.Volume, StringComparer.Ordinal)
            .Select(each => each.Value);

    public void Forget(Func<string, bool> isOfNode)
    {
        foreach (var key in _last.Keys.Where(key => isOfNode(key.NodeId)))
            _last.TryRemove(key, out _);
    }

    private sealed class Writer(Action<VolumeProgress> note) : IServerStreamWriter<VolumeProgress>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(VolumeProgress message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(VolumeProgress message, CancellationToken cancellationToken)
        {
            note(message);
            return Task.CompletedTask;
        }
    }
}
