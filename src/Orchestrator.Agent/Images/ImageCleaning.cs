using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Images;

namespace Orchestrator.Agent.Images;

/// <summary>Checks whether unused images must be removed to free disk space. It does so after each change of the
/// images, and twice a minute.</summary>
internal sealed class ImageCleaning(ILogger logger)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromMilliseconds(500);

    private readonly Channel<bool> _wakes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void Wake() => _wakes.Writer.TryWrite(true);

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(ImageCleaner cleaner, CancellationToken cancellation)
    {
        await using var timer = new Timer(_ => Wake(), null, s_interval, s_interval);
        await foreach (var _ in _wakes.Reader.ReadAllAsync(cancellation))
        {
            await Task.Delay(s_pause, cancellation);
            await Task.Run(() => Clean(cleaner), cancellation);
        }
    }

    public void Clean(ImageCleaner cleaner)
    {
        try
        {
            foreach (var image in cleaner.Clean())
                logger.LogInformation(
                    "removed the unused image {Image} to free disk space",
                    image.References is [var name, ..] ? name : image.Digest.ToString());
        }
        catch (IOException e)
        {
            logger.LogWarning("old images could not be removed: {Message}", e.Message);
        }
    }
}
