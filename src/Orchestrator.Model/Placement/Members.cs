using System.Text.RegularExpressions;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Placement;

/// <summary>The services whose replicas keep copies of the same data, as the members of etcd do. The specs only suggest
/// that, so the result may give a preference or a wait, and stops nothing.</summary>
/// <param name="Services">The list has one service with a stable identity, or several with one replica each.</param>
public sealed partial record Members(IReadOnlyList<ServiceSpec> Services)
{
    private const int MaxProgramWords = 3;

    public int Count => Services.Sum(service => service.Replicas);

    public int Majority => (Count / 2) + 1;

    /// <summary>Finds the replicated systems among the services of one stack.</summary>
    public static List<Members> In(IEnumerable<ServiceSpec> services)
    {
        var candidates = services.Where(MayBeMember).ToList();
        var separate = candidates.Where(service => service.Replicas == 1).GroupBy(KindOf)
            .SelectMany(alike => Connect([.. alike])).Where(group => group.Count > 1);
        return
        [
            .. candidates.Where(service => service.Replicas > 1).Select(service => new Members([service])),
            .. separate.Select(group => new Members([.. group.OrderBy(each => each.Name, StringComparer.Ordinal)])),
        ];
    }

    internal static bool MayBeMember(ServiceSpec spec) => spec is { Mode: ServiceMode.Replicated, Job: null }
        && (spec.Replicas == 1 || (spec.Replicas > 1 && spec.StableIdentity)) && WrittenBy(spec).Any();

    private static IEnumerable<MountSpec> WrittenBy(ServiceSpec spec) => (spec.Container?.Mounts ?? [])
        .Where(mount => !mount.ReadOnly && mount.Source.Length > 0 && mount.Type != MountType.Tmpfs
            && !mount.SharedVolume && mount.KindOf() is not (MountKind.Ephemeral or MountKind.SharedPath)
            && (mount.Type != MountType.Bind || DataPaths.MayHoldData(DataPaths.Normalize(mount.Source))));

    // The members of an update may have different tags for a while.
    private static string KindOf(ServiceSpec spec) => spec.Container.Image.Split('@')[0].Split('/')[^1].Split(':')[0];

    private static List<List<ServiceSpec>> Connect(List<ServiceSpec> alike)
    {
        var groups = new List<List<ServiceSpec>>();
        var words = alike.Count < 2 ? [] : alike.ToDictionary(service => service.Name, WordsOf);
        foreach (var service in alike)
        {
            var joined = groups.FindAll(group => group.Exists(other => ArePeers(service, other, words)));
            groups.RemoveAll(joined.Contains);
            groups.Add([service, .. joined.SelectMany(group => group)]);
        }
        return groups;
    }

    // A web server and its worker may also know each other, but they run different programs. A primary need not know
    // its replicas, so one direction is enough between names such as redis1 and redis2.
    private static bool ArePeers(ServiceSpec one, ServiceSpec other, Dictionary<string, HashSet<string>> words)
    {
        var (knows, isKnown) = (words[one.Name].Overlaps(NamesOf(other)), words[other.Name].Overlaps(NamesOf(one)));
        var areRelated = StemOf(one) == StemOf(other) ? knows || isKnown
            : knows && isKnown && ProgramOf(one).SequenceEqual(ProgramOf(other));
        return areRelated && HaveOwnCopies(one, other);
    }

    private static bool HaveOwnCopies(ServiceSpec one, ServiceSpec other) => WrittenBy(one).Any(mine =>
        WrittenBy(other).Any(theirs => theirs.Target == mine.Target && theirs.Source != mine.Source));

    private static IEnumerable<string> NamesOf(ServiceSpec spec) =>
        spec.Networks.SelectMany(network => network.Aliases).Append(spec.Container.Hostname).Append(spec.Name)
            .Select(name => name.Split('.')[0]).Where(name => name.Length > 0);

    private static HashSet<string> WordsOf(ServiceSpec spec) => spec.Container.Environment.Values
        .Concat(spec.Container.SecretEnvironment.Values)
        .Concat(spec.Container.Entrypoint).Concat(spec.Container.Command).SelectMany(text => Separators().Split(text))
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<string> ProgramOf(ServiceSpec spec) => spec.Container.Entrypoint
        .Concat(spec.Container.Command).SelectMany(text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .SkipWhile(word => word.Split('/')[^1] is "sh" or "bash" or "-c" or "exec").TakeWhile(word => word[0] != '-')
        .Take(MaxProgramWords);

    private static string StemOf(ServiceSpec spec) => Suffix().Replace(spec.Name, "");

    [GeneratedRegex(@"[^\w-]+")]
    private static partial Regex Separators();

    [GeneratedRegex(@"([-_]?\d+|[-_][a-z]|[-_](primary|master|replica|slave|secondary|standby)[-_]?\d*)$")]
    private static partial Regex Suffix();
}
