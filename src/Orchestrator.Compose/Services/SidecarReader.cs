using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads the keys by which a service joins another one: <c>network_mode</c>, <c>pid</c> and <c>ipc</c> with a service,
/// and <c>volumes_from</c>.
/// </summary>
internal static class SidecarReader
{
    private const string Container = "container:";
    private const int ChainMost = 16;

    /// <summary>Returns whether a mode names another service or container.</summary>
    public static bool IsLink(string mode) =>
        SidecarLinks.OwnerIn(mode) is not null || mode.StartsWith(Container, StringComparison.Ordinal);

    public static void Add(Field field, ServiceDraft service, string mode) =>
        service.Stack.Sidecars.Add(new(field, field.Key, service.Spec, mode));

    public static void ReadVolumesFrom(Field field, ServiceDraft service)
    {
        const string accepted = "SERVICE, SERVICE:ro or SERVICE:rw";
        foreach (var item in field.Items($"a list of {accepted}"))
        {
            var text = item.Text(accepted) ?? "a";
            var parts = (IsLink(text) ? text : SidecarLinks.Prefix + text).Split(':');
            if (parts is [_, _] or [_, _, "ro" or "rw"])
                service.Stack.Sidecars.Add(
                    new(item, field.Key, service.Spec, $"{parts[0]}:{parts[1]}", parts is [_, _, "ro"]));
            else
                item.Expected(accepted);
        }
    }

    /// <summary>Applies the links. All services must have been read, because a link may name a later one.</summary>
    public static void Apply(StackDraft stack)
    {
        var links = (from link in stack.Sidecars
                     let owner = FindOwner(link, stack)
                     where owner is not null && Fits(link, owner)
                     select (Link: link, Owner: owner)).ToList();
        foreach (var (link, owner) in links)
            Join(link, owner);
        // An owner can itself be a sidecar, so each round passes mounts and constraints one link further.
        foreach (var (link, owner) in links.Take(ChainMost).SelectMany(_ => links))
            Inherit(link, owner);
    }

    private static ServiceSpec? FindOwner(Link link, StackDraft stack)
    {
        var name = SidecarLinks.OwnerIn(link.Mode)
            ?? stack.ContainerNames.GetValueOrDefault(link.Mode[Container.Length..]);
        var others = stack.Spec.Services.Where(s => s != link.From).ToList();
        var owner = others.Find(s => s.Name == name);
        link.Field.RefuseIf(owner is null, name is not null && stack.Inactive.Contains(name)
            ? LinkReader.Missing(name, stack)
            : $"got \"{link.Mode}\", but no other service of this file has this name; "
                + (others.Count == 0 ? "put both services into one stack"
                    : $"write service: and one of {string.Join(", ", others.Select(s => s.Name))}"));
        return owner;
    }

    private static bool Fits(Link link, ServiceSpec owner)
    {
        var fits = owner.Mode == ServiceMode.Global || (owner is { Replicas: <= 1, Autoscale: null }
            && link.From.Mode != ServiceMode.Global);
        link.Field.RefuseIf(!fits, link.From.Mode == ServiceMode.Global
            ? $"a global service can join only a global one; add `deploy.mode: global` to {owner.Name}"
            : $"{owner.Name} has several replicas, and a sidecar joins only one; give it one, or make it global");
        return fits;
    }

    private static void Join(Link link, ServiceSpec owner)
    {
        var (spec, mode) = (link.From, SidecarLinks.Prefix + owner.Name);
        if (link.Key == "network_mode")
            spec.NetworkMode = mode;
        else if (link.Key == "pid")
            spec.Container.PidMode = mode;
        else if (link.Key == "ipc")
            JoinIpc(link, owner);
        else
            spec.Container.VolumesFrom.Add(owner.Name + (link.IsReadOnly ? ":ro" : ""));
        if (!spec.Affinity.Contains(owner.Name))
            spec.Affinity.Add(owner.Name);
        if (spec.DependsOn.All(d => d.Service != owner.Name))
            spec.DependsOn.Add(new Dependency { Service = owner.Name, Required = true });
    }

    private static void JoinIpc(Link link, ServiceSpec owner)
    {
        if (owner.Container.IpcMode.Length == 0)
            owner.Container.IpcMode = SidecarLinks.Shareable;
        link.Field.RefuseIf(
            owner.Container.IpcMode != SidecarLinks.Shareable,
            $"{owner.Name} has no ipc of its own; write `ipc: {owner.Container.IpcMode}` here, too");
        link.From.Container.IpcMode = SidecarLinks.Prefix + owner.Name;
    }

    // The owner is placed first, so it must avoid the nodes on which its sidecar may not run.
    private static void Inherit(Link link, ServiceSpec owner)
    {
        if (owner.Mode != ServiceMode.Global)
            owner.Constraints.Add(link.From.Constraints.Except(owner.Constraints).ToList());
        if (link.Key != "volumes_from")
            return;
        var mounts = link.From.Container.Mounts;
        foreach (var mount in owner.Container.Mounts.Where(m => m.Source.Length > 0).Select(m => m.Clone()).ToList())
        {
            mount.ReadOnly |= link.IsReadOnly;
            if (mounts.Any(own => own.Target == mount.Target))
                continue;
            link.Field.Spend(Budget.ItemBytes + mount.CalculateSize());
            mounts.Add(mount);
        }
    }

    /// <param name="Mode">"service:NAME" or "container:NAME".</param>
    internal sealed record Link(Field Field, string Key, ServiceSpec From, string Mode, bool IsReadOnly = false);
}
