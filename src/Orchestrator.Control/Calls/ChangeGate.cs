using System.Collections.Concurrent;
using System.Threading.Channels;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Calls;

/// <summary>Weighs the findings of a change before it gets into the log. The state machine does not check this, so a
/// correction of the rules needs no new format level.</summary>
internal sealed class ChangeGate(ReplicatedStore store)
{
    private const int MaxShown = 20, MaxSurveyed = 200;

    // Two new stacks could both take the same path, because neither is in the state when the other one is examined.
    private readonly Channel<bool> _turn = Channel.CreateBounded<bool>(1);

    public delegate Task<Func<string, string, VolumeRoom?>> RoomQuestion(
        IEnumerable<(string Volume, string NodeId)> asked, CancellationToken stop);

    /// <summary>Asks a node about some of its volumes. The result is empty if it does not answer.</summary>
    public Func<Node, ExaminePathsRequest, CancellationToken, Task<IDictionary<string, DataSurvey>>>? AskNode
    {
        get;
        set;
    }

    /// <summary>Asks nodes about the volumes that are to move.</summary>
    public RoomQuestion? AskRooms { get; set; }

    /// <summary>Returns the findings of a change that is only planned.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change has a finding that is a refusal.</exception>
    public async Task<IReadOnlyList<ChangeFinding>> FindAsync(Change change, ChangeFacts facts, CancellationToken stop)
    {
        var (findings, _) = await ExamineAsync(store.State, change, facts, stop);
        return FindRefusal(findings, change) is { } refusal ? throw Refusals.Of(refusal) : findings;
    }

    /// <summary>Checks a change that is proposed later, or in several steps.</summary>
    /// <exception cref="Grpc.Core.RpcException">The change cannot go on.</exception>
    public async Task<IReadOnlyList<ChangeFinding>> CheckAsync(Change change, Consent consent, CancellationToken stop)
    {
        var findings = await FindAsync(change, consent.Facts, stop);
        return AskForConsent(findings, consent) is { } refusal ? throw Refusals.Of(refusal) : findings;
    }

    public async Task<PassedChange> PassAsync(
        Change change, Consent consent, Func<Task<ChangeResult>> propose, CancellationToken stop)
    {
        var state = store.State;
        var (findings, facts) = await ExamineAsync(state, change, consent.Facts, stop);
        var takesTurn = change.Operations.Any(operation => HasWritableMounts(operation.PutStack));
        if (takesTurn)
            await _turn.Writer.WriteAsync(true, stop);
        try
        {
            if (store.State.Stacks != state.Stacks && takesTurn)
                findings = ChangeFindings.Of(store.State, change, facts);
            if ((FindRefusal(findings, change) ?? AskForConsent(findings, consent)) is { } refusal)
                return new PassedChange(new ChangeResult { Refusal = refusal }, []);
            RecordAccepted(change, findings.Where(finding => finding.Id.Length > 0 && consent.Accepts(finding)));
            return new PassedChange(await propose(), WarningsOf(findings, consent));
        }
        finally
        {
            if (takesTurn)
                _turn.Reader.TryRead(out _);
        }
    }

    /// <summary>Checks the findings of a step that the log does not have, such as the removal of files.</summary>
    /// <exception cref="Grpc.Core.RpcException">A finding lacks its consent.</exception>
    public static void Require(IEnumerable<ChangeFinding> findings, Consent consent)
    {
        if (AskForConsent(findings, consent) is { } refusal)
            throw Refusals.Of(refusal);
    }

    public static IReadOnlyList<string> WarningsOf(IEnumerable<ChangeFinding> findings, Consent consent) =>
        [.. findings.Where(finding => !consent.HasSeen(finding)).Select(finding => finding.Describe())];

    private static bool HasWritableMounts(PutStack? put) => put?.Spec?.Services
        .Any(service => service.Container?.Mounts.Any(mount => !mount.ReadOnly) == true) == true;

    private static void RecordAccepted(Change change, IEnumerable<ChangeFinding> accepted)
    {
        var ids = string.Join(", ", accepted.Take(MaxShown).Select(finding => finding.Id));
        if (ids.Length > 0 && change.Actor.Call is { } call)
            call.Action = $"accept {ids} and {call.Action}";
    }

    private static Refusal? FindRefusal(IEnumerable<ChangeFinding> findings, Change change)
    {
        var refused = findings.Where(finding => finding.Weight == FindingWeight.Refusal).Take(MaxShown).ToList();
        // Programs know the status INVALID_ARGUMENT for an apply with these two kinds.
        var isInvalid = change.Operations.Any(operation => operation.PutStack is not null)
            && refused.TrueForAll(each => each.Kind == FindingKind.NoGoodReplica
                || each.Kind == FindingKind.DeviceOverFiles);
        return refused.Count == 0 ? null : new Refusal
        {
            Kind = isInvalid ? RefusalKind.Invalid : default,
            Message = string.Join('\n', refused.Select(finding => finding.Describe())),
        };
    }

    private static Refusal? AskForConsent(IEnumerable<ChangeFinding> findings, Consent consent)
    {
        var open = findings.Where(consent.IsLackingFor).Take(MaxShown).ToList();
        return open.Count == 0 ? null : new Refusal
        {
            Message = string.Join('\n', open.Select(consent.Describe)), Risks = { open.Select(finding => finding.Id) },
        };
    }

    // The first pass only collects the volumes to survey, so a change without any candidate asks no node.
    private async Task<(IReadOnlyList<ChangeFinding> Findings, ChangeFacts Facts)> ExamineAsync(
        ClusterState state, Change change, ChangeFacts facts, CancellationToken stop)
    {
        var asked = new HashSet<(string Volume, string NodeId)>();
        DataSurvey? Collect(string volume, string nodeId)
        {
            asked.Add((volume, nodeId));
            return null;
        }
        var moving = new HashSet<(string Volume, string NodeId)>();
        VolumeRoom? CollectRoom(string volume, string nodeId)
        {
            moving.Add((volume, nodeId));
            return null;
        }
        var findings = ChangeFindings.Of(state, change, facts with { Survey = Collect, Room = CollectRoom });
        if (asked.Count + moving.Count == 0 || AskNode is null)
            return (findings, facts);
        if (moving.Count > 0 && AskRooms is not null)
            facts = facts with { Room = await AskRooms(moving, stop) };
        var answers = new ConcurrentDictionary<(string Volume, string NodeId), DataSurvey>();
        async Task AskAsync(Node node, IEnumerable<string> volumes)
        {
            var request = Surveys.RequestFor(state, node, volumes.Take(MaxSurveyed));
            foreach (var (volume, survey) in await AskNode(node, request, stop))
                answers[(volume, node.Id)] = survey;
        }
        await Task.WhenAll(asked.Where(each => state.Nodes.ContainsKey(each.NodeId))
            .GroupBy(each => each.NodeId, each => each.Volume).Select(each => AskAsync(state.Nodes[each.Key], each)));
        facts = facts with { Survey = (volume, nodeId) => answers.GetValueOrDefault((volume, nodeId)) };
        return (ChangeFindings.Of(state, change, facts), facts);
    }
}
