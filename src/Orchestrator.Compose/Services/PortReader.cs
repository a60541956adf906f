using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

internal static class PortReader
{
    private const int MaxPortsOfService = 20_000;

    // The range for ports that the cluster chooses. Docker Swarm uses the same one.
    private const int FreeFirst = 30_000, FreeLast = 32_767;
    private const string Short = "[IP:][PUBLISHED:]TARGET[/tcp|/udp|/sctp] with ports from 1 to 65535 or ranges such "
        + "as 8000-8010:8000-8010";

    private static readonly PortRange s_free = new(FreeFirst, FreeLast - FreeFirst + 1);

    private static readonly Keys<Publication> s_keys = new("a port")
    {
        { "target", (f, p) => p.Target = ReadRange(f, f.Written("a port from 1 to 65535")) },
        { "published", (f, p) => p.Published = f.Node is YamlScalar { Value: "0" } ? s_free : ReadRange(f, f.Written("a port from 1 to 65535")) },
        { "host_ip", (f, p) => p.HostIp = ReadHostIp(f, f.Text("an IPv4 address")) },
        { PortGuards.Key, ReadAllowed },
        { "protocol", (f, p) => p.Protocol = ReadProtocol(f, f.Text("tcp, udp or sctp") ?? "tcp") },
        { "name", (f, p) => p.Name = ReadName(f) },
        { "app_protocol", (f, _) => f.Warn("has no effect; for routes by host and path, use `x-orc-http`") },
        { "mode", (f, p) => p.Mode = f.OneOf("ingress", "host") == "host" ? PortMode.Host : PortMode.Ingress },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var item in field.Items("a list of ports"))
        {
            var before = item.Report.ErrorCount;
            var publication = new Publication();
            if (item.IsMapping)
                s_keys.Read(item, publication);
            else
                ReadShort(item, publication);
            if (item.Report.ErrorCount == before)
                Add(item, publication, service);
        }
    }

    /// <summary>
    /// Reads expose. The key has no effect, because services in the same network can reach all ports of each other. So
    /// this only checks its form.
    /// </summary>
    public static void ReadExpose(Field field, ServiceDraft service)
    {
        foreach (var item in field.Items("a list of ports"))
        {
            var text = item.Written("a port") ?? "1";
            var slash = text.IndexOf('/', StringComparison.Ordinal);
            if (ParseRange(slash < 0 ? text : text[..slash]) is null || (slash >= 0 && text[slash..].ToLowerInvariant() is not ("/tcp" or "/udp" or "/sctp")))
                item.Expected("a port from 1 to 65535 or a range, with /tcp, /udp or /sctp");
        }
    }

    private static void ReadShort(Field item, Publication publication)
    {
        if (item.Written(Short) is not { } text)
            return;
        var slash = text.IndexOf('/', StringComparison.Ordinal);
        var protocol = slash < 0 ? "tcp" : text[(slash + 1)..];
        var parts = Parts(slash < 0 ? text : text[..slash]);
        publication.Protocol = ReadProtocol(item, protocol);
        publication.Target = ParseRange(parts.Target);
        publication.Published = parts.Published.Length == 0 ? null
            : parts.Published == "0" ? s_free : ParseRange(parts.Published);
        if (publication.Target is null || (parts.Published.Length > 0 && publication.Published is null))
            item.Expected(Short);
        else if (parts.Ip.Length > 0)
            publication.HostIp = ReadHostIp(item, parts.Ip);
    }

    private static Protocol ReadProtocol(Field field, string text)
    {
        if (text.ToLowerInvariant() is not ("tcp" or "udp" or "sctp"))
            field.Refuse($"got the protocol \"{text}\"; expected tcp, udp or sctp");
        return text.ToLowerInvariant() switch { "udp" => Protocol.Udp, "sctp" => Protocol.Sctp, _ => Protocol.Tcp };
    }

    // Splits a port such as "127.0.0.1:8080:80" into its parts. It begins at the right, because an IPv6 address
    // contains colons.
    private static (string Ip, string Published, string Target) Parts(string text)
    {
        var last = text.LastIndexOf(':');
        if (last < 0)
            return ("", "", text);
        var head = text[..last];
        var middle = head.LastIndexOf(':');
        return (middle < 0 ? "" : head[..middle].Trim('[', ']'), head[(middle + 1)..], text[(last + 1)..]);
    }

    private static void Add(Field item, Publication publication, ServiceDraft service)
    {
        if (publication.Target is not { } target)
        {
            item.Refuse("has no `target`; add `target:` with the port in the container");
            return;
        }
        if (publication is { Published: null, Allow.Count: > 0 })
            item.Refuse($"has `{PortGuards.Key}`, but is not published; add `published:` with the port on the nodes");
        else if (publication.Published is { } published && published.Length != target.Length
            && target.Length > 1 && published != s_free)
            item.Refuse(
                $"publishes {published.Length} ports, but lists {target.Length} ports in the container; write two "
                + "ranges of the same length");
        else if (service.Spec.Ports.Count + target.Length > MaxPortsOfService)
            item.Refuse($"the service has more than {MaxPortsOfService} ports, which is the limit; publish fewer");
        else if ((long)target.Length * publication.Allow.Count > PortGuards.MaxEntries)
            item.Refuse($"has more than {PortGuards.MaxEntries} pairs of a port and a client; use subnets");
        else
            Expand(item, publication, target, service);
    }

    private static void Expand(Field item, Publication publication, PortRange target, ServiceDraft service)
    {
        item.Spend((long)target.Length * Budget.ItemBytes);
        if (publication.Published is null)
            item.Report.Warn(item.Node.At, item.Path,
                $"port {target.First} can be reached only by other services; to reach it from outside, also write the "
                + $"port on the nodes: \"PUBLISHED:{target.First}\"");
        // If the range of published ports is longer than that of the container, the cluster chooses free ports from the
        // range.
        var isOpen = publication.Published is { } wide && wide.Length > target.Length;
        var added = new List<PortSpec>();
        for (var i = 0; i < target.Length; i++)
        {
            var port = new PortSpec
            {
                Target = target.First + i,
                Published = publication.Published is { } published ? published.First + (isOpen ? 0 : i) : 0,
                PublishedLast = isOpen ? publication.Published!.Value.Last : 0,
                Protocol = publication.Protocol,
                Mode = publication.Mode,
                HostIp = publication.HostIp,
                Name = publication.Name,
                Allow = { publication.Allow },
            };
            if (service.Stack.PublishedPorts.TryJoinFamilies(port, service.Spec.Name))
                continue;
            service.Stack.PublishedPorts.Add(port, service.Spec.Name, item);
            service.Spec.Ports.Add(port);
            added.Add(port);
        }
        service.Stack.Afterwards(() => ApplyNetworks(item, publication.HostIp, added, service));
    }

    private static void ApplyNetworks(Field item, string written, List<PortSpec> ports, ServiceDraft service)
    {
        var names = service.Spec.Networks.Select(attachment => attachment.Network).ToList();
        var address = names.Select(service.Stack.PortAddresses.GetValueOrDefault).OfType<string>().FirstOrDefault("");
        foreach (var port in ports.Where(port => written.Length == 0 && port.Published > 0))
            port.HostIp = address;
        item.RefuseIf(
            ports.Exists(port => port is { HostIp: Ports.AllIpv6, Protocol: not Protocol.Tcp })
            && !service.Stack.Spec.Networks.Any(each => names.Contains(each.Name) && (each.Ipv6 || each.External)),
            "is published only over IPv6, where UDP and SCTP need a network with `enable_ipv6: true`; add that");
    }

    private static void ReadAllowed(Field field, Publication publication)
    {
        const string expected = "an address or a subnet, such as 10.0.0.0/8";
        var items = field.OneOrMany().ToList();
        field.RefuseIf(items.Count == 0, "allows nobody; list the clients, or publish the port at 127.0.0.1");
        foreach (var item in items)
            if (item.Text(expected) is { } text && AddressBlock.Parse(text) is not null)
                publication.Allow.Add(text);
            else
                item.Expected(expected);
    }

    private static PortRange? ReadRange(Field field, string? text)
    {
        var range = text is null ? null : ParseRange(text);
        if (range is null && text is not null)
            field.Expected("a port from 1 to 65535, or a range such as 8000-8010");
        return range;
    }

    private static PortRange? ParseRange(string text)
    {
        var dash = text.IndexOf('-', StringComparison.Ordinal);
        var first = ParsePort(dash < 0 ? text : text[..dash]);
        var last = dash < 0 ? first : ParsePort(text[(dash + 1)..]);
        return first == 0 || last < first ? null : new PortRange(first, last - first + 1);
    }

    private static int ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0;

    // Reads the name of a port. Clients can look the port up in DNS by _NAME._tcp.SERVICE.
    private static string ReadName(Field field)
    {
        var name = field.Text("a name such as http") ?? "";
        if (name.Trim('-', '_') != name || name.Length is 0 or > 63 || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            field.Expected("a name such as http: 1 to 63 letters, digits, - or _, with a letter or digit at both ends");
        return name;
    }

    public static string ReadHostIp(Field field, string? text)
    {
        if (text is null)
            return "";
        if (!IPAddress.TryParse(text, out var address) || (address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != text))
            field.Refuse($"got \"{text}\" as the address; expected an IPv4 address of the nodes, such as 127.0.0.1");
        else if (address.AddressFamily != AddressFamily.InterNetwork && !address.Equals(IPAddress.IPv6Any))
            field.Refuse($"got \"{text}\" as the address; ports are published on IPv4 addresses only");
        return IPAddress.IPv6Any.Equals(address) ? Ports.AllIpv6 : text;
    }

    private readonly record struct PortRange(int First, int Length)
    {
        public int Last => First + Length - 1;
    }

    private sealed class Publication
    {
        public PortRange? Target { get; set; }

        public PortRange? Published { get; set; }

        public Protocol Protocol { get; set; }

        public PortMode Mode { get; set; }

        public string HostIp { get; set; } = "";

        public string Name { get; set; } = "";

        public List<string> Allow { get; } = [];
    }
}
