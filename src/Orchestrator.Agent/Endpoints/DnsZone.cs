using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Stores the DNS names of all services by network, because a container may look up only the names of its own
/// networks. Several threads may read while one writes.</summary>
public sealed class DnsZone
{
    // Several services may have the same name. Each of them then adds one answer to the name.
    private readonly ConcurrentDictionary<(string Network, string Name), Answer[]> _answers = new();
    private readonly ConcurrentDictionary<(string Network, IPAddress Address), Answer[]> _names = new();
    private readonly Dictionary<string, ServiceEndpoint> _services = new(StringComparer.Ordinal);

    public DnsZone(IReadOnlyCollection<ServiceEndpoint> endpoints)
    {
        foreach (var endpoint in endpoints)
            Put(endpoint.ServiceId, endpoint);
    }

    public RouteHosts Hosts { get; } = new RouteHosts();

    public IReadOnlyCollection<string> Services => _services.Keys;

    /// <summary>Adds, replaces or removes the names of a service.</summary>
    /// <param name="id">The id of the service.</param>
    /// <param name="endpoint">The service, or null if it was removed.</param>
    public void Put(string id, ServiceEndpoint? endpoint)
    {
        var before = _services.GetValueOrDefault(id);
        Replace(_answers, id, AllAnswersOf(before), AllAnswersOf(endpoint));
        Hosts.Put(id, endpoint);
        Replace(_names, id, NamesOf(before), NamesOf(endpoint));
        if (endpoint is null)
            _services.Remove(id);
        else
            _services[id] = endpoint;
    }

    /// <summary>Returns the addresses of a name on any of these networks, or null if none of them has the
    /// name.</summary>
    /// <param name="name">The name in lower case.</param>
    /// <param name="networks">The networks of the client.</param>
    /// <param name="lasting">True if clients may cache the addresses, because they are virtual IPs, which belong to a
    /// service. False if some belong to replicas, which may end at any time.</param>
    /// <param name="stack">The stack of the client.</param>
    /// <param name="self">The client, if it is a replica.</param>
    public IReadOnlyList<IPAddress>? Find(
        string name, IEnumerable<string> networks, out bool lasting, string stack = "", AskingReplica? self = null)
    {
        var found = Find(name, networks, stack)
            .ConvertAll(a => self is not null && a.Owner == self.ServiceId ? ForOwnReplica(a, self) : a);
        lasting = found.TrueForAll(a => a.IsVirtual);
        return found.Count == 0 ? null : [.. found.SelectMany(a => a.Addresses).Distinct()];
    }

    // A program can listen only on its own address, and its health check must reach itself and no other replica.
    private static Answer ForOwnReplica(Answer answer, AskingReplica self)
    {
        if (!answer.IsOfService || self.Addresses.GetValueOrDefault(answer.Network.NetworkId) is not { } own)
            return answer;
        if (!answer.IsVirtual)
            return answer with { Addresses = [.. answer.Addresses, .. Parse(answer.Network.Starting), own] };
        var isBalanced = answer.Network.Backends.Count > 1 && answer.Network.Backends.Any(b => b.ReplicaId == self.Id);
        return isBalanced ? answer : answer with { Addresses = [own], IsVirtual = false };
    }

    /// <summary>Returns the hosts and ports of a service's replicas for an SRV name such as _http._tcp.web or
    /// _80._tcp.web.</summary>
    /// <returns>Null if the service has no such port.</returns>
    public IReadOnlyList<ServicePlace>? FindPlaces(string name, IEnumerable<string> networks, string stack = "")
    {
        if (name.Split('.', 3) is not [['_', .. var port], var transport, var service]
            || ProtocolOf(transport) is not { } protocol)
            return null;
        List<ServicePlace>? places = null;
        foreach (var answer in Find(service, networks, stack))
            foreach (var target in PortsOf(answer.Endpoint, port, protocol))
                (places ??= []).AddRange(answer.Network.Backends.Where(b => IPAddress.TryParse(b.Address, out _))
                    .Select(b => new ServicePlace(Text($"{answer.Endpoint.Name}.{b.Slot}.{answer.Endpoint.Stack}"), IPAddress.Parse(b.Address), target)));
        return places;
    }

    private static Protocol? ProtocolOf(string transport) => transport switch
    {
        "_tcp" => Protocol.Tcp,
        "_udp" => Protocol.Udp,
        "_sctp" => Protocol.Sctp,
        _ => null,
    };

    /// <summary>Returns the service that has this address, as service.stack.</summary>
    public string? Find(IPAddress address, IEnumerable<string> networks) =>
        networks.Select(n => _names.GetValueOrDefault((n, address))?[0].Name).FirstOrDefault(name => name is not null);

    private sealed record Answer(
        string Owner, string Name, IPAddress[] Addresses, ServiceEndpoint Endpoint, EndpointNetwork Network,
        bool IsVirtual = false)
    {
        /// <summary>False for the name of a single replica.</summary>
        public bool IsOfService { get; init; }

        /// <summary>True for a name that counts only if no service or alias has it.</summary>
        public bool IsSecondary { get; init; }
    }

    // On a shared network, services of several stacks may have the same name. A client in one of these stacks gets the
    // service of its own stack. Any other client gets no address, because a guess would send it to a stranger.
    private List<Answer> Find(string name, IEnumerable<string> networks, string stack)
    {
        List<Answer> found = [.. networks.SelectMany(network => FindOn(network, name, stack))];
        found.AddRange(_answers.GetValueOrDefault((ScopeOf(stack), name)) ?? []);
        found.RemoveAll(a => a.Endpoint.Stack != stack && IsSlotOfOwnService(name, a, networks, stack));
        if (found.Exists(a => !a.IsSecondary))
            found.RemoveAll(a => a.IsSecondary);
        if (found.FindAll(a => a.Endpoint.Stack == stack) is { Count: > 0 } own)
            return own;
        return found.Select(a => a.Endpoint.Stack).Where(name => name.Length > 0).Distinct().Count() > 1
            ? found.ConvertAll(a => a with { Addresses = [], IsVirtual = false, Network = new EndpointNetwork() })
            : found;
    }

    // While the client's own db.1 restarts, that name must not lead to the database of another stack.
    private bool IsSlotOfOwnService(string name, Answer foreign, IEnumerable<string> networks, string stack)
    {
        var service = foreign.Endpoint.Name.ToLowerInvariant();
        return !foreign.IsOfService && name.StartsWith(service, StringComparison.Ordinal)
            && name[service.Length..] is ['.' or '-', .. var slot] && slot.All(char.IsAsciiDigit)
            && networks.SelectMany(network => FindOn(network, service, stack)).Any(own => own.Endpoint.Stack == stack);
    }

    // Docker's names of single containers are not stored, because each change of a large service would renew them all.
    private IEnumerable<Answer> FindOn(string network, string name, string stack)
    {
        if (_answers.GetValueOrDefault((network, name)) is { } answers)
            return answers;
        if (DockerNames.WithoutNetwork(name, network, stack) is { } bare)
            return FindOn(network, bare, stack).Select(a => a with { IsSecondary = true });
        return DockerNames.ParseContainer(name) is not var (key, slot) ? []
            : from answer in _answers.GetValueOrDefault((network, key)) ?? []
              let addresses = Parse(Running(answer.Network).Where(b => b.Slot == slot))
              where addresses.Length > 0
              select answer with { Addresses = addresses };
    }

    private static IEnumerable<Backend> Running(EndpointNetwork network) =>
        network.Backends.Concat(network.Slots).Concat(network.Starting);

    private static IEnumerable<int> PortsOf(ServiceEndpoint endpoint, string port, Protocol protocol) =>
        from candidate in endpoint.Ports.Concat(endpoint.InnerPorts)
        where candidate.Protocol == protocol && (candidate.Name.Equals(port, StringComparison.OrdinalIgnoreCase) || Text($"{candidate.Target}") == port)
        group candidate by candidate.Target into same
        select same.Key;

    private static void Replace<T>(
        ConcurrentDictionary<(string, T), Answer[]> all, string owner, Dictionary<(string, T), Answer> before, Dictionary<(string, T), Answer> now) where T : notnull
    {
        foreach (var (key, answer) in now)
            all[key] = [.. Others(all, key, owner), answer];
        foreach (var key in before.Keys.Where(k => !now.ContainsKey(k)))
            if (Others(all, key, owner) is { Length: > 0 } others)
                all[key] = others;
            else
                all.TryRemove(key, out _);
    }

    private static Answer[] Others<T>(ConcurrentDictionary<(string, T), Answer[]> all, (string, T) key, string owner) where T : notnull =>
        all.TryGetValue(key, out var answers) ? Array.FindAll(answers, a => a.Owner != owner) : [];

    // The service of a preview also has all names that it has in the parent. The two share no network.
    private static Dictionary<(string, string), Answer> AllAnswersOf(ServiceEndpoint? endpoint)
    {
        var all = endpoint is { NodeAddresses.Count: > 0 } ? AnswersOfNodes(endpoint) : AnswersOf(endpoint);
        if (endpoint is not null && PreviewNames.ParentOf(endpoint.Stack) is { } parent)
            foreach (var (key, answer) in AnswersOf(new ServiceEndpoint(endpoint) { Stack = parent }))
                all.TryAdd(key, answer with { Endpoint = endpoint });
        return all;
    }

    // A service on the nodes' network shares no network with its clients, so its names are those of its stack.
    private static string ScopeOf(string stack) => $"stack {stack}";

    private static Dictionary<(string, string), Answer> AnswersOfNodes(ServiceEndpoint endpoint)
    {
        var answer = new Answer(endpoint.ServiceId, "", Parse(endpoint.NodeAddresses), endpoint, new EndpointNetwork())
        {
            IsSecondary = true,
        };
        string[] names = [endpoint.Name, $"{endpoint.Name}.{endpoint.Stack}", DockerNames.OfService(endpoint)];
        return names.ToDictionary(name => (ScopeOf(endpoint.Stack), $"tasks.{name}".ToLowerInvariant()), _ => answer);
    }

    private static Dictionary<(string, string), Answer> AnswersOf(ServiceEndpoint? endpoint)
    {
        var all = new Dictionary<(string, string), Answer>();
        foreach (var network in endpoint?.Networks ?? [])
        {
            var own = new[] { endpoint!.Name, $"{endpoint.Name}.{endpoint.Stack}" }.Skip(network.HidesName ? 1 : 0)
                .Concat(network.Aliases).Select(n => n.ToLowerInvariant()).ToList();
            Answer Of(IEnumerable<string> addresses, bool isVirtual = false) => new(endpoint.ServiceId, "", Parse(addresses), endpoint, network, isVirtual);
            var reached = network.Backends.Count > 0 ? network.Backends : network.Starting;
            var replicas = Of(reached.Select(b => b.Address)) with { IsOfService = true };
            var byName = endpoint.DnsRoundRobin ? replicas : Of([network.VirtualIp], true) with { IsOfService = true };
            foreach (var name in own)
                (all[(network.NetworkId, name)], all[(network.NetworkId, $"tasks.{name}")]) = (byName, replicas);
            foreach (var slot in Running(network).Where(b => b.Slot > 0).GroupBy(b => b.Slot))
                foreach (var name in NamesOf(endpoint, slot.Key, isStable: network.Slots.Count > 0))
                    all.TryAdd((network.NetworkId, name.ToLowerInvariant()), Of(slot.Select(b => b.Address).Distinct()));
            (string Name, Answer Answer)[] secondary =
            [
                (DockerNames.OfService(endpoint), byName), ($"tasks.{DockerNames.OfService(endpoint)}", replicas),
                .. DockerNames.KeysOfContainers(endpoint).Select(key => (key, Of([]))),
                .. Running(network).GroupBy(DockerNames.HostnameOf, b => b.Address).Select(g => (g.Key, Of(g))),
                .. new[] { endpoint.SleepHostname }.Where(name => name.Length > 0).Select(name => (name, byName)),
            ];
            foreach (var (name, answer) in secondary)
                all.TryAdd((network.NetworkId, name.ToLowerInvariant()), answer with { IsSecondary = true });
        }
        return all;
    }

    private static IEnumerable<string> NamesOf(ServiceEndpoint endpoint, int slot, bool isStable)
    {
        var name = Text($"{endpoint.Name}.{slot}");
        return isStable && StableIdentity.HostnameOf(endpoint.Name, slot) is var hostname
            ? [hostname, name, $"{hostname}.{endpoint.Stack}", $"{name}.{endpoint.Stack}"]
            : [name, $"{name}.{endpoint.Stack}"];
    }

    // Returns the names for reverse lookups. A replica with a stable identity has a name of its own, such as web-1,
    // which has precedence over the name of its service.
    private static Dictionary<(string, IPAddress), Answer> NamesOf(ServiceEndpoint? endpoint)
    {
        var all = new Dictionary<(string, IPAddress), Answer>();
        foreach (var network in endpoint?.Networks ?? [])
        {
            void Add(string text, string name)
            {
                foreach (var address in Parse([text]))
                    all.TryAdd((network.NetworkId, address), new Answer(endpoint!.ServiceId, name, [], endpoint, network));
            }
            foreach (var slot in network.Slots)
                Add(slot.Address, $"{StableIdentity.HostnameOf(endpoint!.Name, slot.Slot)}.{endpoint.Stack}");
            foreach (var address in network.Backends.Select(b => b.Address).Prepend(network.VirtualIp))
                Add(address, $"{endpoint!.Name}.{endpoint.Stack}");
        }
        return all;
    }

    private static IPAddress[] Parse(IEnumerable<Backend> backends) => Parse(backends.Select(b => b.Address));

    private static IPAddress[] Parse(IEnumerable<string> texts) =>
        [.. texts.Select(t => IPAddress.TryParse(t, out var address) ? address : null).OfType<IPAddress>()];

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The host and port where a replica accepts connections. The host is a DNS name of the address.</summary>
public sealed record ServicePlace(string Host, IPAddress Address, int Port);
