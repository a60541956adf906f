using System.Text.RegularExpressions;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Projects;
using Orchestrator.Compose.Values;
using Orchestrator.Model;
using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Services;

internal static partial class ServiceReader
{
    private static readonly Keys<ServiceDraft> s_keys = new("a service", UnsupportedKeys.Service)
    {
        { "image", (f, s) => s.Container.Image = ReadImage(f) },
        { "command", (f, s) => s.Container.CommandSet = CommandReader.Read(f, s.Container.Command) },
        { "entrypoint", (f, s) => s.Container.EntrypointSet = CommandReader.Read(f, s.Container.Entrypoint), true },
        { "environment", EnvironmentReader.Read },
        { "env_file", EnvironmentReader.ReadFiles },
        { "x-orc-secret-environment", SecretEnvironmentReader.Read },
        { "working_dir", (f, s) => s.Container.WorkingDir = ReadAbsolutePath(f) },
        { "user", (f, s) => s.Container.User = f.Text("a user such as \"1000\", \"1000:1000\" or \"www-data\"") ?? "" },
        { "hostname", (f, s) => s.Container.Hostname = ReadHostname(f, isTemplate: true) },
        { "ports", PortReader.Read },
        { "expose", PortReader.ReadExpose },
        { "x-orc-http", HttpReader.Read },
        { "networks", NetworkAttachmentReader.Read },
        { "volumes", MountReader.Read },
        { "volumes_from", SidecarReader.ReadVolumesFrom },
        { "tmpfs", MountReader.ReadTmpfs },
        { "secrets", (f, s) => SecretMountReader.Read(f, s, SecretKind.Secret) },
        { "configs", (f, s) => SecretMountReader.Read(f, s, SecretKind.Config) },
        { "healthcheck", (f, s) => s.Container.Healthcheck = HealthcheckReader.Read(f) },
        { "x-orc-probes", ProbeReader.Read },
        { "pre_start", PreStartReader.Read },
        { "post_start", (f, s) => s.Container.PostStart.AddRange(HookReader.Read(f)) },
        { "pre_stop", (f, s) => s.Container.PreStop.AddRange(HookReader.Read(f)) },
        { "depends_on", DependencyReader.Read },
        { "deploy", DeployReader.Read },
        { "restart", RestartReader.Read },
        { "scale", ReadScale },
        { "stop_signal", (f, s) => s.Container.StopSignal = ReadSignal(f) },
        { "stop_grace_period", (f, s) => s.Container.StopGracePeriodMs = ReadGracePeriod(f) },
        { "x-orc-drain", (f, s) => s.Spec.DrainMs = ValueReaders.Duration(f) ?? 0 },
        { "labels", (f, s) => KeyValues.ReadLabels(f, s.Container.Labels) },
        { "cap_add", (f, s) => s.Container.CapAdd.AddRange(ReadCapabilities(f)) },
        { "cap_drop", (f, s) => s.Container.CapDrop.AddRange(ReadCapabilities(f)) },
        { "read_only", (f, s) => s.Container.ReadOnly = f.Flag() ?? false },
        { "init", (f, s) => s.Container.Init = f.Flag() ?? false },
        { "platform", (f, s) => s.Spec.Platform = ReadPlatform(f) },
        { "profiles", (_, _) => { } },
        { "build", BuildReader.Read },
        { "container_name", ContainerNameReader.Read },
        { "domainname", (f, s) => s.Container.Domainname = ReadHostname(f, isTemplate: false) },
        { "label_file", LabelFileReader.Read },
        { "annotations", ReadAnnotations },
        { "logging", LoggingReader.Read },
        { "privileged", (f, s) => s.Container.Privileged = f.Flag() ?? false },
        { "security_opt", SecurityReader.Read },
        { "devices", DeviceReader.Read },
        { "gpus", GpuReader.Read },
        { "device_cgroup_rules", DeviceReader.ReadRules },
        { "group_add", (f, s) => s.Container.GroupAdd.AddRange(f.Items("a list of groups").Select(i => i.Written("a group") ?? "")) },
        { "ulimits", UlimitReader.Read },
        { "sysctls", ReadSysctls },
        { "shm_size", (f, s) => s.Container.ShmSizeBytes = ValueReaders.Bytes(f) ?? 0 },
        { "oom_score_adj", (f, s) => s.Container.OomScoreAdj = f.Integer(-1000, 1000) ?? 0 },
        { "umask", ReadUmask },
        { "tty", (f, s) => s.Container.Tty = f.Flag() ?? false },
        { "stdin_open", (f, s) => s.Container.StdinOpen = f.Flag() ?? false },
        { "extra_hosts", AddressReader.ReadHosts },
        { "dns", (f, s) => s.Container.Dns.AddRange(AddressReader.Servers(f)) },
        { "dns_search", (f, s) => s.Container.DnsSearch.AddRange(AddressReader.Words(f, "a domain such as example.com")) },
        { "dns_opt", (f, s) => s.Container.DnsOptions.AddRange(AddressReader.Words(f, "an option such as ndots:2")) },
        { "network_mode", ModeReader.ReadNetwork },
        { "pid", (f, s) => s.Container.PidMode = ModeReader.ReadJoinable(f, s) },
        { "ipc", ModeReader.ReadIpc },
        { "uts", ModeReader.ReadUts },
        { "cgroup", (f, s) => s.Container.CgroupMode = ModeReader.Read(f, "private") },
        { "userns_mode", (f, _) => ModeReader.Read(f) },
        { "pull_policy", ModeReader.ReadPullPolicy },
        { "x-orc-update", UpdateReader.Read },
        { "x-orc-sleep", SleepReader.Read },
        { "x-orc-isolation", IsolationReader.ReadLevel },
        { "x-orc-egress", IsolationReader.ReadEgress },
        { "runtime", ModeReader.ReadRuntime },
        { "cpus", LimitReader.Cpus },
        { "cpu_quota", LimitReader.CpuQuota },
        { "cpu_period", LimitReader.CpuPeriod },
        { "cpu_shares", (f, s) => s.Limits.CpuShares = f.Integer(2, 262_144) ?? 0 },
        { "cpuset", (f, s) => s.Limits.CpusetCpus = LimitReader.Cores(f) },
        { "mem_limit", LimitReader.Memory },
        { "mem_reservation", LimitReader.MemoryReservation },
        { "memswap_limit", LimitReader.MemorySwap },
        { "pids_limit", LimitReader.Pids },
        { "blkio_config", LimitReader.BlockIo },
        { "links", LinkReader.Read },
        { "isolation", ReadIsolation },
        { JobSection.Triggers, TriggerReader.Read },
        IgnoredKeys.Keys,
        PlacementReader.OwnKeys,
        IdentityReader.OwnKeys,
        EndpointReader.OwnKeys,
        JobReader.OwnKeys,
    };

    public static IEnumerable<string> Keys => s_keys;

    public static ServiceSpec Read(Field field, StackDraft stack)
    {
        var draft = new ServiceDraft(stack, field.Key);
        stack.Services.Add((draft, field));
        s_keys.Read(field, draft);
        if (field.IsNull
            || (field.IsMapping && field.Entries().All(e => e.Key is not ("image" or "build") || e.IsNull)))
            field.RefuseKey(
                "has no image; write image: and the name of one, or build: and a directory with a Dockerfile");
        foreach (var (name, value) in draft.FileLabels)
            draft.Container.Labels.TryAdd(name, value);
        if (draft.Spec.Networks.Count == 0 && draft.Spec.NetworkMode.Length == 0)
            draft.Spec.Networks.Add(new NetworkAttachment { Network = NetworkReader.Default });
        draft.Finish();
        SecretEnvironmentReader.DropOverridden(draft);
        stack.AtLast(() => IsolationReader.Check(field, draft));
        if (draft.HasRestart)
            stack.WithRestart.Add(draft.Spec.Name);
        if (draft.LimitField is { } limit)
            DeployReader.CheckReservations(limit, draft.Spec);
        return draft.Spec;
    }

    /// <summary>Reads one key of a service, for something else that has the same key.</summary>
    public static void ReadKey(Field field, ServiceDraft draft) => s_keys.ReadKey(field, draft);

    private static void ReadUmask(Field field, ServiceDraft service)
    {
        const int permissions = 0b111_111_111;
        if (FileModeReader.Read(field, "an octal mask such as \"0027\"") is { } mask)
            service.Container.Umask = (uint)(mask & permissions);
    }

    private static void ReadAnnotations(Field field, ServiceDraft service)
    {
        foreach (var (key, value, item) in KeyValues.Read(field))
        {
            if (key.StartsWith("io.orchestrator.", StringComparison.Ordinal))
                item.RefuseKey(
                    $"got the name \"{key}\", but names that begin with io.orchestrator. are reserved; choose another "
                    + "name");
            service.Container.Annotations[key] = value ?? "";
        }
    }

    private static void ReadSysctls(Field field, ServiceDraft service)
    {
        foreach (var (key, value, item) in KeyValues.Read(field))
        {
            if (!KernelNames.IsNamespacedSysctl(key))
                item.RefuseKey(
                    $"{key} cannot be set for a container, because it changes the whole node; set it on the nodes (for "
                    + "containers there are net.*, fs.mqueue.*, kernel.msg*, kernel.sem and kernel.shm*)");
            else if (value is null)
                item.Refuse($"{key} has no value; write {key}=VALUE");
            service.Container.Sysctls[key] = value ?? "";
        }
    }

    private static void ReadIsolation(Field field, ServiceDraft service) => field.RefuseIf(
        field.Text("default") is not (null or "default"), "Linux knows only the isolation default; leave it out");

    public static string ReadImage(Field field)
    {
        if (field.Text("the name of an image") is not { } image)
            return "";
        if (image.Length == 0 || image.Any(c => char.IsWhiteSpace(c) || char.IsControl(c)))
            field.Expected("the name of an image, such as redis:7 or registry.example.com/team/web@sha256:...");
        return image;
    }

    private static void ReadScale(Field field, ServiceDraft service)
    {
        if (field.Integer(0) is not { } scale)
            return;
        service.Stack.Afterwards(() =>
        {
            field.RefuseIf(service.Spec.Mode == ServiceMode.Global,
                "cannot be used with `deploy.mode: global`, because a global service runs once on every node; leave "
                + "`scale` out");
            if (service.DeployReplicas is { } replicas && replicas != scale)
                field.Refuse($"got {scale}, but deploy.replicas says {replicas}; keep one of them");
        });
        service.Spec.Replicas = service.DeployReplicas ?? scale;
    }

    public static string ReadAbsolutePath(Field field)
    {
        var path = field.Text("an absolute path") ?? "/";
        if (!path.StartsWith('/'))
            field.Expected("an absolute path in the container");
        return path;
    }

    private static string ReadHostname(Field field, bool isTemplate)
    {
        var hostname = field.Text("a host name") ?? "a";
        var text = isTemplate ? SpecTemplates.Sample(TemplateReader.Check(field, hostname)) ?? "a" : hostname;
        if (text.Length > 63 || !Hostname().IsMatch(text))
            field.Expected("a host name: letters, digits, -, _ and ., at most 63 characters");
        return hostname;
    }

    private static string ReadSignal(Field field)
    {
        if (field.Written("a signal") is not { } text)
            return "";
        if (KernelNames.Signal(text) is { } signal)
            return signal;
        field.Expected("a signal such as SIGTERM or SIGQUIT");
        return "";
    }

    // Reads <c>stop_grace_period</c>. A value of 0 becomes one millisecond, because 0 in the spec means the default.
    private static long ReadGracePeriod(Field field) => Math.Max(1, ValueReaders.Duration(field) ?? 1);

    private static List<string> ReadCapabilities(Field list)
    {
        var names = new List<string>();
        foreach (var item in list.Items("a list of capabilities"))
        {
            if (item.Text("a capability") is not { } text)
                continue;
            if (KernelNames.Capability(text) is { } capability)
                names.Add(capability);
            else
                item.Expected("a Linux capability such as NET_ADMIN, or ALL");
        }
        return [.. names.Distinct()];
    }

    private static string ReadPlatform(Field field)
    {
        var platform = field.Text("a platform") ?? "linux/amd64";
        if (!Platform().IsMatch(platform))
            field.Expected("linux/ and an architecture, such as linux/amd64 or linux/arm64");
        return platform;
    }

    [GeneratedRegex(@"^(?:(?!-)[a-zA-Z0-9_-]+(?<!-)(?:\.(?!\z)|\z))+\z", RegexOptions.CultureInvariant)]
    private static partial Regex Hostname();

    [GeneratedRegex(@"^linux/[a-z0-9_]+(/[a-z0-9.]+)?\z", RegexOptions.CultureInvariant)]
    private static partial Regex Platform();
}
