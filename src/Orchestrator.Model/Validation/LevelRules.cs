using Orchestrator.Model.Routes;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;
using static Orchestrator.Model.LevelErrors;

namespace Orchestrator.Model.Validation;

/// <summary>Refuses parts of a spec that servers of an earlier release do not know. They would drop these parts, and
/// their state would differ from that of other servers. So all servers must know the format level of a part
/// first.</summary>
public static class LevelRules
{
    /// <summary>Returns the reason why the cluster's settings cannot be changed in this way yet, or null if they
    /// can.</summary>
    public static string? Error(UpdateCluster update, int level) =>
        level < FormatLevel.Seventh && update.HasDefaults ? TooEarly("defaults")
        : level < FormatLevel.Sixth && update.HasRegistryTags ? TooEarly("registry-tags")
        : level < FormatLevel.Fifth && update.HasSilentAfterMs ? TooEarly("node-silent-after")
        : level < FormatLevel.Fifth && update.HasDownAfterMs ? TooEarly("node-down-after")
        : level < FormatLevel.Fifth && update.HasJobLostAfterMs ? TooEarly("job-lost-after")
        : level < FormatLevel.Fourth && update.HasWireguard ? TooEarly("wireguard")
        : level < FormatLevel.Fourth && update.HasName ? TooEarly("name")
        : level < FormatLevel.Third && update.HasSubnetPool ? TooEarly("subnet-pool")
        : level < FormatLevel.Third && update.HasTraefikLabels ? TooEarly("traefik-labels")
        : level >= FormatLevel.Second ? null
        : update.HasRegistryCopies ? RegistryError
        : update.HasNeededLoginsOnly ? AccessError
        : null;

    /// <summary>Removes volumes without a name from the spec while the cluster may have servers of the first release.
    /// Those servers would drop these volumes, so their state would differ from that of the others.</summary>
    public static void Reduce(StackSpec spec, int level)
    {
        // The key only has settings for previews, which such a cluster cannot have.
        if (level < FormatLevel.Fourth)
            spec.Preview = null;
        // Such a cluster has no recommended defaults that a file could refuse.
        if (level < FormatLevel.Seventh && spec.Defaults == DefaultKeys.None)
            spec.Defaults = "";
        if (level >= FormatLevel.Second)
            return;
        foreach (var service in spec.Services)
            service.Container?.UnnamedVolumes.Clear();
    }

    /// <summary>Returns an error for each part of a spec that servers of the first release do not know. Such a part
    /// cannot be used while the cluster may still have such a server.</summary>
    public static IEnumerable<string> Errors(StackSpec spec, int level) =>
        (level < FormatLevel.Second ? Parts(spec) : []).Concat(level < FormatLevel.Third ? ThirdParts(spec) : [])
            .Concat(level < FormatLevel.Fourth ? FourthParts(spec) : [])
            .Concat(level < FormatLevel.Fifth && LeavesOutBackups(spec) ? ["x-orc-backup"] : [])
            .Concat(level < FormatLevel.Sixth && spec.Services.Any(RunsAgain) ? ["x-orc-run-again"] : [])
            .Concat(level < FormatLevel.Sixth && spec.Preview?.HasOutside == true ? ["outside in x-orc-preview"] : [])
            .Concat(level < FormatLevel.Seventh ? SeventhParts(spec) : [])
            .Distinct(StringComparer.Ordinal).Select(TooEarly);

    private static IEnumerable<string> SeventhParts(StackSpec spec) => spec.Services
        .Where(service => service.Update?.ParallelismPercent > 0 || service.Rollback?.ParallelismPercent > 0)
        .Select(service => $"service {service.Name}: a percentage as parallelism")
        .Concat(spec.Defaults == DefaultKeys.Recommended ? [DefaultKeys.Key] : []).Concat(ListSecretKeys(spec));

    /// <summary>Lists the keys that a server of an earlier release would ignore, so that a password would be empty.
    /// </summary>
    public static IEnumerable<string> ListSecretKeys(StackSpec spec) =>
    [
        .. spec.Services.Where(service => service.Container?.SecretEnvironment.Count > 0)
            .Select(service => $"service {service.Name}: {SecretEnvironment.Key}"),
        .. spec.Secrets.Where(secret => secret.Generate).Select(each => $"secret {each.Name}: {LastingSecrets.Key}"),
    ];

    private static bool RunsAgain(ServiceSpec service) => service.Rollback?.RunsAgain == true;

    private static bool LeavesOutBackups(StackSpec spec) => spec.Volumes.Any(volume => volume.NoBackup)
        || spec.Services.Any(service => service.Container?.Mounts.Any(mount => mount.NoBackup) == true);

    private static IEnumerable<string> FourthParts(StackSpec spec) => spec.Services.SelectMany(
        service => service.Container.NamedHooks().Select(hook => $"service {service.Name}: {hook.Name}"))
        .Concat(spec.Services.Where(s => s.Sleep is not null || s.StaysAwake)
            .Select(s => $"service {s.Name}: x-orc-sleep"))
        .Concat(spec.Services.SelectMany(IsolationLevels.KeysOf, (s, key) => $"service {s.Name}: {key}"))
        .Concat(spec.Services.Where(s => s.AutoUpdate is not null).Select(s => $"service {s.Name}: x-orc-update"));

    private static IEnumerable<string> ThirdParts(StackSpec spec) =>
        spec.Services.SelectMany(service => ThirdParts(service).Select(part => $"service {service.Name}: {part}"));

    private static IEnumerable<string> ThirdParts(ServiceSpec service) =>
    [
        .. service.Container?.Mounts.Where(m => m.Shared).Select(_ => "x-orc-shared") ?? [],
        .. service.Container?.Mounts.SelectMany(m => m.TmpfsOptions).Select(option => $"tmpfs option {option}") ?? [],
        .. service.Container?.Mounts.Where(m => m.Standby is not null).Select(_ => "x-orc-standby") ?? [],
        .. SidecarLinks.OwnersOf(service).Select(owner => $"joining the service {owner}"),
        .. service.Http.Where(r => r.Options is not null).Select(_ => "an option of x-orc-http"),
        .. service.Http.Where(r => r.Ordered && HttpRoutes.IsWildcard(r.Host)).Select(r => $"tls auto for {r.Host}"),
    ];

    private static IEnumerable<string> Parts(StackSpec spec) =>
    [
        .. spec.Services.Where(s => !Names.IsGood(s.Name)).Select(s => $"service {s.Name}: a name with a dot"),
        .. spec.Networks.Where(n => !Names.IsGood(n.Name)).Select(n => $"network {n.Name}: such a name"),
        .. spec.Volumes.Where(v => !Names.IsGood(v.Name)).Select(v => $"volume {v.Name}: such a name"),
        .. spec.Volumes.Where(v => v.Id.Length > 0).Select(v => $"volume {v.Name}: name"),
        .. spec.Services.SelectMany(Parts),
    ];

    private static IEnumerable<string> Parts(ServiceSpec service)
    {
        if (service.VolumeOverlap)
            yield return $"service {service.Name}: x-orc-volume-overlap";
        if (service.Ports.Any(p => p.Protocol == Protocol.Sctp))
            yield return $"service {service.Name}: an SCTP port";
        if (service.Container is not { } container)
            yield break;
        if (container.Gpus.Length > 0)
            yield return $"service {service.Name}: gpus";
        if (container.Mounts.Any(m => m.Type == MountType.Volume && TextTemplate.IsTemplate(m.Source + m.VolumeId)))
            yield return $"service {service.Name}: a placeholder in a volume's name";
        else if (container.Mounts.Any(m => m.VolumeId.Length > 0))
            yield return $"service {service.Name}: a volume's name";
    }
}
