using System.Text.RegularExpressions;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Previews;

/// <summary>Turns the spec of a stack into that of its preview. <see cref="PreviewRules"/> finds the settings that have
/// no harmless form. A second pass changes nothing, so the export of a preview can be applied again.</summary>
/// <param name="Notes">Tell the user of changes that may surprise.</param>
public sealed partial record PreviewSpec(StackSpec Spec, IReadOnlyList<string> Notes)
{
    internal const int Priority = -PlacementLimits.PriorityMax;

    private const int OomScore = 500, CpuShares = 256;

    /// <summary>The preview's hosts by those of the file.</summary>
    public required IReadOnlyDictionary<string, string> Hosts { get; init; }

    /// <summary>A line for each value in which a host was replaced.</summary>
    public required IReadOnlyList<string> Rewrites { get; init; }

    /// <param name="sent">The spec of the parent's file, with the name of the preview's stack.</param>
    /// <param name="present">The spec that the preview has now, or null.</param>
    /// <param name="parent">The spec that the parent has now. It also has the hosts that the preview lacks.</param>
    /// <param name="offer">The files of the project, which may name hosts of production.</param>
    /// <param name="data">The record of the last apply, which has the hosts that visitors know.</param>
    public static PreviewSpec Of(
        StackSpec sent, StackSpec? present = null, StackSpec? parent = null, ProjectOffer? offer = null,
        PreviewData? data = null)
    {
        var (spec, notes) = (sent.Clone(), new List<string>());
        LeaveOutServices(spec);
        PreviewMounts.Separate(spec, present, notes);
        SeparateNetworks(spec, notes);
        RenameLabels(spec);
        foreach (var service in spec.Services)
        {
            KeepHostname(spec.Name, service, present);
            EndSchedule(service, notes);
            MovePorts(service, notes);
            GiveWay(service);
            Simplify(service);
        }
        var hosts = new PreviewRoutes(spec, present).Rewrite(notes, data);
        var texts = new PreviewTexts(HostsOf(sent).Concat(HostsOf(parent)).Except(HostsOf(spec)).ToHashSet(), hosts);
        texts.Rewrite(spec, offer);
        LetSleep(spec, notes);
        return new PreviewSpec(spec, [.. notes, .. texts.Mentions]) { Hosts = hosts, Rewrites = texts.Rewrites };
    }

    public static IEnumerable<string> HostsOf(StackSpec? spec) =>
        (spec?.Services ?? []).SelectMany(service => service.Http).Select(route => route.Host).Distinct();

    /// <summary>Removes the services that <c>without</c> names, and all mentions of them.</summary>
    public static void LeaveOutServices(StackSpec spec)
    {
        var names = (spec.Preview?.Without ?? []).ToHashSet(StringComparer.Ordinal);
        names.UnionWith([.. spec.Services.Where(service => names.Contains(service.Name)).SelectMany(StartSteps.Of)]);
        spec.Preview?.Without.Clear();
        RemoveAll(spec.Services, service => names.Contains(service.Name));
        foreach (var service in spec.Services)
        {
            RemoveAll(service.DependsOn, dependency => names.Contains(dependency.Service));
            foreach (var list in new[]
                { service.Affinity, service.AntiAffinity, service.Allow?.Services, service.Sleep?.With })
                RemoveAll(list ?? [], names.Contains);
        }
    }

    internal static void RemoveAll<T>(IList<T> items, Func<T, bool> isMeant)
    {
        for (var i = items.Count - 1; i >= 0; i--)
            if (isMeant(items[i]))
                items.RemoveAt(i);
    }

    // The cluster cannot see work in the background, so the author must know which services it may stop.
    private static void LetSleep(StackSpec spec, List<string> notes)
    {
        var unreached = spec.Services.Where(each => each is { Sleep: null, Http.Count: 0, Ports.Count: 0 }).ToList();
        SleepDefaults.AddTo(spec, new SleepSpec());
        if (unreached.Where(each => each.Sleep is not null).Select(each => each.Name).ToList() is [_, ..] names)
            notes.Add($"the preview stops {string.Join(", ", names)} while it is idle, even in the middle of a job; "
                + "`x-orc-sleep: false` keeps a service awake");
    }

    private static void SeparateNetworks(StackSpec spec, List<string> notes)
    {
        foreach (var network in spec.Networks)
        {
            if (network.External)
                notes.Add($"network {network.Name}: the preview has one of its own, without other stacks");
            (network.Id, network.Subnet, network.Ipv6Subnet) = ("", "", "");
            (network.External, network.Attachable) = (false, false);
        }
        foreach (var joined in spec.Services.SelectMany(service => service.Networks))
            (joined.NetworkId, joined.Address) = ("", "");
    }

    private static void RenameLabels(StackSpec spec)
    {
        var all = spec.Services.SelectMany(service => new[] { service.Labels, service.Container.Labels })
            .Concat(spec.Networks.Select(network => network.Labels))
            .Concat(spec.Volumes.Select(volume => volume.Labels))
            .Concat(spec.Secrets.Select(secret => secret.Labels));
        foreach (var labels in all)
        {
            var renamed = PreviewLabels.Of(spec.Name, labels);
            labels.Clear();
            labels.Add(renamed);
        }
    }

    // Programs find their files by the host name, so a preview that runs with the placeholder keeps it.
    private static void KeepHostname(string stack, ServiceSpec service, StackSpec? present)
    {
        var container = service.Container;
        if (present?.Services.FirstOrDefault(own => own.Name == service.Name)?.Container.Hostname != container.Hostname)
            container.Hostname =
                ServiceName().Replace(container.Hostname, _ => $"{PreviewNames.RootOf(stack)}_{service.Name}");
    }

    [GeneratedRegex(@"\{\{\s*\.Service\.Name\s*\}\}")]
    private static partial Regex ServiceName();

    // A job without replicas does nothing by itself, but a user can still run it.
    private static void EndSchedule(ServiceSpec service, List<string> notes)
    {
        if (!service.IsScheduled())
            return;
        notes.Add($"service {service.Name}: its schedule is off in the preview");
        (service.Job.Cron, service.Replicas, service.Mode) = (null, 0, ServiceMode.Replicated);
        if (!service.IsJob())
            (service.Restart ??= new RestartPolicy()).Condition = RestartCondition.OnFailure;
    }

    private static void MovePorts(ServiceSpec service, List<string> notes)
    {
        var published = service.Ports.Where(port => port.Published > 0).ToList();
        if (published.Count > 0 && service.Http.Count > 0)
        {
            notes.Add($"service {service.Name}: the preview publishes no port, which would bypass the password");
            RemoveAll(service.Ports, port => port.Published > 0);
            return;
        }
        foreach (var port in published)
            (port.Published, port.PublishedLast) = (PreviewPorts.First, PreviewPorts.Last);
    }

    private static void GiveWay(ServiceSpec service)
    {
        (service.Priority, service.Preempts) = (Priority, false);
        (service.MinAvailable, service.MinAvailablePercent) = (0, false);
        var (container, limits) = (service.Container, service.Limits ??= new Resources());
        container.OomScoreAdj = Math.Max(container.OomScoreAdj, OomScore);
        RemoveAll(container.Ulimits, limit => limit.Name is "rtprio" or "nice");
        limits.CpuShares = limits.CpuShares is > 0 and < CpuShares ? limits.CpuShares : CpuShares;
        limits.BlkioWeight = 0;
        // Whoever watches the log server must not take the lines of a preview for those of its stack.
        container.Log?.Driver = "";
        container.Log?.DriverOptions.Clear();
    }

    // Nobody watches a preview to promote its canaries, and it must show exactly the version that was applied.
    private static void Simplify(ServiceSpec service)
    {
        service.Replicas = service.Autoscale is { } scale ? Math.Max(1, scale.Min) : service.Replicas;
        (service.Autoscale, service.AutoUpdate, service.Rollback) = (null, null, null);
        service.Update = service.Update is { MonitorMs: > 0 and var ms } ? new RolloutPolicy { MonitorMs = ms } : null;
    }
}
