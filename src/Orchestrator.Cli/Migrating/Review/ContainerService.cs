using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model.Specs;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Writes a container as a service of a compose file. It leaves out what the image says anyway.</summary>
internal sealed class ContainerService(StackDraft draft, Workload workload, ServiceData data)
{
    private const long UsualShmBytes = 64 << 20;
    private readonly DockerContainer _container = workload.Present[0];
    private readonly RequestJson _host = workload.Present[0].Host;

    public JsonObject Write(string image)
    {
        return Section(("image", Escape(image)))!.With(WriteProcess()).With(WriteIsolation())
            .With(WriteLimits()).With(new ContainerNetworks(draft, workload, _host).Write()).With(Section(
                ("volumes", WriteMounts()), ("tmpfs", Json.List(_host["Tmpfs"].Map.Select(WriteTmpfs))),
                ("depends_on",
                    Json.Map(Dependencies(_container), each => each.Service, each => WriteCondition(each.Condition))),
                ("restart", WriteRestart(_host["RestartPolicy"])), ("logging", WriteLogging(_host["LogConfig"])),
                ("deploy", WriteDeploy(draft.Stack, workload, data, replicas: 1))) ?? []);
    }

    /// <summary>A program such as RabbitMQ finds its files by the host name, which Docker has made up.</summary>
    public static JsonNode? WriteHostname(Workload workload)
    {
        var container = workload.Present[0];
        var (name, mode) = (container.Config["Hostname"], container.Host["NetworkMode"].Text);
        if (container.HasMachineName || mode == "host" || mode.StartsWith("container:", StringComparison.Ordinal))
            return null;
        var writes = workload.Present.Count == 1 && DataMount.Of(container).Any(mount => mount.IsWritable);
        return writes || !container.Id.StartsWith(name.Text, StringComparison.Ordinal) ? Word(name) : null;
    }

    /// <summary>A service that has ended stays stopped, unless it is a step that another one awaits.</summary>
    /// <param name="replicas">The number of replicas that the file has without this section.</param>
    public static JsonObject? WriteDeploy(DockerStack stack, Workload workload, ServiceData data, int replicas)
    {
        var isAwaited = stack.Containers.SelectMany(Dependencies)
            .Contains((workload.Name, "service_completed_successfully"));
        var count = workload.IsRunning || isAwaited ? workload.Present.Count : 0;
        return Section(
            ("replicas", count == replicas ? null : count),
            ("placement", Section(("constraints", Json.List(data.Constraints)))));
    }

    private static IEnumerable<(string Service, string Condition)> Dependencies(DockerContainer container) =>
        container.Label("com.docker.compose.depends_on").Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(each => each.Split(':')).Select(parts =>
                (parts[0], parts.ElementAtOrDefault(1) ?? "service_started"));

    private static JsonObject WriteCondition(string condition) => Json.One("condition", condition);

    private JsonObject WriteProcess()
    {
        var (config, image) = (_container.Config, _container.Image["Config"]);
        bool Differs(string field) => !JsonNode.DeepEquals(config.Copy(field), image.Copy(field));
        var hasEntrypoint = !config["Entrypoint"].Texts.SequenceEqual(image["Entrypoint"].Texts);
        var labels = config["Labels"].Map.Except(image["Labels"].Map)
            .Where(label => !label.Key.StartsWith("com.docker.compose.", StringComparison.Ordinal));
        return Section(
            ("entrypoint", hasEntrypoint ? WriteEntrypoint(config["Entrypoint"]) : null),
            ("command", hasEntrypoint || Differs("Cmd") ? Words(config["Cmd"]) : null),
            ("environment", Pairs(config["Env"].Variables.Except(image["Env"].Variables))), ("labels", Pairs(labels)),
            ("user", Differs("User") ? Word(config["User"]) : null),
            ("working_dir", Differs("WorkingDir") ? Word(config["WorkingDir"]) : null),
            ("hostname", WriteHostname(workload)), ("domainname", Word(config["Domainname"])),
            ("tty", Switch(config["Tty"])), ("stdin_open", Switch(config["OpenStdin"])),
            ("stop_signal", Differs("StopSignal") ? Word(config["StopSignal"]) : null),
            ("stop_grace_period", config["StopTimeout"] is { Exists: true, Number: >= 0 and var s } ? $"{s}s" : null),
            ("healthcheck", Differs("Healthcheck") ? ServiceSection.WriteCheck(config["Healthcheck"]) : null)) ?? [];
    }

    private static JsonNode WriteEntrypoint(RequestJson words) => words.Texts is [] or [""] ? "" : Words(words);

    private JsonObject WriteIsolation()
    {
        var sharesCgroups = _host["CgroupnsMode"].Text == "host" && _container.Machine.UsualCgroupMode != "host";
        return Section(
            ("runtime", _host["Runtime"].Text == "runsc" ? Word(_host["Runtime"]) : null),
            ("cgroup", sharesCgroups ? "host" : null), ("annotations", Pairs(_host["Annotations"].Map)),
            ("gpus", _host["DeviceRequests"].Items.Any(gpus => gpus["Count"].Number < 0) ? "all" : null),
            ("init", Switch(_host["Init"])), ("read_only", Switch(_host["ReadonlyRootfs"])),
            ("privileged", Switch(_host["Privileged"])), ("cap_add", Words(_host["CapAdd"])),
            ("cap_drop", Words(_host["CapDrop"])), ("group_add", Words(_host["GroupAdd"])),
            ("security_opt", Json.List(_host["SecurityOpt"].Texts.Select(WriteSecurityOption))),
            ("sysctls", Pairs(_host["Sysctls"].Map)),
                ("devices", Json.List(_host["Devices"].Items.Select(WriteDevice))),
            ("device_cgroup_rules", Words(_host["DeviceCgroupRules"])), ("uts", Word(_host["UTSMode"])),
            ("pid", ContainerNetworks.WriteOwner(draft.Stack, _host["PidMode"].Text)),
            ("ipc", _host["IpcMode"].Text is "private" or "shareable" ? null
                : ContainerNetworks.WriteOwner(draft.Stack, _host["IpcMode"].Text))) ?? [];
    }

    // Docker keeps the content of a profile for seccomp, but a compose file names its file.
    private string WriteSecurityOption(string option)
    {
        if (!option.StartsWith("seccomp={", StringComparison.Ordinal))
            return Escape(option);
        draft.Files[$"{workload.Name}-seccomp.json"] = StackFile.Of(option["seccomp=".Length..]);
        return $"seccomp=./{workload.Name}-seccomp.json";
    }

    private static string WriteDevice(RequestJson device) =>
        Escape($"{device["PathOnHost"].Text}:{device["PathInContainer"].Text}:{device["CgroupPermissions"].Text}");

    private JsonObject WriteLimits() => Section(
        ("cpus", _host["NanoCpus"].Number is not 0 and var cpus ? cpus / 1e9m : null),
        ("cpu_quota", Count(_host["CpuQuota"])), ("cpu_period", Count(_host["CpuPeriod"])),
        ("cpu_shares", Count(_host["CpuShares"])), ("cpuset", Word(_host["CpusetCpus"])),
        ("mem_limit", Count(_host["Memory"])), ("mem_reservation", Count(_host["MemoryReservation"])),
        ("memswap_limit", Count(_host["MemorySwap"])), ("pids_limit", Count(_host["PidsLimit"])),
        ("shm_size", _host["ShmSize"].Number == UsualShmBytes ? null : Count(_host["ShmSize"])),
        ("oom_score_adj", Count(_host["OomScoreAdj"])),
        ("blkio_config", Section(("weight", Count(_host["BlkioWeight"])))),
            ("ulimits", ServiceSection.WriteUlimits(_host["Ulimits"]))) ?? [];

    private JsonArray WriteMounts()
    {
        var unchanged = _container.Json["Mounts"].Items.Where(mount =>
            !data.Mounts.ContainsKey(mount["Destination"].Text))
            .OrderBy(mount => mount["Destination"].Text, StringComparer.Ordinal);
        return new JsonArray([.. unchanged.Select(WriteMount), .. data.Mounts.Values]);
    }

    private JsonObject? WriteMount(RequestJson mount)
    {
        var asked = _container.AskedMount(mount["Destination"].Text);
        var volume = _container.Machine.FindVolume(mount["Name"].Text);
        return Section(
            ("type", Word(mount["Type"])),
            ("source", volume is null ? Word(mount["Source"])
                : draft.AddVolume(volume["Name"].Text, volume["Driver"].Text, volume["Options"].Map)),
            ("target", Word(mount["Destination"])), ("read_only", mount["RW"].IsTrue ? null : true),
            ("volume", Section(("subpath", Word(asked["VolumeOptions"]["Subpath"])))),
            ("tmpfs", Section(
                ("size", Count(asked["TmpfsOptions"]["SizeBytes"])), ("mode", Octal(asked["TmpfsOptions"]["Mode"])))),
            ("bind", Section(
                ("propagation", mount["Propagation"].Text == "rprivate" ? null : Word(mount["Propagation"])))));
    }

    private static string WriteTmpfs(KeyValuePair<string, string> tmpfs) =>
        Escape($"{tmpfs.Key}:{tmpfs.Value}".TrimEnd(':'));

    // Without a policy, the cluster restarts a service, which is what a server in it needs.
    private static string? WriteRestart(RequestJson policy) => policy["Name"].Text != "on-failure" ? null
        : string.Create(CultureInfo.InvariantCulture, $"on-failure:{policy["MaximumRetryCount"].Number}");

    /// <summary>The cluster refuses other drivers, so the review names them as a difference.</summary>
    public static bool IsKept(string logDriver) =>
        logDriver is "json-file" or "local" or "none" or LogDrivers.Syslog or LogDrivers.Journald;

    private static JsonObject? WriteLogging(RequestJson log) => (log["Type"].Text, log["Config"].Map) switch
    {
        ("json-file" or "local", { Count: 0 }) => null,
        var (driver, options) => IsKept(driver) ? Section(("driver", driver), ("options", Pairs(options))) : null,
    };
}
