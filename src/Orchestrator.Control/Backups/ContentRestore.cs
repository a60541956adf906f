using Orchestrator.Control.Calls;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Brings the manifests of the cluster's registry from the place of its backups to nodes.</summary>
internal sealed class ContentRestore(Cluster cluster, BackupSecrets secrets, NodeBlobs blobs) : IDisposable
{
    private readonly ContentNames _names = new ContentNames(cluster, secrets.Password);
    private readonly HashSet<(string NodeId, string Digest)> _sent = [];
    private IBackupPlace? _place;
    private IReadOnlyList<string>? _files;

    /// <summary>Gives one node all content of a manifest. Other nodes then fetch their copies from that one.</summary>
    /// <returns>The operation that records it.</returns>
    /// <exception cref="Grpc.Core.RpcException">A file is missing or damaged, or the node has failed.</exception>
    public async Task<Operation> RunAsync(
        ClusterState state, RegistryManifest manifest, TransferProgress progress, CancellationToken cancellation)
    {
        var files = _files ??= await ListAsync(cancellation);
        var node = state.Nodes.Values.Where(each => CopyRules.IsLive(each) && BuildNodes.FindObstacle(each) is null)
            .MinBy(each => state.Registry.On(each.Id).Bytes)
            ?? throw Refusals.Precondition("no node is ready; add one with `orc node add`");
        var parts = RegistryData.BlobsOf(manifest).Select(blob => (Blob: blob, Name: _names.InLine(blob.Digest)
            .FirstOrDefault(files.Contains) ?? throw Refusals.NotFound($"no backup has {blob.Digest}"))).ToList();
        await progress.BeginAsync($"goes to {node.Hostname}", cancellation);
        foreach (var (blob, name) in parts.Where(part => !_sent.Contains((node.Id, part.Blob.Digest))))
        {
            using var file = await OpenedBackup.OpenAsync(_place!, name, secrets.Password, cancellation);
            await blobs.WriteAsync(node, blob, file.ReadAsync(cancellation), cancellation);
            _sent.Add((node.Id, blob.Digest));
        }
        return new Operation { PutManifest = new PutManifest { Manifest = manifest, NodeId = node.Id } };
    }

    public void Dispose() => _place?.Dispose();

    private async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellation) =>
        cluster.Backups?.Plan is not { } plan ? [] : await PlaceCalls.RunAsync(
            plan.Place, stop => (_place ??= BackupPlaces.Open(plan, secrets)).ListAsync(ContentNames.Start, stop),
            cancellation, PlaceCalls.FirstAnswer);
}
