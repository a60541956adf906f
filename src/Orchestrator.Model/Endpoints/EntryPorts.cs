using Orchestrator.Model.Routes;

namespace Orchestrator.Model.Endpoints;

/// <summary>Finds the ports of a container to which its entries lead. An entry is a route or a published port.
/// </summary>
public static class EntryPorts
{
    /// <summary>Returns one port for each TCP entry, in the order of the spec.</summary>
    public static List<int> TcpOf(ServiceSpec spec) =>
        [.. EntriesOf(spec).Where(entry => entry.Protocol == Protocol.Tcp).Select(entry => entry.Port)];

    /// <summary>Returns the spec with the ports that another version has for the same entries. An entry that this
    /// version lacks follows those with its port. The result is the given object if no port differs.</summary>
    public static ServiceSpec Translate(ServiceSpec spec, ServiceSpec version)
    {
        var theirs = EntriesOf(version).DistinctBy(entry => entry.Name).ToDictionary(e => e.Name, e => e.Port);
        var shared = EntriesOf(spec).Where(entry => theirs.ContainsKey(entry.Name)).ToList();
        if (shared.TrueForAll(entry => theirs[entry.Name] == entry.Port))
            return spec;
        var siblings = shared.ToLookup(entry => entry.Port, entry => theirs[entry.Name]);
        int PortOf(Entry entry) =>
            theirs.GetValueOrDefault(entry.Name, siblings[entry.Port].FirstOrDefault(entry.Port));
        var translated = spec.Clone();
        foreach (var route in translated.Http.Where(route => route.Port > 0))
            route.Port = PortOf(EntryOf(route));
        foreach (var port in translated.Ports.Where(port => port.Published > 0))
            port.Target = PortOf(EntryOf(port));
        return translated;
    }

    internal static string NameOf(HttpRoute route) => EntryOf(route).Name;

    internal static string NameOf(PortSpec port) => EntryOf(port).Name;

    internal static IEnumerable<int> AllOf(ServiceSpec spec) => EntriesOf(spec).Select(entry => entry.Port);

    private static IEnumerable<Entry> EntriesOf(ServiceSpec spec) =>
        spec.Http.Where(route => route.Port > 0).Select(EntryOf)
            .Concat(spec.Ports.Where(port => port.Published > 0).Select(EntryOf));

    private static Entry EntryOf(HttpRoute route) => new Entry(HttpRoutes.Name(route), route.Port, Protocol.Tcp);

    private static Entry EntryOf(PortSpec port) =>
        new Entry($"{port.HostIp} {port.Published} {port.Protocol}", port.Target, port.Protocol);

    private readonly record struct Entry(string Name, int Port, Protocol Protocol);
}
