using Orchestrator.Display;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Words the state of a container as Docker does, because scripts search the output of `docker ps`.</summary>
internal static class StatusText
{
    public static string State(LocalContainer container) =>
        container is { State: LocalState.LocalExited, StartedMs: 0 } ? "created"
            : ContainerWords.State(container.State);

    public static string Of(LocalContainer container, TimeProvider clock) => State(container) switch
    {
        "running" => $"Up {Age(container.StartedMs, clock)}{ContainerWords.HealthNote(container.Health)}",
        "paused" => $"Up {Age(container.StartedMs, clock)} (Paused)",
        "restarting" => $"Restarting ({container.ExitCode}) {Age(container.FinishedMs, clock)} ago",
        "exited" => $"Exited ({container.ExitCode}) {Age(container.FinishedMs, clock)} ago",
        "removing" => "Removal In Progress",
        _ => "Created",
    };

    private static string Age(long sinceMs, TimeProvider clock) =>
        (clock.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(sinceMs)) switch
        {
            { TotalSeconds: < 1 } => "Less than a second",
            { TotalSeconds: < 2 } => "1 second",
            { TotalMinutes: < 1 } age => $"{age.Seconds} seconds",
            { TotalMinutes: < 2 } => "About a minute",
            { TotalHours: < 1 } age => $"{age.Minutes} minutes",
            { TotalHours: < 2 } => "About an hour",
            { TotalDays: < 2 } age => $"{(int)age.TotalHours} hours",
            var age => $"{age.Days} days",
        };
}
