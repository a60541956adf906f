using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Images;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;
using static Orchestrator.DockerApi.Wire.RouteAccess;

namespace Orchestrator.DockerApi;

internal sealed class SystemRoutes(MachineUseCases machine, SwarmAccess swarm, HostFacts facts)
{
    // Tools compare the version with those of Docker. So it begins with the release whose API is served.
    private static readonly string s_version =
        $"29.0.0+orchestrator.{typeof(SystemRoutes).Assembly.GetName().Version!.ToString(3)}";

    public IEnumerable<ApiRoute> All =>
    [
        new("HEAD /_ping", PingAsync, OwnStack), new("GET /_ping", PingAsync, OwnStack),
        new("GET /version", call => call.AnswerAsync(ShowVersion()), OwnStack), new("GET /info", InfoAsync, OwnStack),
        new("GET /system/df", MeasureAsync),
    ];

    private static string Kernel => File.ReadAllText("/proc/sys/kernel/osrelease").Trim();

    private IEnumerable<string> Offered => machine.Isolations.Where(trial => trial.Obstacle.Length == 0)
        .Select(trial => trial.Level).Prepend(Isolation.None).Select(IsolationLevels.Runtime);

    private Task PingAsync(DockerCall call)
    {
        call.Response.Headers["Swarm"] = swarm.Find(call) is null ? "inactive" : "active/manager";
        call.Response.Headers["Builder-Version"] = "1";
        (call.Response.ContentType, call.Response.ContentLength) = ("text/plain; charset=utf-8", 2);
        return call.Response.Body.WriteAsync("OK"u8.ToArray(), call.Left).AsTask();
    }

    private static JsonObject ShowVersion() => VersionDetails().With(new()
    {
        ["Platform"] = Json.One("Name", "Orchestrator"), ["Version"] = s_version, ["Experimental"] = true,
        ["Components"] = new JsonArray(new JsonObject
        {
            ["Name"] = "Engine", ["Version"] = s_version,
            ["Details"] = VersionDetails().With(Json.One("Experimental", "true")),
        }),
    });

    private static JsonObject VersionDetails() => new()
    {
        ["ApiVersion"] = $"{ApiVersions.Newest}", ["MinAPIVersion"] = $"{ApiVersions.Oldest}", ["Os"] = "linux",
        ["Arch"] = Platform.Current.Architecture, ["KernelVersion"] = Kernel, ["GitCommit"] = "", ["GoVersion"] = "",
    };

    private async Task InfoAsync(DockerCall call)
    {
        var states = machine.Containers.List(true, [], call.Rights.OnlyStack).Select(c => c.State).ToList();
        var running = states.Count(state => state == LocalState.LocalRunning);
        var paused = states.Count(state => state == LocalState.LocalPaused);
        await call.AnswerAsync(ShowMachine().With(new()
        {
            ["Containers"] = states.Count, ["ContainersRunning"] = running, ["ContainersPaused"] = paused,
            ["ContainersStopped"] = states.Count - running - paused,
            ["Images"] = call.Rights.OnlyStack is null ? machine.Images.List().Count : 0,
            ["Swarm"] = await new NodeRoutes(swarm).ShowMembershipAsync(call),
        }));
    }

    private JsonObject ShowMachine() => new()
    {
        ["ID"] = swarm.NodeId, ["Name"] = facts.Hostname, ["ServerVersion"] = s_version, ["OSType"] = "linux",
        ["OperatingSystem"] = RuntimeInformation.OSDescription, ["KernelVersion"] = Kernel,
        ["Architecture"] = NodeJson.MachineWord(Platform.Current.Architecture),
        ["NCPU"] = Environment.ProcessorCount, ["MemTotal"] = MachineMemory.ReadBytes(),
        ["SystemTime"] = DockerJson.Time(facts.Clock.GetUtcNow().ToUnixTimeMilliseconds()),
        ["DockerRootDir"] = facts.DataDirectory, ["Driver"] = "overlayfs", ["DriverStatus"] = Json.List(),
        ["LoggingDriver"] = Containers.ContainerJson.UsualLogDriver, ["Debug"] = false,
        ["CgroupDriver"] = "cgroupfs", ["Labels"] = Json.List(),
        ["CgroupVersion"] = File.Exists("/sys/fs/cgroup/cgroup.controllers") ? "2" : "1",
        ["Runtimes"] = Json.Set(Offered), ["DefaultRuntime"] = "orc-runtime", ["InitBinary"] = "orc-runtime",
        ["SecurityOptions"] = Json.List("name=seccomp,profile=builtin"), ["LiveRestoreEnabled"] = true,
        ["MemoryLimit"] = true, ["CpuCfsPeriod"] = true, ["CpuCfsQuota"] = true, ["CPUShares"] = true,
        ["CPUSet"] = true, ["PidsLimit"] = true, ["IPv4Forwarding"] = true, ["ExperimentalBuild"] = true,
        ["IndexServerAddress"] = "https://index.docker.io/v1/",
        ["RegistryConfig"] = Json.One("InsecureRegistryCIDRs", Json.List("127.0.0.0/8")),
        ["Plugins"] = new JsonObject
        {
            ["Volume"] = Json.List("local"), ["Network"] = Json.List("bridge", "host", "null", "overlay"),
            ["Log"] = Json.List("json-file", "local"),
        },
    };

    private async Task MeasureAsync(DockerCall call)
    {
        string[] types = ["container", "image", "volume", "build-cache"];
        DockerException.ThrowFirst(call.Query.All("type").Except(types)
            .Select(type => $"unknown object type: {type}; expected {string.Join(", ", types)}"));
        var (usage, shown) = (await machine.Disk.MeasureAsync(call.Left), new ContainerJson(machine, call.Rights));
        var images = Json.List(machine.Images.List(), ImageJson.Summarize);
        var containers = Json.List(machine.Containers.List(true, []), c =>
            shown.Summarize(c, facts.Clock).With(shown.Measure(c)));
        var volumes = Json.List(machine.Volumes.List([]), VolumeRoutes.ShowWithUsage);
        var cache = Json.List(usage.BuildCache.Total > 0 ? new[] { usage.BuildCache } : [], all => new()
        {
            ["ID"] = "all", ["Type"] = "regular", ["Description"] = $"{all.Total} steps", ["Size"] = all.Bytes,
        });
        await call.AnswerAsync(new JsonObject
        {
            ["ImageUsage"] = Show(usage.Images, images), ["ContainerUsage"] = Show(usage.Containers, containers),
            ["VolumeUsage"] = Show(usage.Volumes, volumes), ["BuildCacheUsage"] = Show(usage.BuildCache, cache),
            ["LayersSize"] = usage.Images.Bytes, ["Images"] = images, ["Containers"] = containers,
            ["Volumes"] = volumes, ["BuildCache"] = cache,
        });
    }

    private static JsonObject Show(DiskUsage usage, JsonArray items) => new()
    {
        ["TotalCount"] = usage.Total, ["ActiveCount"] = usage.Active, ["TotalSize"] = usage.Bytes,
        ["Reclaimable"] = usage.ReclaimableBytes, ["Items"] = items.DeepClone(),
    };
}
