using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads the keys that let a container use another namespace (<c>network_mode</c>, <c>pid</c>, <c>ipc</c>), and
/// the pull policy.
/// </summary>
internal static class ModeReader
{
    /// <summary>Reads a namespace mode. The result is "host", or an empty text for a private namespace, which is the
    /// default. <paramref name="own"/> lists the words for a private namespace.</summary>
    public static string Read(Field field, params ReadOnlySpan<string> own)
    {
        if (field.Text("host") is not { } mode || own.Contains(mode))
            return "";
        if (mode == "host")
            return mode;
        field.Expected(string.Join(" or ", [.. own, "host"]));
        return "";
    }

    /// <summary>Reads the mode of a namespace that can also be that of another service.</summary>
    public static string ReadJoinable(Field field, ServiceDraft service, params ReadOnlySpan<string> own)
    {
        if (field.Text("host or service:NAME") is not { } mode)
            return "";
        if (!SidecarReader.IsLink(mode))
            return Read(field, own);
        SidecarReader.Add(field, service, mode);
        return mode;
    }

    public static void ReadIpc(Field field, ServiceDraft service)
    {
        service.Container.IpcMode = ReadJoinable(field, service, "private", "shareable");
        if (service.Container.IpcMode == "host")
            service.Afterwards(() => RefuseNodeSysctl(field, service, name => !IsOfNetwork(name)));
    }

    public static void ReadUts(Field field, ServiceDraft service)
    {
        service.Container.UtsMode = Read(field);
        if (service.Container.UtsMode == "host")
            service.Afterwards(() => field.RefuseIf(service.Container is { Hostname.Length: > 0 } or { Domainname.Length: > 0 },
                "with `uts: host`, containers have the hostname of their node, so `hostname` and `domainname` cannot "
                + "be set; leave them or `uts` out"));
    }

    public static void ReadNetwork(Field field, ServiceDraft service)
    {
        var mode = field.Text("host, none or service:NAME");
        if (mode is not null && (mode is "host" or "none" || SidecarReader.IsLink(mode)))
        {
            if (SidecarReader.IsLink(mode))
                SidecarReader.Add(field, service, mode);
            service.Spec.NetworkMode = mode;
            service.Afterwards(() => CheckNetwork(field, service, mode));
        }
        else if (mode is "bridge" or "default")
            field.Remark(
                $"\"{mode}\" has no effect, because the service is on the stack's default network anyway; leave "
                + "`network_mode` out");
        else if (mode is not null)
            field.Expected("host, none or service:NAME; to join networks of the stack, use `networks`");
    }

    /// <summary>
    /// Handles a service that joins <paramref name="network"/>, which is host, none or bridge. Docker has these
    /// networks on each machine, and joining one has the same effect as <c>network_mode</c>.
    /// </summary>
    public static void Join(Field field, ServiceDraft service, NetworkSpec network)
    {
        var attachment = service.Spec.Networks.First(n => n.Network == network.Name);
        if (network.Id == "bridge")
        {
            field.Warn(
                "the network bridge does not exist here, so the service joins the stack's default network instead");
            (attachment.Network, attachment.NetworkId) = (NetworkReader.Default, "");
            return;
        }
        service.Spec.Networks.Remove(attachment);
        service.Spec.NetworkMode = network.Id;
        CheckNetwork(field, service, network.Id);
    }

    public static void ReadPullPolicy(Field field, ServiceDraft service)
    {
        const string accepted = "always, missing, never, build, daily, weekly or every_ and a duration";
        var policy = field.Text(accepted) ?? "";
        if (policy.StartsWith("every_", StringComparison.Ordinal)
            && !Duration.TryParse(policy["every_".Length..], out _))
            field.Expected($"every_ and {Duration.Accepted}");
        else if (policy is not (
            "" or "always" or "missing" or "if_not_present" or "never" or "build" or "daily" or "weekly")
            && !policy.StartsWith("every_", StringComparison.Ordinal))
            field.Expected(accepted);
        service.PullPolicy = policy;
        service.Container.PullPolicy = policy == "never" ? policy : "";
        service.Afterwards(() =>
        {
            if (policy == "always")
                service.Stack.FromRegistry.Add(service.Spec.Name);
            if (service.Stack.Builds.All(b => b.Service != service.Spec.Name))
                CheckWithoutBuild(field, policy);
        });
    }

    private static void CheckWithoutBuild(Field field, string policy) => field.WarnIf(
        policy is "build" or "daily" or "weekly" || policy.StartsWith("every_", StringComparison.Ordinal),
        $"the pull policy {policy} has no effect: the image is resolved to a digest whenever the file is applied, "
        + "and pulled where it is missing");

    public static void ReadRuntime(Field field, ServiceDraft service)
    {
        var runtime = field.Text("runc, runsc or nvidia");
        if (runtime == "nvidia")
            GpuReader.ReadRuntime(field, service);
        else if (IsolationLevels.OfRuntime(runtime) is not Isolation.None and var level)
            IsolationReader.SetLevel(field, service, level);
        else if (runtime == "runc")
            field.Warn("has no effect: the node decides which runtime it uses (`orcd agent --runtime`)");
        else
            field.RefuseKey(
                "the key \"runtime\" is not supported, because the node decides which runtime it uses (`orcd agent "
                + "--runtime`); leave it out");
    }

    private static void CheckNetwork(Field field, ServiceDraft service, string mode)
    {
        if (service.Spec.Networks.Count > 0)
            field.RefuseKey($"`network_mode: {mode}` and `networks` cannot be used together; keep one of them");
        if (service.Spec.Ports.Count > 0)
            DropPorts(field, service, mode);
        if (mode == "host")
            RefuseNodeSysctl(field, service, IsOfNetwork);
        field.RefuseIf(
            mode == "host" && service.Container.Hostname.Replace(" ", "") is not ("" or "{{.Node.Hostname}}"),
            "with `network_mode: host`, a container has the name of its node; leave `hostname` out");
        if (mode == "none" && service.Container.ExtraHosts.FirstOrDefault(h => h.EndsWith(":host-gateway", StringComparison.Ordinal)) is { } host)
            field.RefuseKey(
                $"with `network_mode: none`, a container cannot reach its node, so \"{host}\" in `extra_hosts` has no "
                + "address; leave one of them out");
    }

    // On the node's network, a port is open under its own number on all addresses, which is what some files ask for.
    private static void DropPorts(Field field, ServiceDraft service, string mode)
    {
        var reason = mode == "host" ? "the container's own ports are open on all addresses of the node"
            : mode == "none" ? "the container has no network" : "publish them at the service that it names";
        var isKept = service.Spec.Ports.All(port => port.Published == 0
            || (mode == "host" && port.Published == port.Target
                && Ports.AddressOf(port).Length + port.Allow.Count == 0));
        if (isKept)
            field.Warn($"`ports` has no effect with network mode {mode}: {reason}");
        else
            field.RefuseKey($"`ports` cannot work with network mode {mode}: {reason}; leave one of them out");
        service.Stack.PublishedPorts.Remove(service.Spec.Name);
        service.Spec.Ports.Clear();
    }

    private static void RefuseNodeSysctl(Field field, ServiceDraft service, Func<string, bool> isShared)
    {
        if (service.Container.Sysctls.Keys.FirstOrDefault(isShared) is { } sysctl)
            field.RefuseKey(
                $"with `{field.Key}: host`, the sysctl {sysctl} would change the whole node; leave one of them out");
    }

    private static bool IsOfNetwork(string sysctl) => sysctl.StartsWith("net.", StringComparison.Ordinal);
}
