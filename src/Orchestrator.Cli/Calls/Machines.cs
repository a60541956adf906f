using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Images;

namespace Orchestrator.Cli.Calls;

/// <summary>The machines whose agents a command means: this one, or all nodes of the cluster.</summary>
/// <param name="Nodes">The nodes that answer. Null means this machine.</param>
internal sealed record Machines(Session Session, IReadOnlyList<Node>? Nodes, IReadOnlyList<Node> Silent)
{
    public bool IsCluster => Nodes is not null;

    /// <summary>A laptop has no agent, so there each command means the cluster.</summary>
    public static async Task<Machines> FindAsync(Session session, bool asksForCluster, CancellationToken stop)
    {
        if (!asksForCluster && !session.IsLaptop)
            return new Machines(session, null, []);
        var answer = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: stop);
        var nodes =
            answer.Nodes.OrderBy(node => node.Hostname, StringComparer.Ordinal).ToLookup(node => node.Answers());
        return new Machines(session, [.. nodes[true]], [.. nodes[false]]);
    }

    /// <summary>Sends the session's calls to one machine after the other, and returns its hostname. That of this
    /// machine is null.</summary>
    public IEnumerable<string?> Visit()
    {
        if (Nodes is null)
            yield return null;
        foreach (var node in Nodes ?? [])
        {
            Session.UseClusterAsEngine(new Metadata.Entry(BuildNodes.Header, node.Id));
            yield return Text.OneLine(node.Hostname);
        }
    }

    /// <summary>Asks all machines at once.</summary>
    /// <param name="ask">It must begin its only call before it waits.</param>
    public async Task<List<(string? Hostname, T Answer)>> AskAsync<T>(Func<Task<T>> ask)
    {
        var calls = Visit().Select(hostname => (Hostname: hostname, Call: ask())).ToList();
        var answers = await Task.WhenAll(calls.Select(each => each.Call));
        Session.Warn(Silent.Select(node => $"{node.Hostname} does not answer, and is not listed"));
        return [.. calls.Select(each => each.Hostname).Zip(answers)];
    }

    /// <summary>Lists the steps of a prune for a dry run.</summary>
    public async Task ListAsync(DryRun dryRun, LocalRemovals removals)
    {
        foreach (var hostname in Visit())
            await dryRun.AskAgentAsync(removals, hostname);
        dryRun.Result.Problems.Add(Silent.Select(node => $"{node.Hostname} does not answer"));
    }

    /// <returns>The exit code of a prune that has visited the machines.</returns>
    public int EndPrune()
    {
        Session.Warn(Silent.Select(node => $"{node.Hostname} does not answer, and was not pruned"));
        return Silent.Count > 0 ? ExitCode.Failed : ExitCode.Done;
    }
}
