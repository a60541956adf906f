using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Shows containers to one caller. It adds to the JSON of `orc inspect` what Docker's tools expect.</summary>
internal sealed class ContainerJson(MachineUseCases machine, SocketRights rights)
{
    /// <summary>Clients read the log only of drivers that they know.</summary>
    public const string UsualLogDriver = "json-file";

    private readonly IReadOnlyList<NetworkView> _networks = machine.Networks.List();
    private readonly Dictionary<string, ImageConfig?> _images = [];

    public JsonObject Summarize(LocalContainer container, TimeProvider clock) => new()
    {
        ["Id"] = container.Id, ["Names"] = Json.List("/" + container.Name), ["Image"] = container.Spec.Container.Image,
        ["ImageID"] = container.ImageDigest, ["Created"] = container.CreatedMs / 1000,
        ["Command"] = string.Join(' ',
            CommandOf(container).Select(word => word.Contains(' ', StringComparison.Ordinal) ? $"'{word}'" : word)),
        ["State"] = StatusText.State(container), ["Status"] = StatusText.Of(container, clock),
        ["Labels"] = DockerJson.Map(container.Spec.Container.Labels),
        ["Ports"] = Json.List(PortsOf(container), Show), ["Mounts"] = ShowMounts(container),
        ["HostConfig"] = Json.One("NetworkMode", BridgeNetworks.NameOf(container.Spec.Network)),
        ["NetworkSettings"] = Json.One("Networks", ShowNetworks(container)),
    };

    public JsonObject Measure(LocalContainer container)
    {
        var changed = machine.Containers.MeasureChanges(container.Id);
        var image = ImageOf(container) is null ? 0 : machine.Images.Inspect(container.ImageDigest).SizeBytes;
        return new() { ["SizeRw"] = changed, ["SizeRootFs"] = changed + image };
    }

    public JsonObject Inspect(LocalContainer container)
    {
        var shown = DockerJson.Of(container);
        shown["State"]!["Status"] = StatusText.State(container);
        if (container.State == LocalState.LocalRestarting)
            shown["State"]!["Running"] = true;
        if (container.Health != LocalHealth.None || container.HealthLog.Count > 0)
            shown["State"]!["Health"] = ShowHealth(container);
        shown["HostConfig"]!.With(ShowHost(container.Spec)).With(SentHostConfig.Show(container.Spec, rights))
            .With(Json.One("Links", ShowLinks(container)));
        shown["Config"]!.With(ShowConfig(container)).With(rights.IsRoot ? [] : HideValues(shown["Config"]!));
        // Docker leaves out the numbers that are not set.
        if (shown["Config"]!["Healthcheck"] is JsonObject check)
            check.Where(field => $"{field.Value}" == "0").ToList().ForEach(field => check.Remove(field.Key));
        var network = shown["NetworkSettings"]!.With(ShowEndpoint(container, container.Spec.Network));
        network["Networks"] = ShowNetworks(container);
        foreach (var port in PortsOf(container))
            network["Ports"]!.AsObject().TryAdd(ContainerWords.Target(port), null);
        return shown.With(new()
        {
            ["Name"] = "/" + container.Name, ["Driver"] = "overlayfs", ["Platform"] = "linux", ["ExecIDs"] = null,
            ["Args"] = Json.List(CommandOf(container).Skip(1)), ["Mounts"] = ShowMounts(container),
            ["HostsPath"] = PathOf("hosts"), ["HostnamePath"] = PathOf("hostname"),
            ["ResolvConfPath"] = PathOf("resolv.conf"), ["MountLabel"] = "", ["ProcessLabel"] = "",
        });

        string PathOf(string file) => Path.GetDirectoryName(container.LogPath) is { } bundle ? $"{bundle}/{file}" : "";
    }

    private static JsonArray? ShowLinks(LocalContainer container) =>
        container.Spec.Endpoints.GetValueOrDefault("bridge")?.Links is not { Count: > 0 } links ? null
        : Json.List(links.Select(link => $"/{link.Value}:/{container.Name}/{link.Key}"));

    // Compose files put variables into arguments too, so these are hidden together with the environment.
    private IEnumerable<string> CommandOf(LocalContainer container) =>
        container.Command.Take(rights.IsRoot ? int.MaxValue : 1);

    private static JsonObject HideValues(JsonNode config) => new()
    {
        ["Env"] = Json.List(config["Env"]!.AsArray().Select(variable => $"{variable}".Split('=')[0] + "=")),
        ["Cmd"] = null, ["Entrypoint"] = null, ["Healthcheck"] = null,
    };

    private JsonObject ShowConfig(LocalContainer container)
    {
        var spec = container.Spec.Container;
        var config = new JsonObject
        {
            ["Hostname"] = spec.Hostname.Length > 0 ? spec.Hostname : Text.ShortId(container.Id),
            ["StdinOnce"] = container.Spec.StdinOnce, ["AttachStdin"] = container.Spec.StdinOnce,
            ["AttachStdout"] = true, ["AttachStderr"] = true, ["Cmd"] = null, ["Entrypoint"] = null, ["Volumes"] = null,
            ["StopTimeout"] = spec.StopGracePeriodMs == 0 ? null : spec.StopGracePeriodMs / 1000,
        };
        if (ImageOf(container) is not { } image)
            return config;
        var settings = ContainerSettings.Of(container.Spec, image);
        if (container.Spec.UnsetVariables.Count > 0)
            settings = settings with { Env = [.. settings.Env ?? [], .. container.Spec.UnsetVariables] };
        // Docker lists the client's variables first, in the order sent, and then the image's variables.
        var places = container.Spec.VariableOrder.Index().ToDictionary(name => name.Item, name => name.Index);
        if (settings.Env is { } variables)
            settings = settings with
            {
                Env = [.. variables.OrderBy(variable =>
                    places.GetValueOrDefault(variable.Split('=')[0], places.Count))],
            };
        return config.With(JsonSerializer.SerializeToNode(settings, OciJson.Default.ExecutionParameters)!.AsObject());
    }

    private JsonObject ShowHealth(LocalContainer container) => new()
    {
        ["Status"] = container.Health == LocalHealth.None ? "unhealthy" : ContainerWords.Health(container.Health),
        ["FailingStreak"] = container.HealthFailures,
        ["Log"] = Json.List(container.HealthLog.Where(_ => rights.IsRoot), probe => new()
        {
            ["Start"] = DockerJson.Time(probe.StartedMs), ["End"] = DockerJson.Time(probe.FinishedMs),
            ["ExitCode"] = probe.ExitCode, ["Output"] = probe.Output,
        }),
    };

    private static JsonObject ShowHost(LocalSpec spec) => new()
    {
        ["NetworkMode"] = BridgeNetworks.NameOf(spec.Network), ["VolumesFrom"] = Json.List(spec.VolumesFrom),
        ["Binds"] = Json.List(spec.Container.Mounts.Where(m => m.Source.Length > 0)
            .Select(m => $"{m.Source}:{m.Target}{(m.ReadOnly ? ":ro" : "")}")),
        ["Tmpfs"] = Json.Map(spec.Container.Mounts.Where(m => m.Type == MountType.Tmpfs), m => m.Target, m =>
            string.Join(',', m.TmpfsOptions)),
        ["PidMode"] = spec.Container.PidMode, ["UTSMode"] = spec.Container.UtsMode,
        ["Runtime"] = spec.Container.Isolation.Runtime(),
        ["IpcMode"] = spec.Container.IpcMode.Length > 0 ? spec.Container.IpcMode : "private",
        ["CgroupnsMode"] = spec.Container.CgroupMode.Length > 0 ? spec.Container.CgroupMode : "private",
        ["CpuPeriod"] = 0, ["CpuQuota"] = 0, ["PublishAllPorts"] = false, ["OomKillDisable"] = false,
        ["MemorySwappiness"] = null, ["UsernsMode"] = "", ["CgroupParent"] = "",
        ["DnsSearch"] = Json.List(spec.Container.DnsSearch), ["DnsOptions"] = Json.List(spec.Container.DnsOptions),
        ["OomScoreAdj"] = spec.Container.OomScoreAdj,
        ["LogConfig"] = ShowLog(spec.Log ?? spec.Container.Log, "Type",
            "Config").With(Json.One("Type", UsualLogDriver)),
        ["DeviceCgroupRules"] = null, ["Isolation"] = "",
        ["Devices"] = Json.List(spec.Container.Devices, device => new()
        {
            ["PathOnHost"] = device.Source, ["PathInContainer"] = device.Target,
            ["CgroupPermissions"] = device.Permissions,
        }),
    };

    public static string EndpointIdOf(LocalContainer container, string network) =>
        SwarmNames.IdOf("endpoint", $"{container.Id}/{network}");

    public static JsonObject ShowLog(LogOptions? log, string driverField, string optionsField)
    {
        (string Name, long? Value)[] options = [("max-size", log?.MaxSizeBytes), ("max-file", log?.MaxFiles)];
        return new()
        {
            [driverField] = log is { Discards: true } ? "none" : log is { Driver.Length: > 0 } ? log.Driver : "local",
            [optionsField] = Json.Map(
                options.Where(o => o.Value > 0).Select(o => KeyValuePair.Create(o.Name, $"{o.Value}"))
                    .Concat(log?.DriverOptions ?? []),
                o => o.Key, o => o.Value),
        };
    }

    private static JsonArray ShowMounts(LocalContainer container) => Json.List(container.Mounts, mount => new()
    {
        ["Type"] = mount.Type.ToString().ToLowerInvariant(), ["Name"] = mount.Name, ["Source"] = mount.Source,
        ["Destination"] = mount.Target, ["RW"] = !mount.ReadOnly, ["Mode"] = mount.ReadOnly ? "ro" : "",
        ["Driver"] = mount.Type == MountType.Volume ? "local" : "",
        ["Propagation"] = mount.Type != MountType.Bind ? "" : container.Spec.Container.Mounts
            .FirstOrDefault(own => own.Target == mount.Target && own.Propagation.Length > 0)?.Propagation ?? "rprivate",
    });

    private JsonObject ShowNetworks(LocalContainer container) => Json.Map(
        container.Spec.MoreNetworks.Prepend(container.Spec.Network)
            .Where(key => !container.Spec.HasLeftNetworks && !key.StartsWith("container:", StringComparison.Ordinal)),
        BridgeNetworks.NameOf, key => ShowEndpoint(container, key));

    private JsonObject ShowEndpoint(LocalContainer container, string key)
    {
        key = key is "" or "default" ? "bridge" : key;
        var (network, endpoint) =
            (_networks.FirstOrDefault(n => n.Key == key), container.Spec.Endpoints.GetValueOrDefault(key));
        var address = network is null ? null : container.Addresses.GetValueOrDefault(key);
        var aliases = container.Spec.NetworkAliases.Concat(endpoint?.Aliases ?? []).ToList();
        return new()
        {
            ["NetworkID"] = network?.Id ?? "", ["IPAddress"] = address ?? "", ["GlobalIPv6Address"] = "",
            ["Gateway"] = address is null ? "" : network!.Gateway,
            ["IPPrefixLen"] = address is null ? 0 : IPNetwork.Parse(network!.Settings.Subnet).PrefixLength,
            ["MacAddress"] = address is null ? "" : $"{Addressing.ContainerMac(IPAddress.Parse(address))}",
            ["Aliases"] = aliases.Count > 0 ? Json.List(aliases) : null,
            ["DriverOpts"] = endpoint is { DriverOptions.Count: > 0 } ? DockerJson.Map(endpoint.DriverOptions) : null,
            ["EndpointID"] = address is null ? "" : EndpointIdOf(container, key),
            ["Links"] = key == "bridge" ? null : Json.List(endpoint?.Links.Select(link => $"{link.Value}:{link.Key}")),
            ["DNSNames"] = Json.List(aliases.Prepend(container.Name).Append(Text.ShortId(container.Id)).Distinct()),
            ["IPAMConfig"] = endpoint is { Address.Length: > 0 } ? Json.One("IPv4Address", endpoint.Address) : null,
        };
    }

    private IEnumerable<PortSpec> PortsOf(LocalContainer container) => !ContainerWords.HasProcess(container) ? []
        : container.Ports.Concat(container.Spec.ExposedPorts.Concat(ImageOf(container)?.ExposedPorts ?? [])
            .Select(PortRequest.TryParse).OfType<PortSpec>()
            .ExceptBy(container.Ports.Select(ContainerWords.Target), ContainerWords.Target));

    private static JsonObject Show(PortSpec port)
    {
        var shown = new JsonObject { ["PrivatePort"] = port.Target, ["Type"] = $"{port.Protocol}".ToLowerInvariant() };
        return port.Published == 0 ? shown
            : shown.With(new() { ["PublicPort"] = port.Published, ["IP"] = ContainerWords.HostIp(port) });
    }

    private ImageConfig? ImageOf(LocalContainer container) => _images.TryGetValue(container.ImageDigest, out var known)
        ? known : _images[container.ImageDigest] = machine.Containers.FindImage(container.ImageDigest);
}
