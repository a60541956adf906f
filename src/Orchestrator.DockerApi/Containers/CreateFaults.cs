using System.Net;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Model.Specs;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Finds the settings of a new container that Docker refuses with the status 400, and uses its words.
/// </summary>
internal static class CreateFaults
{
    private const string OfContainer = "container:";
    private const long MinCheckNs = 1_000_000;

    public static IEnumerable<string> Find(RequestJson body)
    {
        var host = body["HostConfig"];
        return OfProcess(body).Concat(OfCheck(body["Healthcheck"], "Healthcheck")).Concat(OfNetworkMode(body, host))
            .Concat(OfHost(host)).Concat(OfNamespaces(host)).Concat(LimitFaults.Find(host))
            .Concat(OfCapabilities(host, "CapAdd")).Concat(OfCapabilities(host, "CapDrop"))
            .Concat(host["ExtraHosts"].Texts.SelectMany(OfExtraHost)).Concat(MountFaults.Find(host));
    }

    /// <param name="title">Docker's name for the check, which differs between containers and services.</param>
    public static IEnumerable<string> OfCheck(RequestJson check, string title)
    {
        foreach (var name in (string[])["Interval", "Timeout", "StartPeriod", "StartInterval"])
            if (check[name].Number is < MinCheckNs and not 0)
                yield return $"{name} in {title} cannot be less than 1ms; its unit is the nanosecond";
        if (check["Retries"].Number < 0)
            yield return $"Retries in {title} cannot be negative";
    }

    private static IEnumerable<string> OfProcess(RequestJson body)
    {
        if (!body.Exists)
            yield return "invalid JSON: got EOF while reading request body";
        if (!body.Names.Any())
            yield return "config cannot be empty in order to create a container";
        // The value is left out, because it could be a password.
        if (body["Env"].Texts.Any(variable => variable is "" or ['=', ..]))
            yield return "invalid environment variable: it has no name";
        if (body["WorkingDir"].Text is [not '/', ..] directory)
            yield return $"the working directory '{directory}' is invalid, it needs to be an absolute path";
        if (body["StopSignal"].Text is [_, ..] signal && !Signals.TryParse(signal, out _))
            yield return $"invalid signal: {signal}; expected a name such as SIGTERM or a number from 1 to 64";
    }

    private static IEnumerable<string> OfNetworkMode(RequestJson body, RequestJson host)
    {
        const string words = "conflicting options";
        var mode = host["NetworkMode"].Text;
        if (host["UTSMode"].Text == "host" && body.HasValue("Hostname"))
            yield return $"{words}: hostname and the UTS mode";
        if (mode == "host" && host.HasValue("Links"))
            yield return $"{words}: host type networking can't be used with links";
        if (!mode.StartsWith(OfContainer, StringComparison.Ordinal))
            yield break;
        if (mode == OfContainer)
            yield return "Invalid network mode: invalid container format; expected container:NAME";
        if (body.HasValue("Hostname"))
            yield return $"{words}: hostname and the network mode";
        if (host.HasValue("Links"))
            yield return $"{words}: container type network can't be used with links";
        if (host.HasValue("Dns"))
            yield return $"{words}: dns and the network mode";
        if (host.HasValue("ExtraHosts"))
            yield return $"{words}: custom host-to-IP mapping and the network mode";
        if (host["PortBindings"].Names.Any() || host["PublishAllPorts"].IsTrue)
            yield return $"{words}: port publishing and the container type network mode";
    }

    private static IEnumerable<string> OfHost(RequestJson host)
    {
        string[] runtimes = ["orc-runtime", "runc", IsolationLevels.UserRuntime, IsolationLevels.SandboxRuntime];
        if (host["Runtime"].Text is [_, ..] runtime && !runtimes.Contains(runtime))
            yield return $"unknown or invalid runtime name: {runtime}; expected {string.Join(" or ", runtimes)}";
        if (host["AutoRemove"].IsTrue && host["RestartPolicy"]["Name"].Text is not ("" or "no"))
            yield return "can't create 'AutoRemove' container with restart policy; leave one of them out";
        if (host["MemorySwap"].Number > 0 && host["Memory"].Number == 0)
            yield return "You should always set the Memory limit when using Memoryswap limit, because it counts both";
        if (host["OomScoreAdj"].Number is (< -1000 or > 1000) and var score)
            yield return $"Invalid value {score}, range for oom score adj is [-1000, 1000]";
        if (host["ShmSize"].Number < 0)
            yield return "SHM size can not be less than 0";
        if (host["Annotations"].Names.Contains(""))
            yield return "invalid Annotations: the empty string is no name";
    }

    private static IEnumerable<string> OfNamespaces(RequestJson host)
    {
        if (host["PidMode"].Text.Split(':', 2) is not (["" or "host"] or ["container", not ""]))
            yield return $"invalid PID mode: {host["PidMode"].Text}; expected host or container:NAME";
        if (host["IpcMode"].Text is not ("" or "host" or "private" or "shareable") and var ipc)
            yield return $"invalid IPC mode: {ipc}; expected host, private or shareable";
        if (host["UTSMode"].Text is not ("" or "host") and var uts)
            yield return $"invalid UTS mode: {uts}; expected host";
        if (host["CgroupnsMode"].Text is not ("" or "host" or "private") and var cgroup)
            yield return $"invalid cgroup namespace mode: {cgroup}; expected host or private";
    }

    private static IEnumerable<string> OfCapabilities(RequestJson host, string field) =>
        from text in host[field].Texts
        let name = (text.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? "" : "CAP_") + text.ToUpperInvariant()
        where name != "CAP_ALL" && !KnownCapabilities.All.Contains(name)
        select $"invalid {field}: unknown capability: \"{name}\"; expected a name such as NET_ADMIN, or ALL";

    private static IEnumerable<string> OfExtraHost(string entry)
    {
        if (entry.Split([':', '='], 2) is not [not "", var address])
            yield return $"bad format for add-host: \"{entry}\"; expected NAME:ADDRESS";
        else if (address != "host-gateway" && !IPAddress.TryParse(address.Trim('[', ']'), out _))
            yield return $"invalid IP address in add-host: \"{address}\"; expected an address or host-gateway";
    }
}
