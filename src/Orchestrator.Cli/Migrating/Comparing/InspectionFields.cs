using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Compose.Values;
using Orchestrator.DockerSpecs;
using Orchestrator.Units;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>Reads the Config and the HostConfig of an inspection, so that settings with the same meaning are equal.
/// A field that this class does not name is taken as it is.</summary>
/// <param name="container">The running container, whose machine and id decide some defaults.</param>
internal sealed class InspectionFields(FieldSet fields, DockerStack stack, DockerContainer container)
{
    private const long UsualCpuPeriod = 100_000, UsualShmBytes = 64 << 20;

    // These concern only Docker's client or a build.
    private static readonly string[] WithoutEffect =
    [
        "AttachStdin", "AttachStdout", "AttachStderr", "StdinOnce", "ArgsEscaped", "OnBuild", "Shell", "ConsoleSize",
        "ContainerIDFile", "Isolation",
    ];

    // These are requests, and the images, mounts and networks that have come of them count instead.
    private static readonly string[] Requests =
    [
        "Image", "Volumes", "Binds", "Mounts", "Tmpfs", "VolumesFrom", "VolumeDriver", "ExposedPorts", "PortBindings",
        "PublishAllPorts", "Links",
    ];

    private static readonly string[] OwnLabels = ["com.docker.compose.", "com.docker.swarm.", "com.docker.stack."];
    private readonly List<string> _taken = [.. WithoutEffect, .. Requests];

    public void Add(RequestJson inspection)
    {
        var (config, host) = (inspection["Config"], inspection["HostConfig"]);
        AddProcess(config);
        AddRights(host);
        AddNamespaces(host);
        AddLimits(host);
        AddPolicies(Take(host, "RestartPolicy"), Take(host, "LogConfig"));
        fields.AddOthers("", config, [.. _taken]);
        fields.AddOthers("", host, [.. _taken]);
    }

    private RequestJson Take(RequestJson section, string name)
    {
        _taken.Add(name);
        return section[name];
    }

    private void AddText(RequestJson section, string name, params string[] defaults) =>
        fields.Add(name, Take(section, name).Text, defaults);

    private void AddNumber(RequestJson section, string name, params long[] defaults)
    {
        if (Take(section, name) is { Exists: true, Number: var number } && !defaults.Contains(number))
            fields.Add(name, $"{number}");
    }

    private void AddSet(RequestJson section, string name, Func<RequestJson, string> write) =>
        fields.AddSet(name, Take(section, name).Items.Select(write).Where(text => text.Length > 0));

    private void AddProcess(RequestJson config)
    {
        var words = Take(config, "Entrypoint").Texts.SkipWhile(word => word == "").Concat(Take(config, "Cmd").Texts);
        fields.Add("the command", Json.List(words).ToJsonString());
        fields.AddPairs("the variable ", Take(config, "Env").Variables);
        fields.AddPairs("the label ", Take(config, "Labels").Map.Where(label =>
            !OwnLabels.Any(start => label.Key.StartsWith(start, StringComparison.Ordinal))));
        fields.Add("WorkingDir", LinuxPaths.Resolve(Take(config, "WorkingDir").Text, "/"), "/");
        var signal = Take(config, "StopSignal").Text;
        fields.Add("StopSignal", KernelNames.Signal(signal) ?? signal, "SIGTERM");
        AddNumber(config, "StopTimeout", 10);
        if (Take(config, "Hostname").Text is var hostname && !IsAutomatic(hostname))
            fields.Add("Hostname", hostname);
    }

    private bool IsAutomatic(string hostname) => container.Id.StartsWith(hostname, StringComparison.Ordinal)
        || container.Host["NetworkMode"].Text.StartsWith("container:", StringComparison.Ordinal)
        || (container.HasMachineName && hostname == container.Machine.Info["Name"].Text);

    private void AddRights(RequestJson host)
    {
        AddSet(host, "CapAdd", name => KernelNames.Capability(name.Text) ?? name.Text);
        AddSet(host, "CapDrop", name => KernelNames.Capability(name.Text) ?? name.Text);
        AddSet(host, "SecurityOpt", option => WriteSecurityOption(option.Text));
        AddSet(host, "ExtraHosts", line => line.Text.Replace('=', ':'));
        AddSet(host, "Devices", device =>
            $"{device["PathOnHost"].Text}:{device["PathInContainer"].Text}:{device["CgroupPermissions"].Text}");
        AddSet(host, "DeviceRequests", gpus => $"{gpus["Count"].Number}:{string.Join(',', gpus["DeviceIDs"].Texts)}");
        AddText(host, "Runtime", "runc");
        AddHiddenPaths(host, "MaskedPaths");
        AddHiddenPaths(host, "ReadonlyPaths");
    }

    // Each release of Docker hides other paths of the kernel, so only an empty list and further paths are a choice.
    private void AddHiddenPaths(RequestJson host, string name) => fields.AddSet(
        name, Take(host, name) is { IsList: true, Items: [] } && !host["Privileged"].IsTrue ? ["none"]
            : host[name].Texts.Where(path => path.Split('/') is not ["", "proc" or "sys", ..]));

    private static string WriteSecurityOption(string option) => option.Split([':', '='], 2) switch
    {
        ["label", "disable"] or ["apparmor", "docker-default"] => "",
        [var name, "true"] => name,
        ["seccomp", ['{', ..] profile] => string.Concat(profile.Where(character => !char.IsWhiteSpace(character))),
        var parts => string.Join('=', parts),
    };

    private void AddNamespaces(RequestJson host)
    {
        var network = stack.NameOwner(Take(host, "NetworkMode").Text);
        fields.Add("NetworkMode", network is "host" or "none" || network.Contains(':') ? network : "");
        fields.Add("PidMode", stack.NameOwner(Take(host, "PidMode").Text));
        fields.Add("IpcMode", stack.NameOwner(Take(host, "IpcMode").Text), "private", "shareable");
        AddText(host, "UsernsMode", "host");
        AddText(host, "CgroupnsMode", "private", container.Machine.UsualCgroupMode);
    }

    private void AddLimits(RequestJson host)
    {
        var period = Take(host, "CpuPeriod").Number is > 0 and var chosen ? chosen : UsualCpuPeriod;
        var share = Math.Max(0, Take(host, "CpuQuota").Number) * 1_000_000_000 / period;
        fields.Add("NanoCpus", $"{Take(host, "NanoCpus").Number + share}", "0");
        AddNumber(host, "MemorySwap", 0, 2 * host["Memory"].Number);
        AddNumber(host, "MemorySwappiness", -1);
        AddNumber(host, "PidsLimit", 0, -1);
        AddNumber(host, "ShmSize", 0, UsualShmBytes);
        AddSet(host, "Ulimits", limit => $"{limit["Name"].Text}={limit["Soft"].Number}:{limit["Hard"].Number}");
    }

    private void AddPolicies(RequestJson restart, RequestJson log)
    {
        fields.Add(Difference.Restart, restart["Name"].Text switch
        {
            "" => "no",
            "unless-stopped" => "always",
            "on-failure" => $"on-failure:{restart["MaximumRetryCount"].Number}",
            var name => name,
        });
        fields.Add("LogConfig.Type", log["Type"].Text, "json-file", "local");
        foreach (var (name, value) in log["Config"].Map)
            fields.Add($"LogConfig.{name}", ByteSize.TryParse(value, out var bytes) ? $"{bytes}" : value, "0");
    }
}
