using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads <c>links</c>. A service with a link gives another service an additional name, and is started after it. In
/// Docker, only the service with the link can use that name. Here, all services in their common networks can.
/// </summary>
internal static class LinkReader
{
    private const string Accepted = "SERVICE or SERVICE:ALIAS, such as db:database";

    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var item in field.Items($"a list of {Accepted}"))
        {
            var parts = (item.Text(Accepted) ?? "a").Split(':');
            if (parts.Length > 2 || !parts.All(p => Names.IsGood(p.Replace('.', '-'))))
                item.Expected(Accepted);
            else
                service.Stack.Links.Add(new Link(item, service.Spec, parts[0], parts[^1]));
        }
    }

    /// <summary>
    /// Applies the links. All services and their networks must have been read before, because a link may name a later
    /// service.
    /// </summary>
    public static void Apply(StackDraft stack)
    {
        foreach (var link in stack.Links)
            if (stack.Spec.Services.FirstOrDefault(s => s.Name == link.Service) is { } other)
                Connect(link, other, stack);
            else
                link.Field.Refuse(Missing(link.Service, stack));
    }

    public static string Missing(string service, StackDraft stack) => stack.Inactive.Contains(service)
        ? $"the service \"{service}\" is left out, because none of its profiles is active; activate one with "
            + "`--profile`"
        : $"there is no service \"{service}\" in this file; write one of "
            + string.Join(", ", stack.Spec.Services.Select(s => s.Name));

    private static void Connect(Link link, ServiceSpec other, StackDraft stack)
    {
        if (link.From.DependsOn.All(d => d.Service != other.Name))
            link.From.DependsOn.Add(new Dependency { Service = other.Name, Required = true, Restart = true });
        var common = other.Networks.Where(n => IsOn(link.From, n)).ToList();
        if (common.Count == 0)
            link.Field.Warn(
                $"only makes {other.Name} start first: the two services cannot reach each other, because they have no "
                + "network in common; to change that, add both to one network");
        else if (link.Alias != other.Name)
            Name(link, other, common, stack);
    }

    private static void Name(Link link, ServiceSpec other, List<NetworkAttachment> common, StackDraft stack)
    {
        var others = stack.Spec.Services.Where(s => s != other);
        if (others.FirstOrDefault(s => common.Exists(n => IsCalled(s, link.Alias, n))) is { } holder)
            link.Field.Refuse(
                $"the alias {link.Alias} already belongs to the service \"{holder.Name}\" in this network; choose "
                + $"another alias, or give {link.From.Name} and {other.Name} a network of their own");
        else
            foreach (var network in common.Where(n => !n.Aliases.Contains(link.Alias)))
                network.Aliases.Add(link.Alias);
    }

    private static bool IsOn(ServiceSpec service, NetworkAttachment network) =>
        service.Networks.Any(n => n.Network == network.Network);

    private static bool IsCalled(ServiceSpec service, string name, NetworkAttachment network) =>
        service.Networks.Where(n => n.Network == network.Network).SelectMany(n => n.Aliases.Append(service.Name))
            .Contains(name, StringComparer.OrdinalIgnoreCase);

    /// <summary>A link from the service <paramref name="From"/> to <paramref name="Service"/>. It gives the other
    /// service the additional name <paramref name="Alias"/>.</summary>
    internal sealed record Link(Field Field, ServiceSpec From, string Service, string Alias);
}
