using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Control.Images;

/// <summary>
/// The gRPC service by which agents find blobs (files of images) on other nodes. Only the leader serves it.
/// </summary>
internal sealed class SharingEndpoint(Leader leader, ReplicatedStore store, FetchedDocuments fetched)
{
    private const int FailedMost = 100, TextMost = 200;

    public void Bind(MethodBinder api)
    {
        api.Unary<FindBlobRequest, FindBlobResponse>("ImageSharing/FindBlob", FindBlobAsync);
        api.Unary<ReportBlobRequest, ReportBlobResponse>("ImageSharing/ReportBlob", ReportBlobAsync);
    }

    private async Task<FindBlobResponse> FindBlobAsync(FindBlobRequest request, ServerCallContext context)
    {
        if (request.FailedNodeIds.Count > FailedMost || request.Image.Length > TextMost)
            throw Refusals.Invalid($"failed_node_ids may have {FailedMost} entries, and image {TextMost} characters");
        var images = (await leader.CurrentAsync(context.CancellationToken)).Sessions.Images;
        if (!request.ForDocument)
            return images.Find(Caller.Of(context).Id, request, DigestOf(request.Digest));
        var document =
            ImageRights.IsUsed(store.State, request.Image) ? fetched.Find(request.Image, request.Digest) : [];
        return new FindBlobResponse { Document = ByteString.CopyFrom(document) };
    }

    private async Task<ReportBlobResponse> ReportBlobAsync(ReportBlobRequest request, ServerCallContext context)
    {
        var images = (await leader.CurrentAsync(context.CancellationToken)).Sessions.Images;
        images.End(Caller.Of(context).Id, request);
        return new ReportBlobResponse();
    }

    private static Digest DigestOf(string text) =>
        Digest.TryParse(text, out var digest) ? digest
            : throw Refusals.Invalid("digest: expected sha256:<64 hex digits>");
}
