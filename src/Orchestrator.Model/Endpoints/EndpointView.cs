using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Endpoints;

/// <summary>Finds the virtual IPs of each service, and the replicas that get the connections to them.</summary>
public static class EndpointView
{
    // Each change of the starting replicas sends the whole endpoint to all nodes, and groups of peers are small.
    private const int PeersMost = 32;

    /// <summary>Returns the endpoints of all services that are on a network and are not being removed, sorted by
    /// id.</summary>
    public static IReadOnlyList<ServiceEndpoint> Compute(ClusterState state) =>
        state.Services.Values.Select(s => Compute(state, s)).OfType<ServiceEndpoint>().ToList();

    /// <summary>Returns the endpoint of one service, or null if the service has no address or is being
    /// removed.</summary>
    public static ServiceEndpoint? Compute(ClusterState state, Service service)
    {
        if (service is { Removing: true, Handover: null } || service.VirtualIps.Count == 0)
            return HostEndpoints.Of(state, service);
        var running = state.ReplicasOf(service.Id).All
            .Where(r => !service.HasNoTraffic(r.SpecRevision) && IsReachable(state, r)).ToList();
        var leading = LeadingVersion.Choose(service, SpecOf(service), running);
        var spec = leading.Spec;
        var endpoint = new ServiceEndpoint { ServiceId = service.Id, Stack = service.Stack, Name = service.Name };
        endpoint.Networks.AddRange(service.VirtualIps.OrderBy(v => v.Key, StringComparer.Ordinal)
            .Select(v => OnNetwork(state, service, leading, v.Key, running)));
        if (OutwardOf(state, service, spec, running) is { } outward)
            foreach (var network in endpoint.Networks)
                network.Outward = network.NetworkId == outward;
        // Nobody outside may see the data of a preview before it is clean.
        if (state.Stacks.GetValueOrDefault(service.Stack)?.PreviewData is null or { Phase: PreviewDataPhase.Open }
            && !service.Down)
            AddEntries(endpoint, service, spec);
        endpoint.InnerPorts.AddRange(spec.Ports.Where(p => !IsPublished(p)));
        PreviewEndpoints.Adapt(state, endpoint, spec);
        (endpoint.DnsRoundRobin, endpoint.PreferLocal, endpoint.Sticky, endpoint.Guarded) = (spec.DnsRoundRobin, spec.PreferLocal, spec.Sticky, spec.Allow is not null);
        if (CanaryPercentOf(service) is > 0 and var percent)
            MarkCanaries(endpoint, percent, running.Where(r => r.SpecRevision == service.SpecRevision).Select(r => r.Id).ToHashSet(StringComparer.Ordinal));
        if (spec.Http.Count > 0)
            MarkVersions(state, endpoint);
        if (endpoint.Http.Count > 0 && running.Count == 0)
            endpoint.StopCause = StopCauseOf(state, service);
        if (service.Sleep is not null)
            AddSleep(endpoint, service);
        else if (endpoint is { Http.Count: > 0, StopCause: StopCause.None } && !running.Exists(r => r.IsServing()))
            endpoint.ReplacementMs = PlannedGaps.WaitMs(state, service);
        if (endpoint.Guarded)
            AddCallers(state, endpoint, CallersOf(state, service));
        return endpoint;
    }

    /// <summary>Returns the ids of the services that may call this one. The service itself is among them, and so are
    /// the runs of allowed jobs. If all services may call it, the list is empty.</summary>
    public static IEnumerable<string> CallersOf(ClusterState state, Service service)
    {
        var spec = SpecOf(service);
        return spec.Allow is null ? []
            : spec.Allow.Services.Append(service.Name).Select(name => ServiceIds.Of(service.Stack, name))
            .SelectMany(id => (state.Services.GetValueOrDefault(id)?.Runs ?? []).Prepend(id)).Distinct(StringComparer.Ordinal);
    }

    private static StopCause StopCauseOf(ClusterState state, Service service) => service switch
    {
        { Stopped: true } => service.StopReason.Length > 0 ? StopCause.Cluster : StopCause.Person,
        { Spec: { Mode: ServiceMode.Replicated, Replicas: 0 } } => StopCause.NoReplicas,
        _ when state.ReplicasOf(service.Id).All.Any(r => r.IsLive() && r.Reason == ReplicaReason.PreviewBlocked) =>
            StopCause.Permit,
        _ => StopCause.None,
    };

    private static void AddSleep(ServiceEndpoint endpoint, Service service)
    {
        endpoint.Sleep = service.Spec.Sleep.WithDefaults();
        endpoint.Sleep.TimeoutMs += service.Sleep.StopMs;
        endpoint.SleepState = new SleepState(service.Sleep) { SinceMs = 0, StopMs = 0 };
        endpoint.SleepHostname = service.Spec.Container.Hostname;
        endpoint.KeepsFiles = FleetingFiles.AreKept(service);
    }

    private static void AddEntries(ServiceEndpoint endpoint, Service service, ServiceSpec spec)
    {
        endpoint.Ports.AddRange(
            spec.Ports.Where(port => IsPublished(port) && HandedEntries.Serves(service, EntryPorts.NameOf(port))));
        endpoint.Http.AddRange(spec.Http.Where(route => HandedEntries.Serves(service, EntryPorts.NameOf(route)))
            .Select(r => r.Ordered ? WithCertificate(r, service) : r));
    }

    // During a blue-green rollout, clients must still reach the version with the traffic. So ports, routes and aliases
    // come from its spec, and not from the new one.
    private static ServiceSpec SpecOf(Service service) => service.HasNoTraffic()
        && service.VersionWithTraffic() is { } old
        ? old.Spec : service.Spec;

    private static int CanaryPercentOf(Service service) =>
        service is { Spec.Update: { Canary: > 0, CanaryPercent: var percent }, Rollout: { Promoted: false, RolledBack: 0, State: not RolloutState.RolloutComplete }, History.Count: > 0 } ? percent : 0;

    private static void MarkVersions(ClusterState state, ServiceEndpoint endpoint)
    {
        foreach (var backend in endpoint.Networks.SelectMany(network => network.Backends))
            backend.SpecRevision = state.Replicas[backend.ReplicaId].SpecRevision;
    }

    private static void MarkCanaries(ServiceEndpoint endpoint, int percent, HashSet<string> canaries)
    {
        endpoint.CanaryPercent = percent;
        foreach (var backend in endpoint.Networks.SelectMany(n => n.Backends))
            backend.Canary = canaries.Contains(backend.ReplicaId);
    }

    // Returns the network through which the replicas reach addresses outside the cluster. It is null if replicas of the
    // old and the new spec use different networks, which can happen during an update.
    private static string? OutwardOf(ClusterState state, Service service, ServiceSpec spec, List<Replica> running)
    {
        var specs = running.DistinctBy(r => r.SpecRevision).Select(r => r.SpecRevision == service.SpecRevision ? service.Spec : r.Spec ?? spec).DefaultIfEmpty(spec);
        var all = specs.Select(s => OutwardOf(state, service.Stack, s)).Distinct(StringComparer.Ordinal).ToList();
        return all.Count == 1 ? all[0] : null;
    }

    // Returns the network through which the service's containers reach addresses outside the cluster. The agent sets
    // their default route by the same rule.
    private static string? OutwardOf(ClusterState state, string stack, ServiceSpec spec) => spec.Networks.Select(a => (Id: NetworkNames.IdOf(stack, a), a.GatewayPriority))
        .Where(a => state.Networks.GetValueOrDefault(a.Id) is { Internal: false }).DefaultIfEmpty().MaxBy(a => a.GatewayPriority).Id;

    private static bool IsPublished(PortSpec port) => port.Mode == PortMode.Ingress && port.Published != 0;

    // Adds the addresses of all replicas that may call this service. This includes replicas that do not serve yet,
    // because a program may need other services while it starts.
    private static void AddCallers(ClusterState state, ServiceEndpoint endpoint, IEnumerable<string> services)
    {
        var replicas = services.SelectMany(id => state.ReplicasOf(id).All).Where(r => r.IsLive() && r.Observed is not null).ToList();
        foreach (var network in endpoint.Networks)
            network.Callers.AddRange(replicas.Select(r => r.Observed.Addresses.GetValueOrDefault(network.NetworkId)).OfType<string>().Order(StringComparer.Ordinal));
    }

    private static HttpRoute WithCertificate(HttpRoute route, Service service)
    {
        var given = route.Clone();
        given.CertificateVersion = service.Certificates.TryGetValue(route.Host, out var version) ? version : "";
        return given;
    }

    // A service that leaves a network keeps its names there, as long as it has old replicas in it.
    private static List<NetworkAttachment> AttachmentsOn(
        string networkId, Service service, ServiceSpec spec, List<Replica> running) =>
        running.Select(service.SpecOf).Prepend(spec)
            .Select(each => each.Networks.Where(a => NetworkNames.IdOf(service.Stack, a) == networkId).ToList())
            .FirstOrDefault(attachments => attachments.Count > 0) ?? [];

    private static EndpointNetwork OnNetwork(
        ClusterState state, Service service, LeadingVersion leading, string networkId, List<Replica> running)
    {
        var network = new EndpointNetwork { NetworkId = networkId, VirtualIp = service.VirtualIps[networkId] };
        var attachments = AttachmentsOn(networkId, service, leading.Spec, running);
        network.Aliases.AddRange(attachments.SelectMany(attachment => attachment.Aliases));
        network.HidesName = attachments.Exists(attachment => attachment.HidesName);
        int WeightOf(Replica replica) => NodeWeight.Of(state.Nodes.GetValueOrDefault(replica.NodeId)) is > 1 and var weight ? weight : 0;
        var here = running.Where(r => r.Observed.Addresses.ContainsKey(networkId)).ToList();
        var serving = here.FindAll(r => r.IsServing() && !leading.Others.Contains(r.SpecRevision));
        // The wait for one port must not take down the others.
        if (!running.Exists(r => r.IsServing()))
            serving = here.FindAll(r => PortReports.IsWaiting(r) && r.Observed.OpenPorts.Count > 0);
        network.Backends.AddRange(WithoutSilent(state, serving).Select(r => Backend(state, r, networkId, WeightOf(r))));
        if (here.Count <= PeersMost)
            network.Starting.AddRange(here.Where(IsStarting).Select(r => Backend(state, r, networkId)));
        // Clients reach only healthy replicas (backends). But replicas with a stable identity, such as those of a
        // database cluster, must often find each other before they become healthy. So all of them are listed by slot.
        if (leading.Spec.StableIdentity)
            network.Slots.AddRange(here.Select(r => Backend(state, r, networkId)));
        return network;
    }

    // Silence is only a suspicion, so it never takes the last backend of a service.
    private static List<Replica> WithoutSilent(ClusterState state, List<Replica> serving) =>
        serving.FindAll(r => !state.Nodes[r.NodeId].IsSilent()) is { Count: > 0 } heard ? heard : serving;

    private static Backend Backend(ClusterState state, Replica replica, string networkId, int weight = 0) => new()
    {
        ReplicaId = replica.Id,
        Address = replica.Observed.Addresses[networkId],
        NodeId = replica.NodeId,
        Slot = replica.Slot,
        Weight = weight,
        ClosedPorts = { replica.Observed.MissingPorts },
        Hostname = replica.Spec is { Container.Hostname: { Length: > 0 } hostname } spec
            ? new TemplateValues(
                replica.Stack, replica.Service, spec, replica.Slot, replica.Id,
                state.Nodes.GetValueOrDefault(replica.NodeId)).Fill(hostname) ?? ""
            : replica.SlotHostname,
    };

    // Probes are left out, because their users have said exactly when a replica may get traffic.
    private static bool IsStarting(Replica replica) =>
        replica.Observed.Health == Health.Starting && replica.Spec?.Container?.Probes is null;

    private static bool IsReachable(ClusterState state, Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && replica.State() == ReplicaState.Running
        && state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: not NodeStatus.NodeDown };
}
