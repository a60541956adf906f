using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Tests.Agent.Images;

/// <summary>
/// A leader that answers each search for a blob with the given nodes, except for those that the agent reports as
/// failed. Each answer has new tickets.
/// </summary>
internal sealed class TestLeader(params BlobPeer[] peers) : ImageSharing.ImageSharingClient
{
    private int _answers;

    public ByteString Document { get; init; } = ByteString.Empty;

    public override AsyncUnaryCall<FindBlobResponse> FindBlobAsync(
        FindBlobRequest request, Metadata? headers = null, DateTime? deadline = null,
        CancellationToken cancellationToken = default)
    {
        var number = Interlocked.Increment(ref _answers);
        var named = peers.Where(p => !request.FailedNodeIds.Contains(p.NodeId)).Select(p => p.Clone()).ToList();
        named.ForEach(p => p.Ticket = $"ticket{number}");
        var answer = request.ForDocument ? new FindBlobResponse { Document = Document }
            : new FindBlobResponse { Peers = { named } };
        return new AsyncUnaryCall<FindBlobResponse>(
            Task.FromResult(answer), Task.FromResult(new Metadata()),
            () => Status.DefaultSuccess, () => [], () => { });
    }
}
