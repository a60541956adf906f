using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Validation;
using static Orchestrator.DockerApi.Swarm.ComposeValues;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Turns a service of Swarm back into a compose file. The loader of `orc apply` then reads it, so both ways
/// have the same defaults, checks and results.</summary>
internal sealed class ServiceRequest
{
    private readonly JsonObject _networks = [], _volumes = [], _secrets = [], _configs = [];
    private readonly IReadOnlyList<Network> _known;
    private readonly JsonObject _file;

    public ServiceRequest(RequestJson body, IReadOnlyList<Network> networks)
    {
        var labels = body["Labels"].Map;
        FullName = body["Name"].Text is { Length: > 0 } name ? name : RandomName.Choose(_ => false);
        var stack = labels.GetValueOrDefault(SwarmNames.StackLabel, "");
        var isInStack = stack.Length > 0 && FullName.StartsWith(stack + "_", StringComparison.Ordinal);
        (Stack, _known) = (isInStack ? stack : SwarmNames.StackFor(FullName), networks);
        Name = isInStack ? WithoutStack(FullName) : FullName;
        if (!isInStack)
            labels[SwarmNames.AloneLabel] = "true";
        var service = WriteContainer(body["TaskTemplate"]["ContainerSpec"]).With(WriteService(body, labels));
        _file = Section(
            ("services", Json.One(Name, service)), ("networks", _networks), ("volumes", _volumes),
            ("secrets", _secrets), ("configs", _configs))!;
    }

    public string FullName { get; }

    public string Stack { get; }

    public string Name { get; }

    public bool IsSame(ServiceRequest other) => JsonNode.DeepEquals(_file, other._file);

    public (StackSpec Spec, IEnumerable<string> Warnings) Load(string traefikLabels)
    {
        var bytes = Encoding.UTF8.GetBytes(_file.ToJsonString());
        Stream? Open(string path) => Path.GetFileName(path) == "service.json" ? new MemoryStream(bytes) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest("/", Open, new Dictionary<string, string>())
        {
            Files = ["service.json"], StackName = Stack, TraefikLabels = () => traefikLabels,
        });
        var spec = loaded.Spec ?? throw DockerException.Invalid(string.Join("; ", loaded.Errors.Select(Explain)));
        return spec.Name == Stack ? (spec, loaded.Warnings.Select(Explain))
            : throw DockerException.Invalid($"invalid stack name \"{Stack}\": use \"{spec.Name}\"");
    }

    private static string Explain(Diagnostic finding) =>
        finding.Field.Length == 0 ? finding.Message : $"{finding.Field}: {finding.Message}";

    private string WithoutStack(string name) =>
        name.StartsWith(Stack + "_", StringComparison.Ordinal) ? name[(Stack.Length + 1)..] : name;

    private JsonObject WriteService(RequestJson body, Dictionary<string, string> labels)
    {
        var (task, host) = (body["TaskTemplate"], NetworkView.Predefined("host", "host"));
        task["Runtime"].OneOf("container");
        var isHost = task["Networks"].Items.Concat(body["Networks"].Items)
            .ToLookup(n => n["Target"].Text == host.Name || n["Target"].Text == host.Id);
        return Section(
            ("deploy", DeploySection.Write(body, labels)), ("ports", Each(body["EndpointSpec"]["Ports"], WritePort)),
            ("x-orc-parallelism", Count(body["Mode"]["ReplicatedJob"]["MaxConcurrent"])),
            ("network_mode", isHost[true].Any() ? "host" : null),
            ("networks", Json.Map(isHost[false], DeclareNetwork, WriteAttachment)),
            ("logging", Section(
                ("driver", Word(task["LogDriver"]["Name"])), ("options", Pairs(task["LogDriver"]["Options"].Map)))))!;
    }

    private JsonObject WriteContainer(RequestJson spec) => Section(
        ("image", Word(spec["Image"]) ?? throw spec["Image"].Refuse("an image")), ("command", Words(spec["Args"])),
        ("entrypoint", Words(spec["Command"])), ("environment", Pairs(spec["Env"].Variables)),
        ("labels", Pairs(spec["Labels"].Map.Where(label => label.Key != SwarmNames.StackLabel))),
        ("hostname", Word(spec["Hostname"])), ("working_dir", Word(spec["Dir"])), ("user", Word(spec["User"])),
        ("group_add", Words(spec["Groups"])), ("init", Switch(spec["Init"])), ("tty", Switch(spec["TTY"])),
        ("stdin_open", Switch(spec["OpenStdin"])), ("read_only", Switch(spec["ReadOnly"])),
        ("stop_signal", Word(spec["StopSignal"])), ("sysctls", Pairs(spec["Sysctls"].Map)),
        ("stop_grace_period", spec["StopGracePeriod"].Exists ? Period(spec["StopGracePeriod"]) ?? "0s" : null),
        ("cap_add", Words(spec["CapabilityAdd"])), ("cap_drop", Words(spec["CapabilityDrop"])),
        ("oom_score_adj", Count(spec["OomScoreAdj"])), ("dns", Words(spec["DNSConfig"]["Nameservers"])),
        ("dns_search", Words(spec["DNSConfig"]["Search"])), ("dns_opt", Words(spec["DNSConfig"]["Options"])),
        ("extra_hosts", Json.List(spec["Hosts"].Texts.Select(Escape).SelectMany(WriteHosts))),
        ("ulimits", Json.Map(spec["Ulimits"].Items, limit => limit["Name"].Text, WriteUlimit)),
        ("healthcheck", WriteCheck(spec["Healthcheck"])), ("volumes", Each(spec["Mounts"], WriteMount)),
        ("secrets", Each(spec["Secrets"], file => WriteFile(file, "Secret", "/run/secrets", _secrets))),
        ("configs", Each(spec["Configs"], file => WriteFile(file, "Config", "/", _configs))))!;

    private string DeclareNetwork(RequestJson attachment)
    {
        var network = NameSearch.Find(_known, attachment["Target"].Text, n => NetworkView.Of(n).Id, n =>
            n.Id, "network");
        var key = network.Stack == Stack ? network.Name : KeyFor(network.Id);
        _networks[key] = new JsonObject { ["name"] = network.Id, ["external"] = network.Stack != Stack };
        return key;
    }

    // The keys for STACK_data and data must differ, because they are two objects.
    private string KeyFor(string name) => WithoutStack(name) is var own && own != name && Names.IsGood(own) ? own
        : $"external-{SwarmNames.IdOf("key", name)}";

    private JsonObject? WriteAttachment(RequestJson attachment) =>
        Section(("aliases", Json.List(attachment["Aliases"].Texts.Where(alias => alias != Name).Select(Escape))));

    private JsonObject? WriteMount(RequestJson mount)
    {
        var type = mount["Type"].OneOf("volume", "bind", "tmpfs") is { Length: > 0 } chosen ? chosen : "volume";
        var (source, volume, tmpfs) = (mount["Source"], mount["VolumeOptions"], mount["TmpfsOptions"]);
        if (type == "bind" && !source.Text.StartsWith('/'))
            throw source.Refuse("an absolute path");
        mount.Ignore("Consistency");
        return Section(
            ("type", type), ("target", Word(mount["Target"])), ("read_only", Switch(mount["ReadOnly"])),
            ("source", type == "volume" && source.Text.Length > 0 ? DeclareVolume(source, volume) : Word(source)),
            ("volume", Section(("nocopy", Switch(volume["NoCopy"])), ("subpath", Word(volume["Subpath"])))),
            ("bind", Section(("propagation", Word(mount["BindOptions"]["Propagation"])))),
            ("tmpfs", Section(("size", Count(tmpfs["SizeBytes"])), ("mode", Count(tmpfs["Mode"])))));
    }

    private string DeclareVolume(RequestJson name, RequestJson options)
    {
        var (key, driver) = (KeyFor(name.Text), options["DriverConfig"]);
        _volumes[key] = Section(
            ("name", name.Text == $"{Stack}_{key}" ? null : Word(name)), ("driver", Word(driver["Name"])),
            ("driver_opts", Pairs(driver["Options"].Map)),
            ("labels", Pairs(options["Labels"].Map.Where(label => label.Key != SwarmNames.StackLabel))));
        return key;
    }

    private static JsonObject? WriteFile(RequestJson reference, string kind, string directory, JsonObject declared)
    {
        var (name, file) = (reference[$"{kind}Name"], reference["File"]);
        reference.Ignore($"{kind}ID");
        declared[name.Text] = Json.One("external", true);
        return Section(
            ("source", Word(name)), ("target", Escape(Path.Combine(directory, file["Name"].Text))),
            ("uid", Word(file["UID"])), ("gid", Word(file["GID"])), ("mode", Count(file["Mode"])));
    }

    private static JsonObject? WritePort(RequestJson port) => Section(
        ("target", port["TargetPort"].Number), ("published", Count(port["PublishedPort"])),
        ("protocol", Word(port["Protocol"])), ("mode", Word(port["PublishMode"])));

    private static JsonObject? WriteCheck(RequestJson check) => Section(
        ("test", Words(check["Test"])), ("interval", Period(check["Interval"])), ("timeout", Period(check["Timeout"])),
        ("retries", Count(check["Retries"])), ("start_period", Period(check["StartPeriod"])),
        ("start_interval", Period(check["StartInterval"])));

    private static JsonObject? WriteUlimit(RequestJson limit) =>
        Section(("soft", limit["Soft"].Number), ("hard", limit["Hard"].Number));

    private static IEnumerable<string> WriteHosts(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var address, .. var names]
            ? names.Select(name => $"{name}:{address}") : [];
}
