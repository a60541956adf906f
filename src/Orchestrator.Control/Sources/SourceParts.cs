using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Sources;

/// <summary>The parts that the polls and runs of one leadership use.</summary>
internal sealed record SourceParts(LeaderWork Work, SourceWork Memory, GitOrders Orders, StackCalls Stacks,
    Watches Watches)
{
    public static GitProblem Locked => new GitProblem
    {
        Kind = GitProblemKind.Locked, Message = "the leader cannot read the keys of the source, because it is locked",
    };

    public ClusterState State => Work.Store.State;

    public TimeProvider Time => Work.Settings.Time;

    public long NowMs => Work.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns the present record, or null if the source was removed. A later one may have its name.</summary>
    public GitSource? Find(GitSource source) =>
        State.Sources.GetValueOrDefault(source.Name) is { } now && now.Id == source.Id ? now : null;

    /// <summary>Returns the session of each ready node, or null for a node that has none at this moment.</summary>
    public List<AgentSession?> ListSessions() =>
    [
        .. State.Nodes.Values.Where(node => node.Status == NodeStatus.NodeReady)
            .Select(node => Work.Sessions.Find(node.Id)),
    ];

    /// <summary>Returns null while the leader lacks the data key.</summary>
    public GitSecrets? Open(GitSource source)
    {
        if (Work.Key() is not { } key)
            return null;
        var secrets = SourceSecrets.Open(source, key);
        var variables = SourceVariables.FollowRenames(State, source, secrets.Variables);
        secrets.Variables.Clear();
        secrets.Variables.Add(variables);
        return secrets;
    }

    /// <returns>False if the change was refused.</returns>
    public async Task<bool> ProposeAsync(GitSource source, ChangeSource change, CancellationToken stop)
    {
        change.Source = source.Name;
        return Find(source) is not null
            && await Work.Proposals.ProposeAsync([new Operation { ChangeSource = change }], stop) is { Refusal: null };
    }
}
