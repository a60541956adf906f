using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Logs;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Reads the logs of containers.</summary>
internal sealed class ContainerLogs(LocalTable table)
{
    /// <summary>Reads the log of a local container or a replica. Following ends with the present run.</summary>
    public IAsyncEnumerable<LogEntry> ReadRunAsync(string id, LogQuery query, CancellationToken cancellation) =>
        table.Around.Engine.Find(id) is { } container
            ? container.ReadLogs(
                query with { Follow = query.Follow && container.State != ContainerState.Created }, cancellation)
            : AsyncEnumerable.Empty<LogEntry>();

    /// <summary>Reads lines of the log. A reader that follows the log continues when the container restarts.</summary>
    public async IAsyncEnumerable<LogLine> ReadAsync(
        string name, LogQuery query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var runner = table.Find(name);
        if (runner.Container is not { } container)
            yield break;
        var ended = runner.UntilAsync(r => r is { IsRunning: false, WaitsToRestart: false }, cancellation);
        await foreach (var entry in LogReader.ReadAsync(container.LogPath, query, ended, cancellation))
            yield return ToLine(runner.Id, runner.Name, entry);
    }

    /// <summary>Reads lines of a replica's log. A reader that follows it also waits for the start.</summary>
    public IAsyncEnumerable<LogLine> ReadReplicaAsync(
        string id, string name, LogQuery query, CancellationToken cancellation) =>
        table.Around.Engine.Find(id)?.ReadLogs(query, cancellation).Select(entry => ToLine(id, name, entry))
        ?? AsyncEnumerable.Empty<LogLine>();

    private static LogLine ToLine(string id, string name, LogEntry entry) => new LogLine
    {
        ReplicaId = id, ReplicaName = name, TimeNs = entry.TimeNs, Stderr = entry.Stderr,
        Text = UnsafeByteOperations.UnsafeWrap(entry.Text), FollowsGap = entry.FollowsGap,
    };
}
