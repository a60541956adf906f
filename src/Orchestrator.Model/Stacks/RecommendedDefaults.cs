using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;
using static Orchestrator.Model.Specs.DefaultKeys;

namespace Orchestrator.Model.Stacks;

/// <summary>The defaults that depend on a service. The leader writes them into each spec that it resolves, so a stored
/// spec keeps its values until its next apply.</summary>
public static class RecommendedDefaults
{
    private const int Quarter = 25;
    private const long DrainMs = 30_000;

    // A row sees the values of the rows before it.
    private static readonly Row[] Table =
    [
        new Row(Update, Order, "start-first", MayStartFirst, spec => spec.Update.Order = RolloutOrder.StartFirst),
        new Row(
            Update, Parallelism, "25%",
            (stack, spec) => StartsFirst(stack, spec) && spec.HasEntries() && !HasPace(spec.Update),
            spec => spec.Update.ParallelismPercent = Quarter),
        new Row(
            Update, FailureKey, "rollback",
            (stack, spec) => !MayBeJob(stack, spec) && spec.Update is null or { FailureAction: FailureAction.Pause },
            spec => spec.Update.FailureAction = FailureAction.Rollback),
        new Row(
            Rollback, Order, "start-first", (stack, spec) => StartsFirst(stack, spec) && StopsFirst(spec.Rollback),
            spec => spec.Rollback.Order = RolloutOrder.StartFirst),
        new Row(
            Rollback, Parallelism, "25%",
            (stack, spec) => StartsFirst(stack, spec) && spec.HasEntries() && !StopsFirst(spec.Rollback)
                && !HasPace(spec.Rollback),
            spec => spec.Rollback.ParallelismPercent = Quarter),
        new Row(
            "", Drain, "30s", (stack, spec) => StartsFirst(stack, spec) && spec.DrainMs == 0,
            spec => spec.DrainMs = DrainMs),
        new Row(
            "", Fence, "24h", (_, spec) => spec.FenceAfterMs == 0 && IsTiedToNode(spec),
            spec => spec.FenceAfterMs = StableIdentity.FenceAfterMsMax),
        new Row(
            "", RestartKey, "", (_, spec) => MayBeSeed(spec),
            spec => spec.Restart = new RestartPolicy { IsUnwritten = true }),
    ];

    /// <summary>Changes the given spec, which must have no defaults yet, and must list the volumes of its images.
    /// </summary>
    public static void Fill(StackSpec stack, WrittenKeys written, int level = FormatLevel.Newest)
    {
        var keys = written.Keys.ToHashSet(StringComparer.Ordinal);
        // The state machine of an earlier server would not know that such a program is done.
        if (level < FormatLevel.Eighth)
            keys.UnionWith(stack.Services.Select(spec => NameOf(spec.Name, RestartKey)));
        foreach (var spec in stack.Services)
            foreach (var row in Table.Where(row => row.Suits(stack, spec) && !keys.Contains(row.NameIn(spec))))
                row.WriteInto(spec);
    }

    /// <summary>Returns the keys that a spec without its file may have written against a default. In doubt a key counts
    /// as written, so that no program runs twice whose author has forbidden that.</summary>
    public static WrittenKeys FindWritten(StackSpec stack)
    {
        var (written, plain) = (new WrittenKeys(), stack.WithoutDefaults());
        foreach (var (given, spec) in stack.Services.Zip(plain.Services).Where(each => each.First.Container != null))
            foreach (var row in Table.Where(row => row.Suits(plain, spec)))
                if (row.MayBeWrittenIn(given))
                    written.Keys.Add(row.NameIn(spec));
                else
                    row.WriteInto(spec);
        return written;
    }

    /// <summary>Returns a stored stack without the value "none", which no file may have. Its author may have meant a
    /// program that cannot run twice, so the services get policies in which the keys count as written.</summary>
    public static StackSpec ReplaceNone(StackSpec stored)
    {
        if (stored.Defaults != None)
            return stored;
        var stack = new StackSpec(stored) { Defaults = "" };
        foreach (var spec in stack.Services.Where(spec => !spec.HasDefaults() && !MayBeJob(stack, spec)))
            spec.Update ??= new RolloutPolicy();
        return stack;
    }

    /// <summary>Lists the services that were stored without defaults, and start first with them. A stored policy may
    /// have a written order, and surely has one if other services of its stack have got their defaults.</summary>
    public static IEnumerable<ServiceSpec> FindNewOverlaps(StackSpec stored)
    {
        var wasFilled = stored.Defaults == Recommended || stored.Services.Any(spec => spec.HasDefaults());
        return stored.Services.Where(spec => spec.Container is not null && !spec.HasDefaults()
            && (spec.Update is null || !wasFilled) && spec.HasEntries() && MayStartFirst(stored, spec));
    }

    /// <summary>Lists the defaults of a spec, such as "update_config.order: start-first".</summary>
    public static IReadOnlyList<string> Describe(ServiceSpec spec) =>
    [
        .. from row in Table
           where row.IsDefaultIn(spec) && row.Value.Length > 0
           select $"{row.Path}: {row.Value}{(row.Key == Order && !spec.HasEntries() ? ", if it listens" : "")}",
    ];

    private static bool MayStartFirst(StackSpec stack, ServiceSpec spec) =>
        StopsFirst(spec.Update) && MayOverlap(stack, spec);

    // More replicas at once and a longer drain would only lengthen the gap of a service that stops first.
    private static bool StartsFirst(StackSpec stack, ServiceSpec spec) =>
        !StopsFirst(spec.Update) && MayOverlap(stack, spec);

    private static bool StopsFirst(RolloutPolicy? policy) => policy?.Order != RolloutOrder.StartFirst;

    private static bool HasPace(RolloutPolicy? policy) =>
        policy is { HasParallelism: true } or { ParallelismPercent: > 0 };

    private static bool MayOverlap(StackSpec stack, ServiceSpec spec) => !MayBeJob(stack, spec)
        && !spec.IsFenced() && !NeedsOwnFiles(spec) && !NeedsNode(spec) && !HasPartner(stack, spec);

    // A network file system allows two writers, but only a second replica shows that the program does.
    private static bool NeedsOwnFiles(ServiceSpec spec) =>
        SoleUse.IsNeededBy(spec) || (spec.WritesData() && !spec.VolumeOverlap && spec.MaxReplicas() < 2);

    private static bool NeedsNode(ServiceSpec spec) => spec.NetworkMode.Length > 0
        || spec.Ports.Any(port => port.Mode == PortMode.Host)
        || spec.Container is { Devices.Count: > 0 } or { Gpus.Length: > 0 }
        || spec.Container.Mounts.Any(mount => mount.Type == MountType.Bind && DataPaths.IsWithin(mount.Source, "/dev"));

    // A sidecar joins one replica of its owner.
    private static bool HasPartner(StackSpec stack, ServiceSpec spec) => SidecarLinks.OwnersOf(spec).Any()
        || stack.Services.Any(other => SidecarLinks.OwnersOf(other).Contains(spec.Name));

    // Only clients tell a server with `restart: on-failure` from a migration.
    private static bool MayBeJob(StackSpec stack, ServiceSpec spec) => spec.Job is not null || (spec.IsJob()
        && (spec.Ports.Count + spec.Http.Count == 0 || stack.Services.Any(new Service { Name = spec.Name }.IsStepOf)));

    private static bool MayBeSeed(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.Replicated, Job: null, Autoscale: null, Ports.Count: 0, Http.Count: 0 }
        && spec.Replicas <= 1 && spec.Restart?.CalculateSize() == 0;

    private static bool IsTiedToNode(ServiceSpec spec) => spec.StableIdentity && !spec.HasStandby()
        && spec.Container.Mounts.Any(mount => mount is
        {
            Type: MountType.Volume, Source.Length: > 0, ReadOnly: false, Ephemeral: false, External: false,
            DriverOptions.Count: 0, SharedVolume: false,
        });

    /// <param name="Section">The mapping that has the key, or an empty string for the service itself.</param>
    /// <param name="Value">It is empty if no file can write the default.</param>
    private sealed record Row(
        string Section, string Key, string Value, Func<StackSpec, ServiceSpec, bool> Suits, Action<ServiceSpec> Set)
    {
        public string Path => Section.Length > 0 ? $"{Section}.{Key}" : Key;

        public string NameIn(ServiceSpec spec) => NameOf(spec.Name, Path);

        public bool IsDefaultIn(ServiceSpec spec) =>
            Section.Length > 0 ? PolicyOf(spec).IsDefault(Key) : spec.IsDefault(Key);

        public bool MayBeWrittenIn(ServiceSpec spec) => !IsDefaultIn(spec) && Key switch
        {
            Order or FailureKey => PolicyOf(spec) is { IsUnwritten: false },
            Drain => spec.Update.IsDefault(Order) || spec.Update.IsDefault(Parallelism),
            _ => Key == RestartKey,
        };

        public void WriteInto(ServiceSpec spec)
        {
            var keys = Section switch
            {
                Update => (spec.Update ??= new RolloutPolicy { IsUnwritten = true }).DefaultKeys,
                Rollback => (spec.Rollback ??= new RolloutPolicy { IsUnwritten = true }).DefaultKeys,
                _ => spec.DefaultKeys,
            };
            keys.Add(Key);
            Set(spec);
        }

        private RolloutPolicy? PolicyOf(ServiceSpec spec) => Section == Update ? spec.Update : spec.Rollback;
    }
}
