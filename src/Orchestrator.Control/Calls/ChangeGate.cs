using System.Collections.Concurrent;
using System.Threading.Channels;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Calls;

/// <summary>Keeps each change with a risk out of the log, until its author accepts that risk. The state machine does
/// not check this, so a correction of the rules needs no new format level.</summary>
internal sealed class ChangeGate(ReplicatedStore store)
{
    private const int MaxShown = 20, MaxSurveyed = 200;

    // Two new stacks could both take the same path, because neither is in the state when the other one is examined.
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);

    /// <summary>Asks a node about some of its volumes. The result is empty if it does not answer.</summary>
    public Func<Node, IEnumerable<string>, CancellationToken, Task<IDictionary<string, DataSurvey>>>? AskNode
    {
        get;
        set;
    }

    public async Task<IReadOnlyList<Risk>> FindAsync(Change change, ChangeFacts facts, CancellationToken stop) =>
        (await ExamineAsync(store.State, change, facts, stop)).Risks;

    /// <summary>Checks a change that is proposed later, or in several steps.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change has a risk that is not accepted.</exception>
    public async Task CheckAsync(Change change, Consent consent, CancellationToken stop)
    {
        if (Refuse(await FindAsync(change, consent.Facts, stop), consent) is { } refusal)
            throw Refusals.Of(refusal);
    }

    public async Task<ChangeResult> PassAsync(
        Change change, Consent consent, Func<Task<ChangeResult>> propose, CancellationToken stop)
    {
        var state = store.State;
        var (risks, facts) = await ExamineAsync(state, change, consent.Facts, stop);
        var takesTurn = change.Operations.Any(operation => HasWritableMounts(operation.PutStack));
        if (takesTurn)
            await _turn.Writer.WriteAsync(true, stop);
        try
        {
            if (store.State.Stacks != state.Stacks && takesTurn)
                risks = ChangeFindings.Of(store.State, change, facts);
            if (Refuse(risks, consent) is { } refusal)
                return new ChangeResult { Refusal = refusal };
            if (risks.Count > 0 && change.Actor.Call is { } call)
                call.Action = $"accept {string.Join(", ", Shown(risks).Select(risk => risk.Id))} and {call.Action}";
            return await propose();
        }
        finally
        {
            if (takesTurn)
                _turn.Reader.TryRead(out _);
        }
    }

    private static bool HasWritableMounts(PutStack? put) => put?.Spec?.Services
        .Any(service => service.Container?.Mounts.Any(mount => !mount.ReadOnly) == true) == true;

    private static IEnumerable<Risk> Shown(IEnumerable<Risk> risks) => risks.Take(MaxShown);

    private static Refusal? Refuse(IReadOnlyList<Risk> risks, Consent consent)
    {
        var open = Shown(risks.Where(risk => !consent.Accepts(risk))).ToList();
        return open.Count == 0 ? null : new Refusal
        {
            Message = string.Join('\n', open.Select(consent.Describe)), Risks = { open.Select(risk => risk.Id) },
        };
    }

    // The first pass only collects the questions, so a change without any candidate asks no node.
    private async Task<(IReadOnlyList<Risk> Risks, ChangeFacts Facts)> ExamineAsync(
        ClusterState state, Change change, ChangeFacts facts, CancellationToken stop)
    {
        var asked = new HashSet<(string Volume, string NodeId)>();
        DataSurvey? Collect(string volume, string nodeId)
        {
            asked.Add((volume, nodeId));
            return null;
        }
        var risks = ChangeFindings.Of(state, change, facts with { Survey = Collect });
        if (asked.Count == 0 || AskNode is null)
            return (risks, facts);
        var answers = new ConcurrentDictionary<(string Volume, string NodeId), DataSurvey>();
        async Task AskAsync(Node node, IEnumerable<string> volumes)
        {
            foreach (var (volume, survey) in await AskNode(node, volumes.Take(MaxSurveyed), stop))
                answers[(volume, node.Id)] = survey;
        }
        await Task.WhenAll(asked.Where(each => state.Nodes.ContainsKey(each.NodeId))
            .GroupBy(each => each.NodeId, each => each.Volume).Select(each => AskAsync(state.Nodes[each.Key], each)));
        facts = facts with { Survey = (volume, nodeId) => answers.GetValueOrDefault((volume, nodeId)) };
        return (ChangeFindings.Of(state, change, facts), facts);
    }
}
