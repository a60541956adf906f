using Orchestrator.Model.Backups;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Says what <c>orc cluster restore</c> replaces, from which backups, and what it leaves. The run, its first
/// lines and the dry run all come from it.</summary>
/// <param name="State">The state as it will be when the lost machines and their dispensable data are given up.</param>
public sealed record RestorePlan(ClusterState State, RestoreClusterRequest Request)
{
    public IReadOnlyList<Node> Removed { get; private init; } = [];

    public IReadOnlyList<DataCopy> Discarded { get; private init; } = [];

    public IReadOnlyList<RegistryManifest> Content { get; private init; } = [];

    public IReadOnlyList<PlannedVolume> Volumes { get; init; } = [];

    /// <summary>The data that the stack sees, and whose files stay as they are.</summary>
    public IReadOnlyList<DataCopy> Kept { get; private init; } = [];

    /// <summary>True if no volume of the stack may be replaced, because one of them cannot.</summary>
    public bool IsBlocked => Volumes.Any(volume => IsReplacedWithStack(volume) && volume.Problem.Length > 0);

    public static RestorePlan Of(ClusterState state, RestoreClusterRequest request, long nowMs)
    {
        var removed = LostMachines.Of(state);
        foreach (var node in removed)
            state = Simulate(state, LostMachines.Remove(state, node), nowMs);
        var before = new LostData(state, request.Stack);
        state = Simulate(state, before.GiveUp(), nowMs);
        var needed = request.Stack.Length > 0 ? RegistryData.NeededBy(state, request.Stack) : RegistryData.All(state);
        var plan = new RestorePlan(state, request)
        {
            Removed = removed, Discarded = [.. before.LeftOut],
            Content = [.. needed.Where(each => !RegistryData.HoldersOf(state, each).Any())],
        };
        return plan.WithVolumes(new LostData(state, request.Stack), nowMs);
    }

    public bool Owns(DataCopy data) => OwnData.IsOf(State, data, Request.Stack);

    /// <summary>Leaves a volume as it is, because it did not exist yet at the time that the user has named.</summary>
    public RestorePlan Keep(PlannedVolume volume) =>
        this with { Volumes = [.. Volumes.Where(each => each.Data != volume.Data)], Kept = [.. Kept, volume.Data] };

    /// <summary>Returns the switches in their order. Each stack has one, because a writer that ran between two of them
    /// would mix two times. Nothing runs in a stack that waits, so its progress is kept after each set.</summary>
    public List<RestoreSwitch> ListSwitches()
    {
        var isBlocked = IsBlocked;
        var sets = Volumes.Where(volume => volume.Problem.Length == 0).GroupBy(volume => volume.Set)
            .Where(set => !(isBlocked && set.Any(IsReplacedWithStack)));
        return
        [
            .. from set in sets
               group set by KeyOf(set) into joined
               let volumes = joined.SelectMany(set => set).ToList()
               select new RestoreSwitch(volumes, volumes.Exists(IsReplacedWithStack) ? [.. Kept.Where(MustRest)] : []),
        ];
    }

    private (string Stack, string Set) KeyOf(IGrouping<string, PlannedVolume> set)
    {
        if (set.Any(IsReplacedWithStack))
            return ("", "");
        var stack = set.First().Data.Stack;
        var isAlone = set.All(volume => volume.MayFail) || State.Cluster!.WaitingStacks.Contains(stack);
        return (stack, isAlone || stack.Length == 0 ? set.Key : "");
    }

    private bool IsReplacedWithStack(PlannedVolume volume) => Request.Replaces && !volume.MayFail && Owns(volume.Data);

    // The data of other writers is not held, because a restore must not stop another stack for nothing.
    private bool MustRest(DataCopy data) => data.WritingStacks.SequenceEqual([Request.Stack])
        && data.Copy is { Held: "", Kind: PathKind.PathLocal }
        && State.Nodes.GetValueOrDefault(data.Copy.NodeId)?.Status == NodeStatus.NodeReady;

    private RestorePlan WithVolumes(LostData data, long nowMs)
    {
        var (histories, wanted, lost) = (new BackupHistories(State), data.Wanted.ToList(), data.Lost.ToList());
        // A volume with the name of a removed one may be new data, so only a time lets the former backups count.
        List<VolumeSchedule> HistoriesOf(DataCopy each) =>
        [
            .. new[] { each.Schedule }.OfType<VolumeSchedule>(),
            .. Request.AtMs > 0 ? histories.EndedOf(each.Volume.Name) : [],
        ];
        // A drill reaches the file servers of production.
        var replaced = data.All.Where(each => Request.Replaces && Owns(each) && HistoriesOf(each).Count > 0
            && !(each.IsShared && State.Cluster!.IsDrill));
        var (chosen, placed, volumes) = (wanted.Union(replaced).ToList(), State, new List<PlannedVolume>());
        foreach (var each in chosen)
        {
            var (node, problem) = lost.Contains(each) && data.FindObstacle(each) is { } obstacle
                ? (null, obstacle) : ChooseNode(placed, each);
            volumes.Add(new PlannedVolume(each, node, HistoriesOf(each))
            {
                IsLost = lost.Contains(each), Problem = problem, Set = $"{each.Volume.Name} {each.Copy.NodeId}",
            });
            if (node is not null && node.Id != each.Copy.NodeId && !each.IsShared)
                placed = Simulate(placed, Move(each, node), nowMs);
        }
        var kept = Request.Stack.Length > 0 ? data.All.Except(chosen).Except(lost) : [];
        return this with { Volumes = volumes, Kept = [.. kept] };
    }

    // Each choice depends on the earlier ones, so it needs the data as that state has it.
    private (Node? Node, string Problem) ChooseNode(ClusterState placed, DataCopy data)
    {
        var copies = ReferenceEquals(placed, State) ? [] : new SavedData(placed).Copies;
        return new RestoreTargets(placed).Choose(copies.FirstOrDefault(
            each => each.Volume.Name == data.Volume.Name && each.Copy.NodeId == data.Copy.NodeId, data));
    }

    private static Operation[] Move(DataCopy data, Node node)
    {
        var (name, from) = (data.Volume.Name, data.Copy.NodeId);
        return
        [
            new Operation { HoldVolume = new HoldVolume { Name = name, NodeId = from, Reason = "moves", Stop = true } },
            new Operation { ReleaseVolume = new ReleaseVolume { Name = name, NodeId = from, MovedTo = node.Id } },
        ];
    }

    // The run reports a change that is refused.
    private static ClusterState Simulate(ClusterState state, IReadOnlyList<Operation> operations, long nowMs)
    {
        if (operations.Count == 0)
            return state;
        var change = new Change { NowMs = nowMs, Operations = { operations } };
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        return result.Refusal is null ? after : state;
    }
}
