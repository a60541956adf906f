using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Waiting;

/// <summary>Prints the account with which a wait for a stack ends.</summary>
/// <param name="stack">The last state of the stack.</param>
internal sealed class StackAccount(Session session, WatchStackResponse stack)
{
    /// <summary>Prints the cause, the program's last lines, what serves now, and the next command.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> ExplainAsync(Verdict verdict, CancellationToken cancellation)
    {
        session.Streams.Failed(verdict.Message);
        session.Error.WriteLine($"orc: {verdict.Message}");
        var accounts = verdict.Causes.Select(cause => (cause, FailureAccount.Of(stack, cause))).ToList();
        foreach (var (service, account) in accounts)
        {
            session.Error.WriteLine($"orc: {service.Name}: {service.Describe(withDetail: true)}");
            if (account.Witness is { } witness)
                await LastLines.ShowAsync(session, session.Error, witness, cancellation);
        }
        if (verdict.State != VerdictState.Failed)
            return ExitCode.StillWorking;
        foreach (var (service, account) in accounts)
        {
            if (account.Serving.Length > 0)
                session.Error.WriteLine($"orc: {account.Serving}");
            if (FindNextStep(service, account) is { } step)
                session.Error.WriteLine($"  {step}");
            // An apply that changes nothing does not repeat a job.
            if (service is { IsJob: true, Outcome: Outcome.Failed, Culprit: { } job } && !job.IsLive())
                session.Error.WriteLine($"  to run it again:  orc rollout restart {job.ServiceId}");
        }
        return ExitCode.Failed;
    }

    public async Task ListAddressesAsync(Verdict verdict, CancellationToken cancellation)
    {
        var published = stack.Services.Select(status => status.Service)
            .Where(service => verdict.Services.Any(judged => judged.Name == service.Name && judged.Asked > 0))
            .Where(service => service.Spec.Ports.Count + service.Spec.Http.Count > 0).ToList();
        // A preview has printed its addresses already, and the step of a Git source may not list nodes.
        if (session.Json || session.LoadSource is not null || published is not [var first, ..]
            || PreviewNames.IsPreview(first.Stack))
            return;
        var nodes = await TryListNodesAsync(cancellation);
        foreach (var service in published.OrderBy(service => service.Name, StringComparer.Ordinal))
            if (ServiceAddresses.Of(service, nodes, stack.Replicas) is [_, ..] addresses)
                session.Out.WriteLine($"{service.Name} is at {Text.OneLine(string.Join(", ", addresses))}");
    }

    private static string? FindNextStep(ServiceProgress service, FailureAccount account) =>
        service.Culprit is { } waiting && waiting.HasNoPlace()
            ? $"to see why no node fits:  orc why {waiting.ServiceId}.{waiting.Slot}"
            : account.Witness is { Observed.StartedMs: > 0 } witness
                ? $"to read its whole log:  orc logs --all {witness.ServiceId}"
                : service.Culprit is { } culprit ? $"to see its replicas:  orc ps -a {culprit.Stack}" : null;

    // The change has succeeded, so a failed call must not fail the command.
    private async Task<IReadOnlyList<Node>> TryListNodesAsync(CancellationToken cancellation)
    {
        try
        {
            return (await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation)).Nodes;
        }
        catch (RpcException)
        {
            return [];
        }
    }
}
