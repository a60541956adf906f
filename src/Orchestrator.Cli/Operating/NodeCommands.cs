using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Setup;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

internal static class NodeCommands
{
    public static Command Create(Shell shell) => new("node", "Add, list, drain, label and remove nodes")
    {
        SetupCommands.Add(shell), List(shell), Inspect(shell), Label(shell), Remove(shell),
        DrainCommand.Create(shell), Activate(shell), NodeStatsCommand.Create(shell),
    };

    /// <summary>Returns the hostnames of nodes by their ids.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> HostnamesAsync(Session session, CancellationToken cancellation) =>
        (await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation)).Nodes.ToDictionary(n => n.Id, n => n.Hostname);

    private static Command List(Shell shell) =>
        shell.OnList(new Command("ls", "List nodes"), async (session, _, cancellation) =>
    {
        var answer = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation);
        var nodes = answer.Nodes.OrderBy(n => n.Hostname, StringComparer.Ordinal).ToList();
        // Print the problems of nodes as separate messages on the error stream, because they are too long for a column
        // of the table.
        foreach (var trouble in answer.Troubles)
            session.Error.WriteLine($"{nodes.Find(n => n.Id == trouble.NodeId)?.Hostname ?? trouble.NodeId}: {Text.OneLine(trouble.Message)}");
        foreach (var node in nodes.Where(node => !node.IsFit() && (node.Answers() || node.Condition.GivenUp)))
            session.Error.WriteLine($"{node.Hostname}: {Text.OneLine(node.Condition.Message)}");
        if (LockCommands.Waiting(answer.LockedServers) is { } locked)
            session.Warn([locked]);
        return session.Show(() => JsonOutput.List(nodes, JsonOutput.Of), () => Table(nodes));
    });

    private static Command Inspect(Shell shell)
    {
        var name = Name();
        return shell.On(new Command("inspect", "Show everything about a node, as JSON") { name }, async (session, parse, cancellation) =>
        {
            var wanted = parse.GetRequiredValue(name);
            var nodes = (await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation)).Nodes;
            var node = nodes.FirstOrDefault(n => n.Id == wanted) ?? nodes.FirstOrDefault(n => n.Hostname == wanted)
                ?? throw new RefusedException($"there is no node \"{wanted}\"; `orc node ls` lists them");
            session.Out.Write(JsonOutput.Text(JsonOutput.Of(node)));
            return ExitCode.Done;
        });
    }

    private static Command Activate(Shell shell)
    {
        var names = new Argument<string[]>("NODE") { Description = "hostnames or ids", Arity = ArgumentArity.OneOrMore };
        return shell.On(
            new Command("activate", "Allow new replicas on drained nodes again") { names },
            async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                await session.Api.UpdateNodeAsync(new UpdateNodeRequest { Node = name, Availability = Availability.Active }, cancellationToken: cancellation);
                session.Out.WriteLine($"node {name} takes replicas again");
            }
            return ExitCode.Done;
        });
    }

    private static Command Label(Shell shell)
    {
        var name = Name();
        var labels = new Argument<string[]>("LABEL") { Description = "NAME=VALUE sets, NAME- removes", Arity = ArgumentArity.OneOrMore };
        labels.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t => t.Value.IndexOf('=', StringComparison.Ordinal) is 0 or -1 && (!t.Value.EndsWith('-') || t.Value.Length == 1)))
                result.AddError($"got \"{token.Value}\"; expected NAME=VALUE to set a label, or NAME- to remove it");
        });
        var consent = new ConsentOptions();
        var command = new Command("label", "Set and remove labels of a node, for placement constraints")
        {
            name, labels,
        };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var request = new UpdateNodeRequest { Node = parse.GetRequiredValue(name) };
            foreach (var label in parse.GetRequiredValue(labels))
            {
                if (label.Split('=', 2) is [var key, var value])
                    request.SetLabels[key] = value;
                else
                    request.RemoveLabels.Add(label[..^1]);
            }
            Task<UpdateNodeResponse> UpdateAsync() =>
                session.Api.UpdateNodeAsync(request, cancellationToken: cancellation).ResponseAsync;
            var answer = await consent.CallAsync(session, parse, request.Accept, UpdateAsync, cancellation);
            session.Warn(answer.Warnings);
            session.Out.WriteLine($"node {answer.Node.Hostname}: {Labels(answer.Node)}");
            return ExitCode.Done;
        });
    }

    private static Command Remove(Shell shell)
    {
        var names = new Argument<string[]>("NODE") { Description = "hostnames or ids", Arity = ArgumentArity.OneOrMore };
        var force = new Option<bool>("--force")
        {
            Description = "the machine is off and stays off: replace its replicas at once, and let services with "
                + "volumes there start from a backup",
        };
        var command = new Command("rm", "Remove nodes that are down from the cluster") { names, force };
        var list = DryRunOption.ForEach(names, (dryRun, parse, name) => dryRun.RemoveAsync(
            "node", name, api => api.RemoveNodeAsync,
            new RemoveNodeRequest { Node = name, Force = parse.GetValue(force) }));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                var request = new RemoveNodeRequest { Node = name, Force = parse.GetValue(force) };
                var answer = await session.Api.RemoveNodeAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine($"node {name} removed");
                session.Warn(answer.Warnings);
                await TellLostVolumesAsync(session, name, cancellation);
                await TellLostServerAsync(session, name, cancellation);
            }
            return ExitCode.Done;
        });
    }

    private static async Task TellLostServerAsync(Session session, string node, CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        session.Warn(
            from server in info.Servers
            where server.Hostname == node && info.Unreachable.Any(lost => lost.ServerId == server.Id)
            select $"{node} is still a server, and counts for the quorum; if the machine is gone, run "
                + $"`orc cluster revoke server {node}`");
    }

    private static async Task TellLostVolumesAsync(Session session, string node, CancellationToken cancellation)
    {
        var volumes = await Cli.Volumes.ClusterVolumes.ListAsync(session, [], sizes: false, cancellation);
        session.Warn(volumes.Where(v => v.Copy is { LeftBehind: false, RemovedNode.Length: > 0 } && (v.Hostname == node || v.Copy.NodeId == node)).Select(v =>
            v.Standby is { HasLagMs: true }
            ? $"volume {v.Name} was on the removed node; `orc volume failover {v.Name}` continues with its standby"
            : $"volume {v.Name} was on the removed node, and the services that use it wait for it; "
            + (v.Standby is null ? "" : $"if a node has a copy, `orc volume failover {v.Name}` finds it; otherwise ")
            + "restore a backup with "
            + (v.RestoreAdvice.Length > 0 ? v.RestoreAdvice : $"`orc volume restore {v.Name} FILE --node NODE`")
            + $", or let them begin with an empty volume by `orc volume rm --force {v.Name}`"));
    }

    private static Table Table(IEnumerable<Node> nodes)
    {
        var table = new Table("ID", "HOSTNAME", "STATUS", "AVAILABILITY", "ADDRESS", "CPUS", "MEMORY", "RESOURCES", "VERSION", "LABELS");
        foreach (var node in nodes)
        {
            var description = node.Description ?? new NodeDescription();
            table.Add(
                Text.ShortId(node.Id), node.Hostname, Status(node), Available(node),
                description.OutboundOnly ? $"{description.Address} (outbound only)" : description.Address,
                (description.NanoCpus / 1e9m).ToString("0.##", CultureInfo.InvariantCulture), Amount.Bytes(description.MemoryBytes), Resources(description), description.Version,
                Labels(node));
            table.Describe(() => FactsOf(node));
        }
        return table;
    }

    private static RowFacts FactsOf(Node node)
    {
        var fields = new System.Text.Json.Nodes.JsonObject
        {
            ["ID"] = node.Id, ["Hostname"] = node.Hostname, ["Status"] = Status(node),
            ["Availability"] = Available(node), ["EngineVersion"] = node.Description?.Version ?? "",
        };
        var facts = RowFacts.Of(fields, node.Labels);
        (facts.Searched["name"], facts.Searched["node.label"]) = ([node.Hostname], facts.Searched["label"]);
        return facts;
    }

    private static string Resources(NodeDescription description) =>
        string.Join(", ", description.GenericResources.OrderBy(r => r.Key, StringComparer.Ordinal).Select(r => $"{r.Key}={r.Value}"));

    public static string Status(Node node) => node.Status switch
    {
        NodeStatus.NodeReady when node.IsSilent() => $"silent for {Text.Age(node.SilentSinceMs)}",
        NodeStatus.NodeReady when node.IsShuttingDown() => "shutting down",
        NodeStatus.NodeReady when !node.IsFit() => $"ready ({node.DescribeCondition()})",
        NodeStatus.NodeReady => "ready",
        NodeStatus.NodeDown when node.Condition is { GivenUp: true } =>
            $"down for {Text.Age(node.StatusSinceMs)}, broken",
        NodeStatus.NodeDown => $"down for {Text.Age(node.StatusSinceMs)}{(node.CutOff ? ", partition?" : "")}",
        _ => "unknown",
    };

    private static string Available(Node node) =>
        node.Availability.ToString().ToLowerInvariant() + (node.DrainDeadlineMs > 0 ? $" until {DateTimeOffset.FromUnixTimeMilliseconds(node.DrainDeadlineMs):HH:mm:ss}Z" : "");

    private static string Labels(Node node) =>
        string.Join(", ", node.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => l.Value.Length == 0 ? l.Key : $"{l.Key}={l.Value}"));

    private static Argument<string> Name() => new("NODE") { Description = "hostname or id" };
}
