using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.DockerSpecs;

/// <summary>Writes the parts of a service of Swarm as those of a compose file. The caller declares the objects that
/// they name.</summary>
public static class ServiceSection
{
    /// <summary>Writes a ContainerSpec without its mounts, secrets and configs.</summary>
    public static JsonObject WriteContainer(RequestJson spec, string image) => Section(
        ("image", Escape(image)), ("command", Words(spec["Args"])),
        ("entrypoint", Words(spec["Command"])), ("environment", Pairs(spec["Env"].Variables)),
        ("labels", Pairs(SwarmNames.RemoveStackLabel(spec["Labels"].Map))),
        ("hostname", Word(spec["Hostname"])), ("working_dir", Word(spec["Dir"])), ("user", Word(spec["User"])),
        ("group_add", Words(spec["Groups"])), ("init", Switch(spec["Init"])), ("tty", Switch(spec["TTY"])),
        ("stdin_open", Switch(spec["OpenStdin"])), ("read_only", Switch(spec["ReadOnly"])),
        ("stop_signal", Word(spec["StopSignal"])), ("sysctls", Pairs(spec["Sysctls"].Map)),
        ("stop_grace_period", spec["StopGracePeriod"].Exists ? Period(spec["StopGracePeriod"]) ?? "0s" : null),
        ("cap_add", Words(spec["CapabilityAdd"])), ("cap_drop", Words(spec["CapabilityDrop"])),
        ("oom_score_adj", Count(spec["OomScoreAdj"])), ("dns", Words(spec["DNSConfig"]["Nameservers"])),
        ("dns_search", Words(spec["DNSConfig"]["Search"])), ("dns_opt", Words(spec["DNSConfig"]["Options"])),
        ("extra_hosts", Json.List(spec["Hosts"].Texts.Select(Escape).SelectMany(WriteHosts))),
        ("ulimits", WriteUlimits(spec["Ulimits"])), ("healthcheck", WriteCheck(spec["Healthcheck"])))!;

    /// <param name="declareVolume">Returns the key of a volume by its name and its VolumeOptions.</param>
    public static JsonObject? WriteMount(RequestJson mount, Func<RequestJson, RequestJson, string> declareVolume)
    {
        var type = mount["Type"].OneOf("volume", "bind", "tmpfs") is { Length: > 0 } chosen ? chosen : "volume";
        var (source, volume, tmpfs) = (mount["Source"], mount["VolumeOptions"], mount["TmpfsOptions"]);
        if (type == "bind" && !source.Text.StartsWith('/'))
            throw source.Refuse("an absolute path");
        mount.Ignore("Consistency");
        return Section(
            ("type", type),
            ("source", type == "volume" && source.Text.Length > 0 ? declareVolume(source, volume) : Word(source)),
            ("target", Word(mount["Target"])), ("read_only", Switch(mount["ReadOnly"])),
            ("volume", Section(("nocopy", Switch(volume["NoCopy"])), ("subpath", Word(volume["Subpath"])))),
            ("bind", Section(("propagation", Word(mount["BindOptions"]["Propagation"])))),
            ("tmpfs", Section(("size", Count(tmpfs["SizeBytes"])), ("mode", Octal(tmpfs["Mode"])))));
    }

    /// <param name="declare">Returns the key of the secret or config by its name.</param>
    public static JsonObject? WriteFile(RequestJson reference, SecretKind kind, Func<RequestJson, string> declare)
    {
        var file = reference["File"];
        var directory = kind == SecretKind.Secret ? "/run/secrets/" : "/";
        reference.Ignore($"{kind}ID");
        return Section(
            ("source", declare(reference[$"{kind}Name"])),
            ("target", Escape(file["Name"].Text.StartsWith('/') ? file["Name"].Text : directory + file["Name"].Text)),
            ("uid", Word(file["UID"])), ("gid", Word(file["GID"])),
            ("mode", file["Mode"].Number == SecretRules.UsualMode ? null : Octal(file["Mode"])));
    }

    /// <param name="unnumbered">The published port for a port that has none.</param>
    public static JsonObject? WritePort(RequestJson port, string? unnumbered) => Section(
        ("target", port["TargetPort"].Number), ("published", Count(port["PublishedPort"]) ?? unnumbered),
        ("protocol", Word(port["Protocol"])), ("mode", Word(port["PublishMode"])));

    public static JsonObject? WriteLogging(RequestJson driver) =>
        Section(("driver", Word(driver["Name"])), ("options", Pairs(driver["Options"].Map)));

    public static JsonObject? WriteCheck(RequestJson check) => Section(
        ("test", Words(check["Test"])), ("interval", Period(check["Interval"])), ("timeout", Period(check["Timeout"])),
        ("retries", Count(check["Retries"])), ("start_period", Period(check["StartPeriod"])),
        ("start_interval", Period(check["StartInterval"])));

    public static JsonObject WriteUlimits(RequestJson limits) => Json.Map(
        limits.Items, limit => limit["Name"].Text,
        limit => Section(("soft", limit["Soft"].Number), ("hard", limit["Hard"].Number)));

    private static IEnumerable<string> WriteHosts(string line) =>
        line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var address, .. var names]
            ? names.Select(name => $"{name}:{address}") : [];
}
