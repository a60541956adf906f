using System.Collections.Immutable;
using System.Security.Cryptography;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>The complete state of the cluster at one revision. It is immutable, so a reader may keep it for any time.
/// The messages in it must not be changed, because later states contain the same objects. Dictionaries are in ordinal
/// order of the id.</summary>
public sealed class ClusterState
{
    /// <summary>The number of request results that are kept. If a client repeats a request, it gets the kept result,
    /// and the change is not applied twice. The oldest result is dropped first.</summary>
    public const int AnswersMax = 10_000;

    private static readonly AlertBook s_noAlerts = new();
    private static readonly ImmutableSortedSet<string> NoIds =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    private static readonly ImmutableSortedDictionary<string, int> NoUses =
        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);
    private static readonly ImmutableSortedDictionary<string, string> NoHostnames =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    private Timetable _timetable = Timetable.Empty;

    public static ClusterState Empty { get; } = new();

    /// <summary>The Raft index of the last applied change.</summary>
    public ulong Revision { get; internal init; }

    /// <summary>The highest Raft term of an applied change.</summary>
    public ulong Term { get; internal init; }

    public Cluster? Cluster { get; internal init; }

    /// <summary>The cluster's format level. It decides which operations and fields a change may contain.</summary>
    public int FormatLevel => Model.FormatLevel.Of(Cluster);

    public ImmutableSortedDictionary<string, Stack> Stacks { get; internal init; } = ById<Stack>();

    public ImmutableSortedDictionary<string, Service> Services { get; internal init; } = ById<Service>();

    public ImmutableSortedDictionary<string, Network> Networks { get; internal init; } = ById<Network>();

    public ImmutableSortedDictionary<string, Node> Nodes { get; internal init; } = ById<Node>();

    public ImmutableSortedDictionary<string, Replica> Replicas { get; internal init; } = ById<Replica>();

    /// <summary>The named volumes, with the nodes that have their data.</summary>
    public ImmutableSortedDictionary<string, Volume> Volumes { get; internal init; } = ById<Volume>();

    /// <summary>The encrypted contents of secrets and configs, by version.</summary>
    public ImmutableSortedDictionary<string, Secret> Secrets { get; internal init; } = ById<Secret>();

    /// <summary>The number of specs that use each version of a secret or config. A version that no spec uses is
    /// removed.</summary>
    internal ImmutableSortedDictionary<string, int> SecretUses { get; init; } = NoUses;

    /// <summary>The tags, manifests and users of the cluster's registry.</summary>
    public RegistryRecords Registry { get; internal init; } = RegistryRecords.None;

    /// <summary>
    /// The join tokens (except for the permanent ones), the administrators, and the revoked certificates.
    /// </summary>
    public AccessRecords Access { get; internal init; } = AccessRecords.None;

    public AccountRecords Accounts { get; internal init; } = AccountRecords.None;

    public AuditTrail Audit { get; internal init; } = AuditTrail.None;

    public AlertBook Alerts { get; internal init; } = s_noAlerts;

    /// <summary>The last applies by the name of their stack.</summary>
    public ImmutableSortedDictionary<string, StackHistory> Histories { get; internal init; } = ById<StackHistory>();

    /// <summary>The Git repositories that the cluster follows, by name.</summary>
    public ImmutableSortedDictionary<string, GitSource> Sources { get; internal init; } = ById<GitSource>();

    /// <summary>The host names that slots have kept from an earlier release, by keys such as "shop/db.1".</summary>
    internal ImmutableSortedDictionary<string, string> KeptHostnames { get; init; } = NoHostnames;

    internal ImmutableSortedDictionary<string, ServiceReplicas> ByService { get; init; } = ById<ServiceReplicas>();

    internal ImmutableSortedDictionary<string, NodeReplicas> ByNode { get; init; } = ById<NodeReplicas>();

    /// <summary>The nodes that may take replicas. The emptiest ones come first.</summary>
    internal ImmutableSortedSet<NodeRank> Ranking { get; init; } = [];

    /// <summary>Ids of the services that need work from the reconciler.</summary>
    internal ImmutableSortedSet<string> Unsettled { get; init; } = NoIds;

    /// <summary>Ids of the nodes that are silent, or have an absence. Replicas may have to move for them.</summary>
    internal ImmutableSortedSet<string> Unsteady { get; init; } = NoIds;

    /// <summary>Names of the stacks that wait for the first apply under a new name.</summary>
    internal ImmutableSortedSet<string> Renamed { get; init; } = NoIds;

    /// <summary>The times at which the reconciler has work even if nothing changes, for example because a job is
    /// due.</summary>
    internal Timetable Timetable { get => _timetable; init => _timetable = value; }

    internal Answers Answered { get; init; } = Answers.None;

    /// <summary>Returns whether a change with this id would only get the result of its first attempt.</summary>
    public bool HasAnswered(string requestId) => Answered.Find(requestId) is not null;

    /// <summary>The invariants of the state that the last change violated. Only a bug can cause this. This list is not
    /// stored.</summary>
    public IReadOnlyList<BrokenLaw> BrokenLaws { get; internal init; } = [];

    /// <summary>The time at which the scheduler and the reconciler decide, in Unix milliseconds. Only <see cref="At"/>
    /// sets it. In all other states it is 0. It is not stored.</summary>
    internal long NowMs { get; private set; }

    /// <summary>The replicas of a service by slot, including ended ones.</summary>
    public ServiceReplicas ReplicasOf(string serviceId) => ByService.GetValueOrDefault(serviceId, ServiceReplicas.None);

    /// <summary>The replicas on a node, including ended ones, and the resources that the live ones reserve.</summary>
    public NodeReplicas ReplicasOn(string nodeId) => ByNode.GetValueOrDefault(nodeId, NodeReplicas.None);

    /// <summary>
    /// Checks the invariants of the whole state, for example of a backup. After normal changes, only the changed
    /// objects are checked.
    /// </summary>
    public IReadOnlyList<BrokenLaw> FindBrokenLaws() => StateLaws.OfWhole(this);

    /// <summary>Returns a copy of the state with this time as <see cref="NowMs"/>.</summary>
    internal ClusterState At(long nowMs)
    {
        var state = (ClusterState)MemberwiseClone();
        state.NowMs = nowMs;
        return state;
    }

    /// <summary>Returns a copy of the state in which no schedule starts a run, however much time passes.</summary>
    internal ClusterState WithoutTimetable()
    {
        var state = (ClusterState)MemberwiseClone();
        state._timetable = Timetable.Empty;
        return state;
    }

    public StateSnapshot ToSnapshot() => Snapshots.Write(this);

    public static ClusterState FromSnapshot(StateSnapshot snapshot) => Snapshots.Read(snapshot);

    /// <summary>The bytes of the snapshot. Equal states have equal bytes, whatever changes led to them.</summary>
    public byte[] ToBytes() => Snapshots.CanonicalBytes(ToSnapshot());

    /// <summary>SHA-256 of the state. Equal states have equal digests, so servers can check whether their states
    /// differ.</summary>
    public byte[] Digest() => SHA256.HashData(Snapshots.DigestedBytes(this));

    // Objects in a state are replaced and never changed. So comparing their references is enough to find changes.
    internal static ImmutableSortedDictionary<string, T> ById<T>()
        where T : class => NoRecords<T>.Value;

    internal static ImmutableSortedDictionary<string, T> ById<T>(IEnumerable<T> records, Func<T, string> id)
        where T : class => ById<T>().AddRange(records.Select(record => KeyValuePair.Create(id(record), record)));

    // Each change makes a state, which must not allocate its defaults.
    private static class NoRecords<T>
        where T : class
    {
        public static readonly ImmutableSortedDictionary<string, T> Value =
            ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance);
    }

    public long DrainMsOf(Replica replica) => DrainSpecOf(replica).DrainMs;

    /// <summary>Returns the spec whose <c>x-orc-drain</c> holds for the stop of the replica. The longest written time
    /// wins, and a default counts only while the service has it.</summary>
    public ServiceSpec DrainSpecOf(Replica replica)
    {
        var present = Services.GetValueOrDefault(replica.ServiceId)?.Spec ?? replica.Spec;
        return replica.Spec.WithoutDefaults().DrainMs > present.WithoutDefaults().DrainMs ? replica.Spec : present;
    }
}
