using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Orchestrator.Units;

namespace Orchestrator.Agent.Images;

/// <summary>Finds and repairs images with missing or damaged files, for example after a power failure.</summary>
internal static class ImageRepair
{
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMinutes(10), TimeSpan.FromDays(1));

    /// <returns>A task that checks the images regularly until it is cancelled.</returns>
    public static async Task RunAsync(
        ImageStore images, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        var reported = new HashSet<Digest>();
        for (var pause = Pauses.First; ;)
        {
            var hasFailed = false;
            foreach (var image in images.Images.Where(i => i.IsDamaged))
            {
                var failure = await TryRepairAsync(images, image, cancellationToken);
                hasFailed |= failure is not null;
                if (failure is null)
                    logger.LogInformation("image {Digest} was damaged, and is repaired", image.Digest);
                else if (reported.Add(image.Digest))
                    logger.LogWarning("{Message}", failure);
            }
            await Task.Delay(pause, time, cancellationToken);
            // Each attempt reads all blobs of the image. If no other machine has the image, it stays damaged.
            pause = hasFailed ? Pauses.Next(pause) : Pauses.First;
        }
    }

    /// <returns>Null if the image is repaired, or else the reason why it is not.</returns>
    private static async Task<string?> TryRepairAsync(ImageStore images, StoredImage image, CancellationToken stop)
    {
        try
        {
            await images.CompleteAsync(image, stop);
            return null;
        }
#pragma warning disable CA1031 // The agent must survive any failure.
        catch (Exception e) when (!stop.IsCancellationRequested)
#pragma warning restore CA1031
        {
            return e.Message;
        }
    }
}
