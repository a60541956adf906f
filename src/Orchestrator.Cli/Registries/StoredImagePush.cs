using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Registries;

/// <summary>Pushes an image of this machine to the registry that its name contains.</summary>
internal static class StoredImagePush
{
    /// <param name="showsProgress">True to write the progress to the terminal.</param>
    /// <returns>The digest of the image in the registry.</returns>
    /// <exception cref="RefusedException">The connection to the agent of this machine has ended before the push was
    /// complete.</exception>
    public static async Task<string> RunAsync(
        Session session, PushImageRequest request, bool showsProgress, CancellationToken cancellation)
    {
        request.Login = await UserLogin.FindAsync(session, ImageReference.Parse(request.Reference), cancellation);
        using var call = session.Images.Push(request, cancellationToken: cancellation);
        var progress = new LayerBars(session);
        await foreach (var answer in call.ResponseStream.ReadAllAsync(cancellation))
        {
            if (answer.KindCase == PushImageResponse.KindOneofCase.Digest)
            {
                progress.End();
                return answer.Digest;
            }
            if (showsProgress)
                progress.Show(answer.Layer);
        }
        throw new RefusedException(
            $"image {request.Reference}: the agent stopped before the push was complete; push again");
    }
}
