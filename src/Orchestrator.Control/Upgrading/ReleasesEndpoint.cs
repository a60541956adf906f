using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Upgrading;

namespace Orchestrator.Control.Upgrading;

/// <summary>
/// The gRPC service that sends the archive of a release to other machines. It also answers the leader's calls for the
/// upgrade of this server.
/// </summary>
internal sealed class ReleasesEndpoint(MachineUpgrade upgrade)
{
    private const int PieceBytes = 1 << 20;

    public void Bind(MethodBinder api)
    {
        api.Stream<ReadReleaseRequest, ReleaseData>("Releases/Read", ReadAsync);
        api.Unary<UpgradeCall, UpgradeAnswer>("Releases/CallServer", CallServerAsync);
    }

    private async Task ReadAsync(
        ReadReleaseRequest request, IServerStreamWriter<ReleaseData> responseStream, ServerCallContext context)
    {
        await using var archive = Open(request.Digest);
        var buffer = new byte[PieceBytes];
        while (await archive.ReadAsync(buffer, context.CancellationToken) is var read and > 0)
            await responseStream.WriteAsync(
                new ReleaseData { Data = ByteString.CopyFrom(buffer, 0, read) }, context.CancellationToken);
    }

    private Task<UpgradeAnswer> CallServerAsync(UpgradeCall request, ServerCallContext context) =>
        upgrade.AnswerAsync(request, context.CancellationToken);

    private Stream Open(string digest)
    {
        try
        {
            return upgrade.Store.Open(digest);
        }
        catch (UpgradeException e)
        {
            throw Refusals.NotFound(e.Message);
        }
    }
}
