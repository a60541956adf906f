using System.Text.RegularExpressions;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Refuses an address under <c>ipam</c> that the cluster does not keep, if a service relies on it. An example
/// is a gateway in a list of trusted proxies.</summary>
internal static partial class UnkeptAddresses
{
    public static void Check(Field network, StackDraft stack)
    {
        foreach (var config in network.Find("ipam")?.Find("config") is { IsList: true } list ? list.Items() : [])
        {
            if (config.Find("gateway") is { Node: YamlScalar gateway } field)
                Refuse(field, gateway.Value, stack, "each node has a gateway of its own; name the subnet there, or "
                    + "`host-gateway` under `extra_hosts`");
            if (config.Find("subnet") is { Node: YamlScalar text } subnet && FindWider(text.Value) is { } wider)
                Refuse(subnet, text.Value, stack, $"the network becomes {wider}; write that in both places");
        }
    }

    private static string? FindWider(string text) =>
        text.Split('/') is [_, var size] && int.TryParse(size, out var bits) && bits > Subnet.Narrowest
            ? Subnet.FindNearest(text)?.ToString() : null;

    private static void Refuse(Field field, string address, StackDraft stack, string reason) => stack.AtLast(() =>
    {
        if (stack.Spec.Services.FirstOrDefault(service => Mentions(service.Container, address)) is { } user)
            field.RefuseKey($"the service {user.Name} names this address, but {reason}");
    });

    private static bool Mentions(ContainerSpec container, string address)
    {
        string[] texts =
        [
            .. container.Environment.Values, .. container.Command, .. container.Entrypoint, .. container.ExtraHosts,
            .. container.Dns,
        ];
        return texts.Where(text => text.Contains(address, StringComparison.Ordinal))
            .SelectMany(text => Address().Matches(text))
            .Any(match => match.Value == address || match.Value == $"{address}/32");
    }

    [GeneratedRegex(@"(?<![0-9.])[0-9]{1,3}(\.[0-9]{1,3}){3}(/[0-9]{1,2})?")]
    private static partial Regex Address();
}
