using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Keeps HostConfig as it was sent, because tools compare it with the inspection, and recreate containers
/// from that.</summary>
internal static class SentHostConfig
{
    // The spec merges these with other fields, so their empty values count, too.
    private static readonly string[] s_merged =
        ["Binds", "Mounts", "Tmpfs", "PortBindings", "PublishAllPorts", "CpuPeriod", "CpuQuota", "Isolation"];

    // Limits, the restart policy and networks can change later, so the inspection takes them from the spec.
    private static readonly string[] s_fixed =
    [
        "Annotations", "CapAdd", "CapDrop", "CgroupParent", "CgroupnsMode", "DeviceCgroupRules", "Devices", "Dns",
        "DnsOptions", "DnsSearch", "ExtraHosts", "GroupAdd", "IpcMode", "LogConfig", "PidMode", "Runtime",
        "SecurityOpt", "StorageOpt", "Sysctls", "UTSMode", "Ulimits", "UsernsMode", "VolumeDriver", "VolumesFrom",
        "BlkioWeightDevice", "BlkioDeviceReadBps", "BlkioDeviceWriteBps", "BlkioDeviceReadIOps", "BlkioDeviceWriteIOps",
        "OomKillDisable", "KernelMemory", "KernelMemoryTCP", "CpuRealtimePeriod", "CpuRealtimeRuntime", "CpuCount",
        "CpuPercent", "Cgroup", "ContainerIDFile", "DeviceRequests",
    ];

    // The options of a network file system or of a log driver can contain a password.
    private static readonly string[] s_onlyForRoot = ["Mounts", "LogConfig", "Annotations"];

    public static string Keep(RequestJson host) => Json.Map(
        s_merged.Where(name => host.Copy(name) is not null).Concat(s_fixed.Where(host.HasValue))
            .Concat(SwappinessOf(host) >= 0 ? ["MemorySwappiness"] : []),
        name => name, host.Copy).ToJsonString();

    /// <summary>Returns -1 if none is set. Unlike in other fields, 0 is a setting.</summary>
    public static long SwappinessOf(RequestJson host) =>
        host.Peek()["MemorySwappiness"] is { Exists: true } sent ? sent.Number : -1;

    public static JsonObject Show(LocalSpec spec, SocketRights rights)
    {
        if (spec.DockerHostConfig.Length == 0)
            return [];
        var sent = new JsonObject { ["Binds"] = null, ["Tmpfs"] = null, ["PortBindings"] = new JsonObject() }
            .With(JsonNode.Parse(spec.DockerHostConfig)!.AsObject());
        if (RequestJson.Of(sent)["LogConfig"] is { Exists: true } log)
            sent["LogConfig"] = new JsonObject
            {
                ["Type"] = log["Type"].Text is { Length: > 0 } driver ? driver : ContainerJson.UsualLogDriver,
                ["Config"] = log.Copy("Config") ?? new JsonObject(),
            };
        foreach (var name in s_onlyForRoot.Where(_ => !rights.IsRoot))
            sent.Remove(name);
        var quota = LimitRequest.Read(RequestJson.Of(sent));
        // A later update of the limit has replaced the quota.
        return sent.With(quota.NanoCpus > 0 && quota.NanoCpus == spec.Limits?.NanoCpus ? Json.One("NanoCpus", 0)
            : new() { ["CpuPeriod"] = 0, ["CpuQuota"] = 0 });
    }
}
