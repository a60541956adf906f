using System.Diagnostics;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Backups;

/// <summary>Runs the commands before and after the backup of a volume, in a replica that uses the volume.</summary>
internal sealed class BackupCommands(AgentStreams streams, Replica replica)
{
    private const int ShownMost = 300;
    private const string Lost = "the connection to its node was lost";

    private static readonly TimeSpan s_restart = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Returns the id of a service that can sleep and must be awake for the commands, or null.</summary>
    public static string? FindSleeper(ClusterState state, VolumeSchedule schedule)
    {
        if (schedule.Before.Count + schedule.After.Count == 0)
            return null;
        var (volume, _, node) = VolumeLookup.Files(state, schedule.Volume, schedule.Node);
        var users = (volume.On(node.Id)?.Users ?? []).Select(user => user.ServiceId).Distinct()
            .Select(id => state.Services.GetValueOrDefault(id)).OfType<Service>()
            .Where(s => schedule.Service.Length == 0 || schedule.Service == s.Name || schedule.Service == s.Id);
        return users.FirstOrDefault(user => user.Sleep is not null)?.Id;
    }

    /// <summary>Chooses the replica. Returns null if the schedule has no commands.</summary>
    /// <exception cref="RpcException">No replica runs, or those of several services do.</exception>
    public static BackupCommands? For(ClusterState state, VolumeSchedule schedule, AgentStreams streams)
    {
        if (schedule.Before.Count + schedule.After.Count == 0)
            return null;
        var (volume, _, node) = VolumeLookup.Files(state, schedule.Volume, schedule.Node);
        var running = VolumeHold.UsersOf(state, volume.Name, node.Id).Where(Lookup.IsRunning)
            .Where(r => schedule.Service.Length == 0 || schedule.Service == r.Service || schedule.Service == NameOf(r))
            .OrderBy(r => r.Slot).ToList();
        return running.Select(NameOf).Distinct().Order(StringComparer.Ordinal).ToList() switch
        {
            [_] => new(streams, running[0]),
            [] => throw Refusals.Precondition(
                $"the commands cannot run, because no replica{(schedule.Service.Length > 0 ? " of " : "")}"
                + $"{schedule.Service} runs with the volume on {node.Hostname}"),
            var several => throw Refusals.Precondition(
                "several services use the volume; choose the one for the commands with --service: "
                + string.Join(", ", several)),
        };
    }

    /// <exception cref="RpcException">The command could not run, or its exit code is not 0.</exception>
    public async Task RunAsync(string flag, IReadOnlyList<string> command, CancellationToken cancellation)
    {
        if (command.Count > 0 && await FailureOfAsync(command, cancellation) is { } failure)
            throw Refusals.Precondition($"the command of {flag} failed in {NameOf(replica)}.{replica.Slot}: {failure}");
    }

    private async Task<string?> FailureOfAsync(IReadOnlyList<string> command, CancellationToken cancellation)
    {
        var request = new OpenStream { ReplicaId = replica.Id, Exec = new() { Command = { command } } };
        try
        {
            using var stream = await OpenAsync(request, cancellation);
            return await FailureOfAsync(stream, cancellation);
        }
        catch (AgentUnreachableException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is IOException or InvalidOperationException)
        {
            return Lost;
        }
    }

    // The replica outlives a restart of its agent, and so does a lock that the second command must release.
    private async Task<AgentStream> OpenAsync(OpenStream request, CancellationToken cancellation)
    {
        for (var waiting = Stopwatch.StartNew(); ;)
        {
            try
            {
                return await streams.OpenAsync(replica.NodeId, request, cancellation);
            }
            catch (AgentUnreachableException) when (waiting.Elapsed < s_restart)
            {
                await Task.Delay(s_pause, cancellation);
            }
        }
    }

    // Only standard error is shown, because the output of a tool such as pg_dump is the user's data.
    private static async Task<string?> FailureOfAsync(AgentStream stream, CancellationToken cancellation)
    {
        var said = "";
        await foreach (var chunk in stream.ReadAsync(cancellation))
        {
            if (chunk.Output is { HasError: true } failed)
                return ShortText.Line(failed.Error, ShownMost);
            if (chunk.Output is { HasExitCode: true, ExitCode: var code })
                return code == 0 ? null
                    : $"exit code {code}: {ShortText.Line(said.Trim(), ShownMost)}".TrimEnd(':', ' ');
            said += chunk.Output?.Stderr.ToStringUtf8();
            said = said[Math.Max(0, said.Length - ShownMost)..];
        }
        return Lost;
    }

    private static string NameOf(Replica replica) => $"{replica.Stack}/{replica.Service}";
}
