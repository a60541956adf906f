using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Registries;

/// <summary>Makes sure that this machine has an image, and shows the progress of a pull.</summary>
internal static class LocalImageFlow
{
    /// <summary>Returns the image, and pulls it first if the policy ("missing", "always" or "never") demands
    /// that.</summary>
    public static async Task<LocalImage> EnsureAsync(Session session, string image, string policy, bool quiet, CancellationToken cancellation) => policy switch
    {
        "never" => await session.Images.InspectAsync(new ImageName { Name = image }, cancellationToken: cancellation),
        "missing" or "always" => (await PullAsync(session, image, policy == "missing", quiet, cancellation)).Image,
        _ => throw new RefusedException($"--pull {policy}: expected missing, always or never", ExitCode.NotMade),
    };

    /// <summary>Loads an archive of images into this machine.</summary>
    /// <param name="session">The session.</param>
    /// <param name="archive">The archive.</param>
    /// <param name="cancellation">Stops the copy.</param>
    /// <param name="platform">The platform, such as "linux/arm64", or null for that of this machine.</param>
    public static async Task<IReadOnlyList<LocalImage>> LoadAsync(
        Session session, Stream archive, CancellationToken cancellation, string? platform = null)
    {
        using var call = session.Images.Load(cancellationToken: cancellation);
        var buffer = new byte[Bursts.PieceBytes];
        int read;
        while ((read = await archive.ReadAsync(buffer, cancellation)) > 0)
        {
            var chunk = new CopyChunk { Data = ByteString.CopyFrom(buffer, 0, read), Platform = platform ?? "" };
            await call.RequestStream.WriteAsync(chunk, cancellation);
            platform = null;
        }
        await call.RequestStream.CompleteAsync();
        return (await call).Images;
    }

    /// <param name="platform">The platform, such as "linux/arm64"; null: that of this machine.</param>
    public static async Task<PullImageResponse> PullAsync(
        Session session, string image, bool onlyIfMissing, bool quiet, CancellationToken cancellation,
        string? platform = null)
    {
        var request = new PullImageRequest
        {
            Reference = image, OnlyIfMissing = onlyIfMissing, Platform = platform ?? "",
        };
        // Find the login only for a valid name. The agent refuses an invalid one, and says why.
        if (ImageReference.TryParse(image, out var reference, out _))
            request.Login = await UserLogin.FindAsync(session, reference, cancellation);
        using var call = session.Images.Pull(request, cancellationToken: cancellation);
        LayerBars? progress = null;
        try
        {
            await foreach (var answer in call.ResponseStream.ReadAllAsync(cancellation))
            {
                if (answer.KindCase == PullImageResponse.KindOneofCase.Image)
                    return answer;
                if (quiet)
                    continue;
                if (progress is null)
                    session.Error.WriteLine($"pulling {Text.OneLine(image)}");
                progress ??= new LayerBars(session);
                progress.Show(answer.Layer);
            }
        }
        finally
        {
            progress?.End();
        }
        throw new RefusedException($"image {image}: the agent ended the pull without a result");
    }
}
