using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Model;

namespace Orchestrator.Agent.Volumes;

/// <summary>Copies volumes of this machine for as long as the leader waits for them.</summary>
internal static class CopyCall
{
    private static readonly TimeSpan s_signPause = TimeSpan.FromMilliseconds(500);

    public static async Task<VolumeData> AnswerAsync(
        ContainerEngine engine, VolumeCall call, Func<VolumeData, Task> send, CancellationToken stopping)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var orders = call.Copied.Select(each => new CopyOrder(each.Name, each.Arrival, each.NewArrival, each.Snapshot));
        var copies = new LocalCopies(engine, [.. orders]) { IsBrief = call.IsBrief };
        var copying = Task.Run(() => copies.MakeAsync(stop.Token), CancellationToken.None);
        try
        {
            // A message fails when the leader has ended the call, and an unwanted copy must not pause containers.
            while (await Task.WhenAny(copying, Task.Delay(s_signPause, stopping)) != copying)
                await send(new VolumeData());
            await copying;
            return new VolumeData { Copied = true };
        }
        finally
        {
            await stop.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
