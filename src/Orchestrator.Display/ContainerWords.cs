using System.Globalization;
using Orchestrator.Model;

namespace Orchestrator.Display;

/// <summary>Describes the containers of a machine in the same words as <c>docker ps</c>.</summary>
public static class ContainerWords
{
    private const string AnyAddress = "0.0.0.0";

    /// <summary>Returns "created", "running", "paused", "restarting", "exited" or "removing".</summary>
    public static string State(LocalState state) => state switch
    {
        LocalState.LocalRunning => "running",
        LocalState.LocalPaused => "paused",
        LocalState.LocalRestarting => "restarting",
        LocalState.LocalExited => "exited",
        LocalState.LocalRemoving => "removing",
        _ => "created",
    };

    /// <summary>Returns "none", "starting", "healthy" or "unhealthy".</summary>
    public static string Health(LocalHealth health) => health.ToString().ToLowerInvariant();

    /// <summary>Returns text such as "Up 3 m (healthy)" or "Exited (137) 2 s ago".</summary>
    /// <param name="container">The container.</param>
    /// <param name="clock">The clock, or null for that of this machine.</param>
    public static string Status(LocalContainer container, TimeProvider? clock = null) => container.State switch
    {
        LocalState.LocalRunning => $"Up {Text.Age(container.StartedMs, clock)}{HealthNote(container.Health)}",
        LocalState.LocalPaused => $"Up {Text.Age(container.StartedMs, clock)} (Paused)",
        LocalState.LocalRestarting => $"Restarting {Ended(container, clock)}",
        LocalState.LocalExited =>
            $"Exited {Ended(container, clock)}{(container.OomKilled ? " (out of memory)" : "")}",
        LocalState.LocalRemoving => "Removing",
        _ => "Created",
    };

    /// <summary>Returns whether the container has a process. Its ports are published only while it has one.</summary>
    public static bool HasProcess(LocalContainer container) =>
        container.State is LocalState.LocalRunning or LocalState.LocalPaused;

    /// <summary>Returns text such as "0.0.0.0:8080->80/tcp", or an empty string if the container does not
    /// run.</summary>
    public static string Ports(LocalContainer container) => HasProcess(container)
        ? string.Join(", ", container.Ports.Select(p => $"{Published(p)}->{Target(p)}")) : "";

    /// <summary>Returns text such as "0.0.0.0:8080".</summary>
    public static string Published(PortSpec port) =>
        string.Create(CultureInfo.InvariantCulture, $"{HostIp(port)}:{port.Published}");

    /// <summary>Returns text such as "80/tcp".</summary>
    public static string Target(PortSpec port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.Target}/{port.Protocol.ToString().ToLowerInvariant()}");

    public static string HostIp(PortSpec port) => port.HostIp.Length == 0 ? AnyAddress : port.HostIp;

    private static string Ended(LocalContainer container, TimeProvider? clock) => string.Create(
        CultureInfo.InvariantCulture, $"({container.ExitCode}) {Text.Age(container.FinishedMs, clock)} ago");

    public static string HealthNote(LocalHealth health) => health switch
    {
        LocalHealth.None => "",
        LocalHealth.Starting => " (health: starting)",
        _ => $" ({Health(health)})",
    };
}
