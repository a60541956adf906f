using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;
using Orchestrator.Units;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Translates the body of POST /containers/create. It only reads, so a refusal changes nothing.</summary>
internal sealed class CreateRequest(RequestJson body, ImageConfig image, Func<string, string> networkKeyOf)
{
    private readonly RequestJson _host = body["HostConfig"];

    /// <summary>Refuses what Docker refuses. It has to come before <see cref="ToSpec"/>.</summary>
    public static void Check(RequestJson body)
    {
        DockerException.ThrowFirst(CreateFaults.Find(body.Peek()));
        if (body["HostConfig"]["Binds"].Texts.SelectMany(MountFaults.OfBind).FirstOrDefault() is { } fault)
            throw DockerException.Failed(fault);
    }

    public LocalSpec ToSpec()
    {
        RefuseMissingFeatures();
        var spec = new LocalSpec
        {
            Container = ReadProcess(), AutoRemove = _host["AutoRemove"].IsTrue, StdinOnce = body["StdinOnce"].IsTrue,
            VolumesFrom = { _host["VolumesFrom"].Texts }, Log = ReadLog(_host["LogConfig"]),
            ExposedPorts = { body["ExposedPorts"].Entries.Select(port => PortRequest.ReadExposed(port.Name)) },
            TerminalSize = ReadSize(_host["ConsoleSize"]), DockerHostConfig = SentHostConfig.Keep(_host),
            VariableOrder = { body["Env"].Texts.Select(text => text.Split('=')[0]).Distinct() },
            UnsetVariables = { body["Env"].Texts.Where(text =>
                !text.Contains('=')).Except(body["Env"].Variables.Keys) },
        };
        spec.Container.MergeFrom(ReadIsolation());
        spec.Container.MergeFrom(ReadGpus());
        spec.Container.Labels.MergeFrom(body["Labels"].Map);
        AddNetworks(spec);
        if (LocalNetworks.AreJoined(spec.Network))
            spec.Ports.Add(PortRequest.Read(_host, spec.ExposedPorts.Union(image.ExposedPorts)));
        ContainerUpdate.Apply(LimitRequest.Read(_host), spec);
        body.Ignore("AttachStdin", "AttachStdout", "AttachStderr", "ArgsEscaped", "OnBuild", "Shell", "Name");
        _host.Ignore("ContainerIDFile");
        return spec;
    }

    public static LocalEndpoint ReadEndpoint(RequestJson endpoint)
    {
        // Tools that recreate a container send back what they have inspected.
        endpoint.Ignore("NetworkID", "EndpointID", "Gateway", "IPAddress", "IPPrefixLen", "DNSNames");
        return new()
        {
            Aliases = { endpoint["Aliases"].Texts }, Address = endpoint["IPAMConfig"]["IPv4Address"].Text,
            Links = { LinkRequest.Read(endpoint["Links"]) },
            DriverOptions = { RequestJson.Of(endpoint.Copy("DriverOpts") ?? new JsonObject()).Map },
        };
    }

    public static TerminalSize? ReadSize(RequestJson size) =>
        size.Items is [{ Number: > 0 and <= ushort.MaxValue } rows, { Number: > 0 and <= ushort.MaxValue } columns]
            ? new() { Rows = (uint)rows.Number, Columns = (uint)columns.Number } : null;

    // A warning is not enough for these, because the container would be less isolated or lack its volumes.
    private void RefuseMissingFeatures()
    {
        if (_host["Isolation"].Text.ToLowerInvariant() is not ("" or "default")
            && IsolationLevels.Parse(_host["Isolation"].Text) is null)
            throw DockerException.Failed(
                $"Invalid isolation: \"{_host["Isolation"].Text}\" - expected default, user or sandbox");
        _host["UsernsMode"].OneOf("host");
        _host["VolumeDriver"].OneOf("local");
    }

    private ContainerSpec ReadGpus()
    {
        var spec = new ContainerSpec();
        foreach (var request in _host["DeviceRequests"].Items)
        {
            var (driver, ids, count) = (request["Driver"].Text, request["DeviceIDs"].Texts, request["Count"].Number);
            var capabilities = request["Capabilities"].Items.SelectMany(list => list.Texts).ToList();
            if (driver is not ("cdi" or "nvidia") && !capabilities.Exists(GpuAsks.IsCapability))
                throw DockerException.Failed($"could not select device driver \"{driver}\": expected a GPU, or cdi");
            if (count + spec.CountedGpus() > GpuAsks.MaxCount)
                throw request["Count"].Refuse($"at most {GpuAsks.MaxCount}");
            if (!ids.All(id => GpuAsks.IsName(id) || GpuAsks.IsCdiName(id)))
                throw request["DeviceIDs"].Refuse("numbers, UUIDs or CDI names");
            GpuAsks.Add(spec, driver, capabilities, count < 0 ? null : (int)count, ids);
        }
        return spec;
    }

    private ContainerSpec ReadProcess() => new()
    {
        Image = body["Image"].Text, Command = { body["Cmd"].Texts }, EntrypointSet = body["Entrypoint"].Texts is [""],
        Entrypoint = { body["Entrypoint"].Texts is [""] ? [] : body["Entrypoint"].Texts },
        Environment = { body["Env"].Variables }, WorkingDir = body["WorkingDir"].Text, User = body["User"].Text,
        Hostname = body["Hostname"].Text, Domainname = body["Domainname"].Text, Tty = body["Tty"].IsTrue,
        StdinOpen = body["OpenStdin"].IsTrue, StopSignal = body["StopSignal"].Text,
        // The spec takes 0 for the default, so the shortest grace period is a millisecond.
        StopGracePeriodMs = body["StopTimeout"] is { Exists: true, Number: 0 } ? 1
            : body["StopTimeout"].SmallNumber * 1000L,
        Labels = { image.Labels.ToDictionary() }, Healthcheck = ReadCheck(body["Healthcheck"]),
        Mounts = { MountRequest.Read(body) },
    };

    private ContainerSpec ReadIsolation() => new()
    {
        CapAdd = { _host["CapAdd"].Texts }, CapDrop = { _host["CapDrop"].Texts }, Init = _host["Init"].IsTrue,
        ReadOnly = _host["ReadonlyRootfs"].IsTrue, Privileged = _host["Privileged"].IsTrue,
        Sysctls = { _host["Sysctls"].Map }, GroupAdd = { _host["GroupAdd"].Texts },
        ShmSizeBytes = _host["ShmSize"].Number, ExtraHosts = { _host["ExtraHosts"].Texts },
        Dns = { _host["Dns"].Texts }, DnsSearch = { _host["DnsSearch"].Texts },
        DnsOptions = { _host["DnsOptions"].Texts }, OomScoreAdj = _host["OomScoreAdj"].SmallNumber,
        SecurityOptions = { _host["SecurityOpt"].Items.Select(ReadSecurityOption) },
        PidMode = _host["PidMode"].Text, UtsMode = _host["UTSMode"].Text,
        IpcMode = _host["IpcMode"].Text == "host" ? "host" : "",
        CgroupMode = _host["CgroupnsMode"].Text == "host" ? "host" : "",
        Annotations = { _host["Annotations"].Map }, DeviceRules = { _host["DeviceCgroupRules"].Texts },
        Ulimits = { _host["Ulimits"].Items.Select(ReadUlimit) },
        Devices = { _host["Devices"].Items.Select(ReadDevice) },
        Isolation = IsolationLevels.OfRuntime(_host["Runtime"].Text)
            .AtLeast(IsolationLevels.Parse(_host["Isolation"].Text) ?? Isolation.None),
    };

    private void AddNetworks(LocalSpec spec)
    {
        foreach (var (name, endpoint) in body["NetworkingConfig"]["EndpointsConfig"].Entries)
            if (KeyOf(name) is var key && LocalNetworks.AreJoined(key))
                spec.Endpoints[key] = ReadEndpoint(endpoint);
        var mode = body["NetworkDisabled"].IsTrue ? "none" : _host["NetworkMode"].Text;
        spec.Network = mode is "" or "default" ? spec.Endpoints.Keys.FirstOrDefault("bridge") : KeyOf(mode);
        spec.MoreNetworks.Add(
            spec.Endpoints.Keys.Where(key => key != spec.Network && LocalNetworks.AreJoined(spec.Network)));
        if (LocalNetworks.AreJoined(spec.Network) && LinkRequest.Read(_host["Links"]) is { Count: > 0 } links)
            (spec.Endpoints[spec.Network] = spec.Endpoints.GetValueOrDefault(spec.Network) ?? new()).Links
                .MergeFrom(links);
    }

    private string KeyOf(string name) =>
        name is "" or "default" ? "bridge" : LocalNetworks.AreJoined(name) ? networkKeyOf(name) : name;

    private static string ReadSecurityOption(RequestJson option) => option.Text.Split(['=', ':'], 2) switch
    {
        ["no-new-privileges"] => option.Text,
        ["no-new-privileges", var value] when value is "0" or "1" || bool.TryParse(value, out _) => option.Text,
        ["seccomp", "unconfined" or "builtin" or ['{', ..]] => option.Text,
        ["apparmor", "unconfined" or "docker-default"] or ["label", "disable"] => option.Text,
        var parts => throw DockerException.Failed($"invalid --security-opt {parts.Length}: \"{option.Text}\"; "
            + "expected no-new-privileges, seccomp=PROFILE, apparmor=unconfined or label=disable"),
    };

    private static Ulimit ReadUlimit(RequestJson limit) =>
        new() { Name = limit["Name"].Text, Soft = limit["Soft"].Number, Hard = limit["Hard"].Number };

    private static Device ReadDevice(RequestJson device) => new()
    {
        Source = device["PathOnHost"].Text, Target = device["PathInContainer"].Text,
        Permissions = device["CgroupPermissions"].Text,
    };

    private static Healthcheck? ReadCheck(RequestJson check) => !check.Exists ? null : new()
    {
        Test = { check["Test"].Texts }, IntervalMs = check["Interval"].Milliseconds,
        TimeoutMs = check["Timeout"].Milliseconds, Retries = check["Retries"].SmallNumber,
        StartPeriodMs = check["StartPeriod"].Milliseconds, StartIntervalMs = check["StartInterval"].Milliseconds,
    };

    private static LogOptions ReadLog(RequestJson log)
    {
        var driver = LogDrivers.Sends(log["Type"].Text) ? log["Type"].Text : "";
        if (driver.Length == 0 && log["Type"].Text is not ("" or "json-file" or "local"))
            log.MarkUnread("Type");
        var config = log["Config"];
        var (size, files) = (config["max-size"], config["max-file"]);
        string ReadOfDriver(string key) => LogDrivers.FindExpected(key, config[key].Text) is { } expected
            ? throw config[key].Refuse(expected) : config[key].Text;
        return new()
        {
            Driver = driver,
            DriverOptions =
            {
                config.Names.Where(key => LogDrivers.HasOption(driver, key)).ToDictionary(key => key, ReadOfDriver),
            },
            MaxSizeBytes = !size.Exists ? 0 : ByteSize.TryParse(size.Text, out var bytes) ? bytes
                : throw size.Refuse("a size such as 10m"),
            MaxFiles = !files.Exists ? 0 : ushort.TryParse(files.Text, out var count) ? count
                : throw files.Refuse("a count"),
        };
    }
}
