using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent;
using Orchestrator.Agent.Hosting;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Http.Serving;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Registry;
using Orchestrator.Transport;

namespace Orchestrator.Daemon;

/// <summary>The command <c>orcd agent</c>, which makes this machine a node of a cluster and runs containers for
/// it.</summary>
internal sealed class AgentCommand
{
    // When systemd stops the agent, the agent gets this much time in addition to the time that its containers need.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(10);

    private readonly DaemonOptions _daemon = new();
    private readonly Option<string> _run = new("--run-dir")
    {
        Description = "runtime state and network namespaces; may be lost with a reboot", HelpName = "DIR", DefaultValueFactory = _ => "/run/orchestrator",
    };
    private readonly Option<IPAddress?> _advertise = new("--advertise", "--advertise-addr")
    {
        Description = "how other nodes reach this one (default: the address from which it reaches its servers)", HelpName = "IP|INTERFACE", CustomParser = ParseAddress,
    };
    private readonly Option<IPAddress?> _dataAddress = new("--data-addr", "--data-path-addr")
    {
        Description = "where the containers' traffic between nodes goes (default: as --advertise-addr)", HelpName = "IP|INTERFACE", CustomParser = ParseAddress,
    };
    private readonly Option<ushort> _dataPort = new("--data-port", "--data-path-port")
    {
        Description = "UDP port of this node for that traffic; beside Docker Swarm choose another one",
        HelpName = "PORT",
        DefaultValueFactory = _ => OverlayDevices.VxlanPort,
        CustomParser = ParseDataPort,
    };
    private readonly Option<bool> _outboundOnly = new Option<bool>("--outbound-only")
    {
        Description = "no other node can connect to this one, as behind a router at home; needs wireguard=on",
    };
    private readonly Option<ushort> _imagePort = new("--image-port")
    {
        Description = "TCP port at which other nodes copy images from this one; 0 turns this off",
        HelpName = "PORT",
        DefaultValueFactory = _ => ClusterPorts.Images,
        CustomParser = result => FlagValue.Read(
            result, "a number from 0 to 65535",
            text => text == "0" ? (ushort)0 : FlagValue.ParsePort(text)) ?? 0,
    };
    private readonly Option<string[]> _labels = new("--label") { Description = "label of this node, given at its first registration (repeatable)", HelpName = "KEY=VALUE" };
    private readonly Option<string> _runtime = new("--runtime")
    {
        Description = "container runtime (default: beside orcd)", HelpName = "PATH", DefaultValueFactory = _ => Path.Combine(AppContext.BaseDirectory, "orc-runtime"),
    };
    private readonly Option<string> _cgroupParent = new("--cgroup-parent")
    {
        Description = "parent cgroup of all containers", HelpName = "NAME", DefaultValueFactory = _ => "orchestrator",
    };
    private readonly Option<long?> _cpus = FlagValue.Cores(
        "--cpus", isNoneAllowed: false, "cores that the scheduler may give away (default: all)");
    private readonly Option<long?> _memory = FlagValue.Bytes(
        "--memory", 1, "memory that the scheduler may give away (default: all)");
    private readonly Option<long?> _reserveCpus = FlagValue.Cores(
        "--reserve-cpus", isNoneAllowed: true, "cores of these kept back for the machine itself (default: none)");
    private readonly Option<long?> _reserveMemory = FlagValue.Bytes(
        "--reserve-memory", 0,
        "memory of this that containers cannot use (default: a twentieth of the machine's, 128M to 1G)");
    private readonly Option<ushort> _logDays = new("--log-history-days")
    {
        Description = "keep the logs of removed replicas this long", HelpName = "N", DefaultValueFactory = _ => 7,
        CustomParser = result => FlagValue.Read(result, "a number from 1 to 65535", FlagValue.ParsePort) ?? 0,
    };
    private readonly Option<long?> _logBytes = FlagValue.Bytes(
        "--log-history-size", 0, "room for the logs of removed replicas (default: 1G)");
    private readonly Option<long?> _poolBytes = FlagValue.Bytes(
        "--pool-size", 256 << 20, "room for volumes with a standby and their snapshots (default: it grows)");
    private readonly DockerOptions _docker = new DockerOptions();
    private readonly Option<string[]> _resources = new("--resource")
    {
        Description = "countable resource that replicas may reserve, such as gpu=2 (repeatable)", HelpName = "NAME=N",
        DefaultValueFactory = _ => [],
    };
    private readonly Option<string?> _metrics = new("--metrics") { Description = "serve Prometheus metrics here, without TLS (default: off)", HelpName = "HOST:PORT" };
    private readonly Option<string[]> _http = new("--http")
    {
        Description = $"setting of the HTTP routes on this node (repeatable): {IngressSettings.Names}", HelpName = "NAME=VALUE", DefaultValueFactory = _ => [],
    };

    private AgentCommand()
    {
        _http.Validators.Add(result =>
        {
            try
            {
                IngressSettings.Parse(result.Tokens.Select(t => t.Value));
            }
            catch (FormatException e)
            {
                result.AddError($"--http {e.Message}");
            }
        });
        _labels.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t => t.Value.IndexOf('=', StringComparison.Ordinal) < 1))
                result.AddError($"--label {token.Value}: expected KEY=VALUE");
        });
        _resources.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t => ParseResource(t.Value) is null))
                result.AddError($"--resource {token.Value}: expected NAME=N, as in gpu=2");
        });
    }

    public static Command Create()
    {
        var agent = new AgentCommand();
        var command = new Command("agent", "Runs a worker. The first start needs --join and --token, later ones find both in the data directory.");
        agent._daemon.AddTo(command);
        foreach (var option in new Option[] { agent._run, agent._advertise, agent._dataAddress, agent._dataPort })
            command.Add(option);
        foreach (var option in new Option[] { agent._imagePort, agent._labels, agent._runtime, agent._cgroupParent })
            command.Add(option);
        foreach (var option in new Option[] { agent._cpus, agent._memory, agent._reserveCpus, agent._reserveMemory, agent._resources, agent._metrics, agent._http })
            command.Add(option);
        command.Add(agent._outboundOnly);
        command.Add(agent._logDays);
        command.Add(agent._logBytes);
        command.Add(agent._poolBytes);
        agent._docker.AddTo(command);
        command.SetAction((parsed, _) => agent.RunAsync(parsed));
        return command;
    }

    private Task<int> RunAsync(ParseResult parsed) => DaemonProcess.RunAsync(
        parsed.GetRequiredValue(_daemon.LogLevel), (loggers, stop) => ServeAsync(Options(parsed), loggers, stop), e => e is JoinException);

    private static async Task ServeAsync(AgentOptions options, ILoggerFactory loggers, CancellationToken stop)
    {
        SystemdNotify.Ready();
        try
        {
            await new AgentNode(options, loggers).RunAsync(stop);
        }
        finally
        {
            if (stop.IsCancellationRequested && await SystemState.IsStoppingAsync())
                await StopContainersAsync(options);
        }
    }

    // Stops the containers when the machine shuts down. Otherwise systemd would send SIGTERM to all of them, and wait a
    // minute and a half for those that ignore it.
    private static async Task StopContainersAsync(AgentOptions options)
    {
        using var engine = await ContainerEngine.OpenAsync(
            new EngineOptions(options.DataDirectory, options.RunDirectory, options.RuntimePath, options.CgroupParent));
        SystemdNotify.Extend(engine.LongestStop() + s_margin);
        await engine.StopAllAsync();
    }

    private AgentOptions Options(ParseResult parsed) => new()
    {
        DataDirectory = Path.GetFullPath(parsed.GetRequiredValue(_daemon.DataDirectory)),
        RunDirectory = Path.GetFullPath(parsed.GetRequiredValue(_run)),
        RuntimePath = Path.GetFullPath(parsed.GetRequiredValue(_runtime)),
        CgroupParent = parsed.GetRequiredValue(_cgroupParent).Trim('/'),
        Address = parsed.GetValue(_advertise),
        DataAddress = parsed.GetValue(_dataAddress),
        DataPort = parsed.GetValue(_dataPort),
        IsOutboundOnly = parsed.GetValue(_outboundOnly),
        ImagePort = parsed.GetValue(_imagePort),
        Hostname = parsed.GetValue(_daemon.Hostname) ?? Environment.MachineName,
        Servers = _daemon.Addresses(parsed),
        Token = _daemon.Token.Read(parsed) is { } token ? ParseToken(token) : null,
        Labels = (parsed.GetValue(_labels) ?? []).Select(l => l.Split('=', 2)).GroupBy(l => l[0]).ToDictionary(g => g.Key, g => g.Last()[1]),
        InsecureRegistries = parsed.GetRequiredValue(_daemon.InsecureRegistries).ToHashSet(),
        RegistryMirrors = [.. parsed.GetRequiredValue(_daemon.RegistryMirrors).Select(m => RegistryMirror.Parse(m)!)],
        IsShuttingDown = SystemState.IsStoppingAsync,
        Metrics = parsed.GetValue(_metrics),
        LogHistory = TimeSpan.FromDays(parsed.GetValue(_logDays)),
        LogHistoryBytes = parsed.GetValue(_logBytes) ?? AgentOptions.UsualLogHistoryBytes,
        PoolBytes = parsed.GetValue(_poolBytes) ?? 0,
        Docker = _docker.Read(parsed),
        RestartProgram = parsed.GetValue(_daemon.RestartProgram),
        HttpSettings = parsed.GetRequiredValue(_http),
        NanoCpus = parsed.GetValue(_cpus) ?? 0,
        MemoryBytes = parsed.GetValue(_memory) ?? 0,
        ReservedNanoCpus = parsed.GetValue(_reserveCpus),
        ReservedMemoryBytes = parsed.GetValue(_reserveMemory),
        Resources = parsed.GetRequiredValue(_resources).Select(r => ParseResource(r)!.Value).GroupBy(r => r.Name).ToDictionary(g => g.Key, g => g.Last().Count),
    };

    private static ushort ParseDataPort(ArgumentResult result) => FlagValue.Read(
        result, $"a number from 1 to 65535, and not {ClusterPorts.WireGuard}, which encrypted networks use",
        text => FlagValue.ParsePort(text) is { } port and not ClusterPorts.WireGuard ? port : (ushort?)null) ?? 0;

    private static (string Name, long Count)? ParseResource(string text) =>
        text.Split('=') is [var name, var number] && PlacementLimits.IsResourceName(name)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? (name, count)
            : null;

    private static JoinToken ParseToken(string text)
    {
        if (!JoinToken.TryParse(text, out var token, out var error))
            throw new JoinException(error, isFinal: true);
        return token.Role == Role.Agent ? token : throw new JoinException(
            "this join token is only for servers; use the one for agents, which begins with ORC-1-agent-",
            isFinal: true);
    }

    private static IPAddress? ParseAddress(ArgumentResult result)
    {
        if (NodeAddress.Parse(result.Tokens[0].Value) is { } address)
            return address;
        var option = (result.Parent as OptionResult)?.Option.Name;
        result.AddError($"{option} {result.Tokens[0].Value}: expected an IPv4 address, or an interface of this machine that has one");
        return null;
    }
}
