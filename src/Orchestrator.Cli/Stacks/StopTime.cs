using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Cli.Stacks;

/// <summary>Reads the time that a command gives to the replicas which it ends.</summary>
internal static class StopTime
{
    public static Option<long?> Option() =>
        Flag.Number("--timeout", "seconds until SIGKILL; -1 means a day [stop_grace_period]", "-t");

    /// <returns>Null if the replicas end in the usual way.</returns>
    /// <exception cref="RefusedException">The servers would ignore the time.</exception>
    public static async Task<Ending?> ReadAsync(Session session, long? seconds, bool keepsFiles, CancellationToken stop)
    {
        if (seconds is null)
            return keepsFiles ? new Ending { KeepsFiles = true } : null;
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: stop);
        if (info.FormatLevel < FormatLevel.Eighth)
            throw new RefusedException(LevelErrors.TooEarly("another time than stop_grace_period"));
        var stopMs = seconds is < 0 or > Endings.MaxStopMs / 1000 ? Endings.MaxStopMs : seconds.Value * 1000;
        return new Ending { StopMs = stopMs, KeepsFiles = keepsFiles };
    }
}
