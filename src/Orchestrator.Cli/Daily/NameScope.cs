using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Daily;

/// <summary>Decides whether a name means the cluster or this machine. On a machine with an agent, a bare name always
/// means a local container, so that no command hits a service by accident.</summary>
internal static class NameScope
{
    public static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    public static bool MeansCluster(Session session, string name) =>
        session.IsLaptop || name.Length == 0 || name.Contains('/', StringComparison.Ordinal);

    /// <summary>Adds the command for the service or stack of this name to the error about a missing container.
    /// </summary>
    public static async Task<string> AddServiceAsync(
        Session session, string error, string verb, string name, CancellationToken cancellation) =>
        await TryFindAsync(session, name, cancellation) is not { } found ? error : MessageLayout.WithChoices(
            error, ($"to {verb} the {(found.IsStack ? "stack" : "service")}", $"orc {verb} {found.FullName}"));

    /// <summary>Returns null also if the cluster cannot be asked, because the local error is then the right one.
    /// </summary>
    public static async Task<NamedServices?> TryFindAsync(Session session, string name, CancellationToken cancellation)
    {
        if (!session.HasContext)
            return null;
        using var limit = new Execution.TimeLimit(LookupTimeout, cancellation);
        try
        {
            return (await ServiceNames.ReadAsync(session, limit.Token)).TryFind(name);
        }
        catch (Exception e) when (e is RpcException or RefusedException or OperationCanceledException)
        {
            return null;
        }
    }
}
