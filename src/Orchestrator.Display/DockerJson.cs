using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Model;

namespace Orchestrator.Display;

/// <summary>Writes the containers, volumes and images of a machine in the format of `docker inspect`, so that existing
/// scripts work. Fields of Docker that Orchestrator does not know are left out.</summary>
public static class DockerJson
{
    private const long DefaultShmSize = 64L << 20;

    public static JsonObject Of(LocalContainer container) => new()
    {
        ["Id"] = container.Id,
        ["Created"] = Time(container.CreatedMs),
        ["Path"] = container.Command.FirstOrDefault() ?? "",
        ["Args"] = List(container.Command.Skip(1)),
        ["State"] = State(container),
        ["Image"] = container.ImageDigest,
        ["LogPath"] = container.LogPath,
        ["Name"] = container.Name,
        ["RestartCount"] = container.Restarts,
        ["HostConfig"] = HostConfig(container.Spec),
        ["Mounts"] = new JsonArray([.. container.Mounts.Select(Mount)]),
        ["Config"] = Config(container.Spec.Container),
        ["NetworkSettings"] = Network(container),
    };

    public static JsonObject Of(LocalVolume volume) => new()
    {
        ["Name"] = volume.Name,
        ["Driver"] = "local",
        ["Mountpoint"] = volume.Path,
        ["CreatedAt"] = Time(volume.CreatedMs),
        ["Labels"] = Map(volume.Labels),
        ["Options"] = Map(volume.Options),
        ["Scope"] = "local",
        ["UsedBy"] = List(volume.UsedBy),
    };

    public static JsonObject Of(LocalImage image)
    {
        var config = JsonNode.Parse(image.Config.Span)?.AsObject();
        return new JsonObject
        {
            ["Id"] = image.Digest,
            ["RepoTags"] = List(image.References),
            ["Created"] = Time(image.CreatedMs),
            ["Author"] = config?["author"]?.DeepClone() ?? "",
            ["Comment"] = (config?["history"]?.AsArray())?.LastOrDefault()?["comment"]?.DeepClone() ?? "",
            ["Architecture"] = image.Architecture,
            ["Os"] = image.Os,
            ["Size"] = image.SizeBytes,
            ["Config"] = config?["config"]?.DeepClone() ?? new JsonObject(),
            ["RootFS"] = config?["rootfs"]?.DeepClone(),
        };
    }

    private static JsonObject State(LocalContainer container)
    {
        var state = new JsonObject
        {
            ["Status"] = ContainerWords.State(container.State),
            ["Running"] = ContainerWords.HasProcess(container),
            ["Paused"] = container.State == LocalState.LocalPaused,
            ["Restarting"] = container.State == LocalState.LocalRestarting,
            ["OOMKilled"] = container.OomKilled,
            ["Dead"] = false,
            ["Pid"] = container.Pid,
            ["ExitCode"] = container.ExitCode,
            ["Error"] = container.Error,
            ["StartedAt"] = Time(container.StartedMs),
            ["FinishedAt"] = Time(container.FinishedMs),
        };
        if (container.Health != LocalHealth.None)
            state["Health"] = new JsonObject
            {
                ["Status"] = ContainerWords.Health(container.Health),
                ["Output"] = container.HealthOutput,
            };
        return state;
    }

    private static JsonObject HostConfig(LocalSpec spec)
    {
        var (container, limits) = (spec.Container, spec.Limits ?? new Resources());
        return new JsonObject
        {
            ["Memory"] = limits.MemoryBytes,
            ["MemorySwap"] = limits.MemorySwapBytes,
            ["MemoryReservation"] = limits.MemoryReservationBytes,
            ["NanoCpus"] = limits.NanoCpus,
            ["CpuShares"] = limits.CpuShares,
            ["CpusetCpus"] = limits.CpusetCpus,
            ["CpusetMems"] = limits.CpusetMems,
            ["PidsLimit"] = limits.Pids,
            ["BlkioWeight"] = limits.BlkioWeight,
            ["NetworkMode"] = spec.Network.Length == 0 ? "bridge" : spec.Network,
            ["RestartPolicy"] = new JsonObject
            {
                ["Name"] = Policy(spec.Restart),
                ["MaximumRetryCount"] = spec.Restart?.Attempts ?? 0,
            },
            ["AutoRemove"] = spec.AutoRemove,
            ["Privileged"] = container.Privileged,
            ["ReadonlyRootfs"] = container.ReadOnly,
            ["Init"] = container.Init,
            ["CapAdd"] = List(container.CapAdd),
            ["CapDrop"] = List(container.CapDrop),
            ["SecurityOpt"] = List(container.SecurityOptions),
            ["Dns"] = List(container.Dns),
            ["ExtraHosts"] = List(container.ExtraHosts),
            ["GroupAdd"] = List(container.GroupAdd),
            ["ShmSize"] = container.ShmSizeBytes == 0 ? DefaultShmSize : container.ShmSizeBytes,
            ["Sysctls"] = Map(container.Sysctls),
            ["Ulimits"] = new JsonArray([.. container.Ulimits.Select(Limit)]),
            ["PortBindings"] = Ports(spec.Ports),
        };
    }

    private static JsonObject Config(ContainerSpec spec)
    {
        var config = new JsonObject
        {
            ["Hostname"] = spec.Hostname,
            ["Domainname"] = spec.Domainname,
            ["User"] = spec.User,
            ["Tty"] = spec.Tty,
            ["OpenStdin"] = spec.StdinOpen,
            ["Env"] = List(spec.Environment.Select(e => $"{e.Key}={e.Value}")),
            ["Cmd"] = List(spec.Command),
            ["Entrypoint"] = List(spec.Entrypoint),
            ["Image"] = spec.Image,
            ["WorkingDir"] = spec.WorkingDir,
            ["Labels"] = Map(spec.Labels),
            ["StopSignal"] = spec.StopSignal,
        };
        if (spec.Healthcheck is { } check)
            config["Healthcheck"] = Of(check);
        return config;
    }

    public static JsonObject Of(Healthcheck check) => new()
    {
        ["Test"] = List(check.Test),
        ["Interval"] = check.IntervalMs * 1_000_000,
        ["Timeout"] = check.TimeoutMs * 1_000_000,
        ["Retries"] = check.Retries,
        ["StartPeriod"] = check.StartPeriodMs * 1_000_000,
        ["StartInterval"] = check.StartIntervalMs * 1_000_000,
    };

    private static JsonObject Network(LocalContainer container)
    {
        var network = container.Spec.Network.Length == 0 ? "bridge" : container.Spec.Network;
        var addresses = container.Addresses.Count > 0
            ? container.Addresses.AsEnumerable() : [KeyValuePair.Create(network, container.Address)];
        return new JsonObject
        {
            ["IPAddress"] = container.Address,
            ["Ports"] = Ports(ContainerWords.HasProcess(container) ? container.Ports : []),
            ["Networks"] = new JsonObject(addresses.Select(a => KeyValuePair.Create(
                a.Key,
                (JsonNode?)new JsonObject
                {
                    ["IPAddress"] = a.Value,
                    ["Aliases"] = List(container.Spec.NetworkAliases),
                }))),
        };
    }

    private static JsonObject Ports(IEnumerable<PortSpec> ports)
    {
        var shown = new JsonObject();
        foreach (var group in ports.GroupBy(ContainerWords.Target))
            shown[group.Key] = new JsonArray([.. group.Select(Binding)]);
        return shown;
    }

    private static JsonObject Binding(PortSpec port) => new()
    {
        ["HostIp"] = ContainerWords.HostIp(port),
        ["HostPort"] = port.Published.ToString(CultureInfo.InvariantCulture),
    };

    public static JsonObject Limit(Ulimit limit) => new()
    {
        ["Name"] = limit.Name,
        ["Soft"] = limit.Soft,
        ["Hard"] = limit.Hard,
    };

    private static JsonObject Mount(LocalMount mount) => new()
    {
        ["Type"] = mount.Type.ToString().ToLowerInvariant(),
        ["Name"] = mount.Name,
        ["Source"] = mount.Source,
        ["Destination"] = mount.Target,
        ["RW"] = !mount.ReadOnly,
    };

    private static string Policy(LocalRestart? restart) => restart?.Policy switch
    {
        LocalRestartPolicy.Always => "always",
        LocalRestartPolicy.UnlessStopped => "unless-stopped",
        LocalRestartPolicy.OnFailed => "on-failure",
        _ => "no",
    };

    public static string Time(long milliseconds) => milliseconds == 0 ? "0001-01-01T00:00:00Z"
        : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static JsonArray List(IEnumerable<string> items) => new([.. items.Select(i => (JsonNode)i)]);

    public static JsonObject Map(IEnumerable<KeyValuePair<string, string>> items) =>
        new([.. items.Select(i => KeyValuePair.Create(i.Key, (JsonNode?)i.Value))]);
}
