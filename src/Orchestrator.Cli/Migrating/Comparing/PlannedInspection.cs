using System.Text.Json.Nodes;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>Writes the Config and the HostConfig that Docker would show for a replica of a service.</summary>
internal static class PlannedInspection
{
    /// <param name="image">The Config of the image, which has the values that the service does not set.</param>
    public static RequestJson Of(ServiceSpec service, RequestJson image) => RequestJson.Of(new JsonObject
    {
        ["Config"] = WriteConfig(service.Container, image),
        ["HostConfig"] = WriteHost(service, service.Container).With(WriteLimits(service)),
    });

    private static JsonObject WriteConfig(ContainerSpec spec, RequestJson image)
    {
        string Inherit(string own, string field) => own.Length > 0 ? own : image[field].Text;
        var hasEntrypoint = spec.EntrypointSet || spec.Entrypoint.Count > 0;
        var hasCommand = hasEntrypoint || spec.CommandSet || spec.Command.Count > 0;
        return new JsonObject
        {
            ["Entrypoint"] = hasEntrypoint ? Json.List(spec.Entrypoint) : image.Copy("Entrypoint"),
            ["Cmd"] = hasCommand ? Json.List(spec.Command) : image.Copy("Cmd"),
            ["Env"] = Json.List(image["Env"].Texts.Concat(spec.Environment.Select(each => $"{each.Key}={each.Value}"))),
            ["Labels"] = DockerJson.Map(image["Labels"].Map).With(DockerJson.Map(spec.Labels)),
            ["User"] = Inherit(spec.User, "User"), ["WorkingDir"] = Inherit(spec.WorkingDir, "WorkingDir"),
            ["Hostname"] = spec.Hostname, ["Domainname"] = spec.Domainname,
            ["Tty"] = spec.Tty, ["OpenStdin"] = spec.StdinOpen,
            ["StopSignal"] = Inherit(spec.StopSignal, "StopSignal"),
            ["StopTimeout"] = spec.StopGracePeriodMs == 0 ? null : spec.StopGracePeriodMs / 1000,
            ["Healthcheck"] = spec.Probes is null ? WriteCheck(spec.Healthcheck ?? new Healthcheck(), image) : null,
        };
    }

    private static JsonObject WriteCheck(Healthcheck check, RequestJson image)
    {
        var own = RequestJson.Of(DockerJson.Of(check));
        return Json.Map(own.Names, name => name, name => (own.HasValue(name) ? own : image["Healthcheck"]).Copy(name));
    }

    private static JsonObject WriteHost(ServiceSpec service, ContainerSpec spec) => new JsonObject
    {
        ["NetworkMode"] = service.NetworkMode, ["PidMode"] = spec.PidMode, ["UTSMode"] = spec.UtsMode,
        ["IpcMode"] = spec.IpcMode, ["CgroupnsMode"] = spec.CgroupMode,
        ["Privileged"] = spec.Privileged, ["ReadonlyRootfs"] = spec.ReadOnly, ["Init"] = spec.Init,
        ["CapAdd"] = Json.List(spec.CapAdd), ["CapDrop"] = Json.List(spec.CapDrop),
        ["SecurityOpt"] = Json.List(spec.SecurityOptions), ["GroupAdd"] = Json.List(spec.GroupAdd),
        ["Dns"] = Json.List(spec.Dns), ["DnsSearch"] = Json.List(spec.DnsSearch),
        ["DnsOptions"] = Json.List(spec.DnsOptions), ["ExtraHosts"] = Json.List(spec.ExtraHosts),
        ["Sysctls"] = DockerJson.Map(spec.Sysctls), ["Annotations"] = DockerJson.Map(spec.Annotations),
        ["Ulimits"] = Json.List(spec.Ulimits, DockerJson.Limit), ["Devices"] = Json.List(spec.Devices, WriteDevice),
        ["DeviceCgroupRules"] = Json.List(spec.DeviceRules), ["DeviceRequests"] = WriteGpus(service),
        ["ShmSize"] = spec.ShmSizeBytes, ["OomScoreAdj"] = spec.OomScoreAdj,
        ["Runtime"] = spec.Isolation == Isolation.Sandbox ? "runsc" : "",
        ["RestartPolicy"] = WriteRestart(service.Restart ?? new RestartPolicy()),
        ["LogConfig"] = Json.One("Config", new JsonObject
        {
            ["max-size"] = $"{spec.Log?.MaxSizeBytes}", ["max-file"] = $"{spec.Log?.MaxFiles}",
        }.With(DockerJson.Map(spec.Log?.DriverOptions ?? [])))
            .With(Json.One("Type", spec.Log?.Discards == true ? "none" : spec.Log?.Driver ?? "")),
    };

    private static JsonObject WriteLimits(ServiceSpec service)
    {
        var limits = service.Limits ?? new Resources();
        return new JsonObject
        {
            ["Memory"] = limits.MemoryBytes, ["MemorySwap"] = limits.MemorySwapBytes,
            ["MemoryReservation"] = service.Reservations?.MemoryBytes, ["NanoCpus"] = limits.NanoCpus,
            ["CpuShares"] = limits.CpuShares, ["CpusetCpus"] = limits.CpusetCpus, ["CpusetMems"] = limits.CpusetMems,
            ["PidsLimit"] = limits.Pids, ["BlkioWeight"] = limits.BlkioWeight,
        };
    }

    private static JsonObject WriteDevice(Device device) => new JsonObject
    {
        ["PathOnHost"] = device.Source, ["PathInContainer"] = device.Target, ["CgroupPermissions"] = device.Permissions,
    };

    private static JsonArray? WriteGpus(ServiceSpec service) => service.Container.Gpus switch
    {
        GpuAsks.All => new JsonArray(Json.One("Count", -1)),
        _ when service.ChosenGpus() > 0 => new JsonArray(Json.One("Count", service.ChosenGpus())),
        "" => null,
        _ => new JsonArray(Json.One("DeviceIDs", Json.List(service.Container.GpuEntries()))),
    };

    private static JsonObject WriteRestart(RestartPolicy policy) => new JsonObject
    {
        ["Name"] = policy.Condition switch
        {
            RestartCondition.None => "no",
            RestartCondition.OnFailure => "on-failure",
            _ => "always",
        },
        ["MaximumRetryCount"] = policy.MaxAttempts,
    };
}
