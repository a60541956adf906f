using System.Net;
using System.Net.Sockets;
using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Networks;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the networks of a service and their options.</summary>
internal static class NetworkAttachmentReader
{
    private static readonly Keys<Draft> s_keys = new("a service's network", UnsupportedKeys.ServiceNetwork)
    {
        { "aliases", (f, d) => d.Attachment.Aliases.AddRange(f.Items("a list of names").Select(ReadAlias).Distinct()) },
        { "priority", (f, d) => d.Priority = f.Integer(int.MinValue) ?? 0 },
        { "gw_priority", (f, d) => d.Attachment.GatewayPriority = f.Integer(int.MinValue) ?? 0 },
        { "interface_name", (f, d) => d.Attachment.InterfaceName = ReadInterface(f) },
        { "use_service_name_alias", (f, d) => d.Attachment.HidesName = f.Flag() == false },
        { "ipv4_address", (f, d) => d.Attachment.Address = ReadAddress(f) },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        var drafts = new List<Draft>();
        foreach (var item in field.IsList ? field.Items() : field.Entries("a list of networks, or a mapping of networks to their settings"))
        {
            var draft = new Draft(new NetworkAttachment { Network = field.IsList ? item.Text("the name of a network") ?? NetworkReader.Default : item.Key });
            if (!field.IsList)
                s_keys.Read(item, draft);
            if (drafts.Any(d => d.Attachment.Network == draft.Attachment.Network))
                item.RefuseKey($"names \"{draft.Attachment.Network}\" twice; keep one");
            drafts.Add(draft);
            service.Stack.Afterwards(() =>
            {
                if (!service.Stack.HasNetwork(draft.Attachment.Network))
                    item.RefuseKey($"there is no network \"{draft.Attachment.Network}\"; add it under `networks:` "
                        + "at the top level of the file");
                else if (service.Stack.MachineNetworks.Find(n => n.Name == draft.Attachment.Network) is { } network)
                    ModeReader.Join(item, service, network);
            });
        }
        // The network with the highest priority comes first, because it becomes eth0.
        service.Spec.Networks.AddRange(drafts.OrderByDescending(d => d.Priority).Select(d => d.Attachment));
    }

    private static string ReadAlias(Field field)
    {
        var alias = field.Text("a name") ?? "a";
        if (!Names.IsGood(alias.Replace('.', '-')))
            field.Expected("a name of letters, digits, -, _ and .");
        return alias;
    }

    private static string ReadInterface(Field field)
    {
        var name = field.Text("the name of an interface") ?? "eth0";
        if (!NetworkCheck.IsInterface(name))
            field.Expected(NetworkCheck.InterfaceAccepted);
        return name;
    }

    private static string ReadAddress(Field field)
    {
        var text = field.Text("an IPv4 address") ?? "10.0.0.2";
        if (!IPAddress.TryParse(text, out var address) || address.AddressFamily != AddressFamily.InterNetwork || address.ToString() != text)
            field.Expected("an IPv4 address of the network's subnet, such as 172.28.0.10");
        else
            field.Warn(
                "is the address of the whole service, at which others reach it; each replica also has an address of "
                + "its own");
        return text;
    }

    private sealed record Draft(NetworkAttachment Attachment)
    {
        public int Priority { get; set; }
    }
}
