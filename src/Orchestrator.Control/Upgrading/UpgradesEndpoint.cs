using System.Runtime.CompilerServices;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Upgrading;

namespace Orchestrator.Control.Upgrading;

/// <summary>The gRPC service for <c>orc upgrade</c>, on the leader.</summary>
internal sealed class UpgradesEndpoint(MachineUpgrade own, MachineCalls machines)
{
    public void Bind(MethodBinder api)
    {
        api.Upload<ReleaseData, UploadReleaseResponse>("Upgrades/Upload", UploadAsync);
        api.Unary<UpgradeCall, UpgradeAnswer>("Upgrades/Call", CallAsync);
    }

    private async Task<UploadReleaseResponse> UploadAsync(
        IAsyncStreamReader<ReleaseData> requestStream, ServerCallContext context)
    {
        if (!await requestStream.MoveNext(context.CancellationToken))
            throw Refusals.Invalid("the first message must have the digest of the release");
        try
        {
            await own.Store.SaveAsync(
                requestStream.Current.Digest, ReadAsync(requestStream, context.CancellationToken),
                context.CancellationToken);
        }
        catch (UpgradeException e)
        {
            throw Refusals.Invalid(e.Message);
        }
        catch (IOException e) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw Refusals.Invalid($"the leader cannot store the archive, so nothing was upgraded: {e.Message}");
        }
        return new UploadReleaseResponse();
    }

    private Task<UpgradeAnswer> CallAsync(UpgradeCall request, ServerCallContext context) =>
        machines.CallAsync(request, context.CancellationToken);

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        IAsyncStreamReader<ReleaseData> pieces, [EnumeratorCancellation] CancellationToken cancellation)
    {
        do
            yield return pieces.Current.Data.Memory;
        while (await pieces.MoveNext(cancellation));
    }
}
