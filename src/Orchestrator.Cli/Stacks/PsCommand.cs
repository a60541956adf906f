using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc ps</c>, and Swarm's words for it.</summary>
internal sealed class PsCommand
{
    private readonly PsOptions _options = new PsOptions
    {
        Last = Flag.Number("--last", "show only so many, the newest first"),
    };

    private readonly Option<string?> _service = Flag.Text("--service", "SERVICE", "show only this service", "-s");
    private readonly Option<string?> _node = Flag.Text("--node", "NODE", "show only this node", "-n");
    private readonly Option<bool> _nodeIds = new Option<bool>("--no-resolve") { Hidden = true };

    private readonly Argument<string?> _subject;

    private PsCommand(string subject) => _subject = new Argument<string?>(subject)
    {
        Description = "show only this stack, or else the service of this name", Arity = ArgumentArity.ZeroOrOne,
    };

    public static Command Create(Shell shell)
    {
        var ps = new PsCommand("STACK");
        var command = new Command("ps", "List replicas with their nodes, and this machine's containers")
        {
            ps._subject, ps._service, ps._node, ps._nodeIds,
        };
        ps._options.AddTo(command);
        return shell.OnList(command, ps.RunAsync);
    }

    /// <summary>Creates the verb <c>ps</c> of a group. As in Swarm, it includes the replicas that have ended.</summary>
    /// <param name="subject">STACK, SERVICE or NODE.</param>
    public static Command CreateFor(Shell shell, string subject)
    {
        var ps = new PsCommand(subject);
        var command = new Command("ps", "List replicas") { ps._subject, ps._nodeIds };
        (command.Hidden, ps._subject.Description) = (true, "show only its replicas");
        return shell.OnList(command, async (session, parse, stop) =>
        {
            var name = parse.GetValue(ps._subject) ?? "";
            var request = new ListReplicasRequest
            {
                Stack = subject == "STACK" ? name : "", Node = subject == "NODE" ? name : "", All = true,
                Service = subject == "SERVICE" ? await ServiceNames.CompleteAsync(session, name, stop) : "",
            };
            return ps.Show(session, parse, await ListedReplicas.GetAsync(session, request, stop), null, []);
        });
    }

    /// <summary>Returns whether a filter asks for replicas that have ended, which then needs no <c>--all</c>.</summary>
    public static bool AsksForEnded(Listing listing) =>
        listing.Filters.Any(filter => filter is "status=exited" || filter.Split('=')[0] == "exited");

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var request = new ListReplicasRequest
        {
            Stack = parse.GetValue(_subject) ?? "", Service = parse.GetValue(_service) ?? "",
            Node = parse.GetValue(_node) ?? "", All = _options.HasEnded(parse) || AsksForEnded(session.Listing),
        };
        var ofMachine = !session.IsLaptop && session.HasEngine && request is { Stack: "", Service: "", Node: "" };
        // Scripts pass such a list to `orc rm` or `orc stop`, which know only the containers of this machine.
        var isLocal = ofMachine && (session.Listing.IsForScripts || session.Listing.Filters.Count > 0);
        var local = ofMachine ? await ListCommands.ListAsync(session, _options, parse, stop) : [];
        if (isLocal)
            return ListCommands.Show(session, local);
        var listed = await ListedReplicas.GetAsync(session, request, stop);
        if (listed.IsEmpty && await NameServiceAsync(session, request, stop))
            listed = await ListedReplicas.GetAsync(session, request, stop);
        if (session.Json || !listed.IsEmpty || local.Count == 0)
            Show(session, parse, listed, _options.CountOf(parse), local, hasEnded: request.All);
        if (session.Json || local.Count == 0)
            return ExitCode.Done;
        session.Out.Write(listed.IsEmpty ? "" : "\n");
        return ListCommands.Show(session, local);
    }

    private int Show(
        Session session, ParseResult parse, ListedReplicas listed, int? count, List<LocalContainer> local,
        bool hasEnded = true)
    {
        var isPlain = session.Listing is { IsForScripts: false, Filters.Count: 0 };
        listed = parse.GetValue(_nodeIds) ? listed with { Hostnames = new Dictionary<string, string>() } : listed;
        var filters = session.Listing.FiltersByName;
        session.TakeFilters();
        // A script takes each row for a container that runs, so it gets no last word of an ended one.
        var replicas = InOrder(listed.Replicas).Where(replica => isPlain || hasEnded || replica.IsLive()).ToList();
        if (filters.Count > 0)
            replicas = [.. replicas.Zip(List(listed, replicas, true).ListRows())
                .Where(pair => pair.Second.Matches(filters)).Select(pair => pair.First)];
        if (count is not null)
            replicas = [.. replicas.OrderByDescending(replica => replica.CreatedRevision).Take(count.Value)];
        var table = List(listed, replicas, session.Listing.IsWhole);
        foreach (var (job, words) in isPlain && count is null ? listed.Jobs : [])
            table.Add("", job.Stack, job.Name, "", "scheduled", "", Text.Image(job.Spec.Container), "", words);
        return session.Show(() => Json(replicas, listed.Hostnames, local), () => table);
    }

    // Turns the name of a stack that does not exist into that of a service, if there is one.
    private static async Task<bool> NameServiceAsync(Session session, ListReplicasRequest asked, CancellationToken stop)
    {
        if (asked is not { Stack.Length: > 0, Service: "" } || (!session.HasContext && session.HasEngine))
            return false;
        var known = await ServiceNames.ReadAsync(session, stop);
        var name = asked.Stack;
        if (known.TryFind($"{name}/") is not null || known.TryFind(name) is not { IsStack: false } found)
            return false;
        (asked.Stack, asked.Service) = (found.Stack, found.FullName);
        return true;
    }

    /// <summary>Returns the replicas of the cluster, followed by the containers of this machine. Containers of this
    /// machine have the field "container" with the value true.</summary>
    private static JsonArray Json(IEnumerable<Replica> replicas, IReadOnlyDictionary<string, string> hostnames, IEnumerable<LocalContainer> local)
    {
        var list = JsonOutput.List(replicas, r => Json(r, hostnames));
        foreach (var container in local)
        {
            var json = JsonOutput.Of(container);
            json["container"] = true;
            list.Add((JsonNode)json);
        }
        return list;
    }

    /// <summary>Returns the replica as the server describes it, with the node's hostname. The spec is left out, because
    /// <c>orc service inspect</c> shows it.</summary>
    public static JsonObject Json(Replica replica, IReadOnlyDictionary<string, string> hostnames)
    {
        replica.Observed ??= new Observed();
        var json = JsonOutput.Of(replica);
        json.Remove("spec");
        json["node"] = hostnames.GetValueOrDefault(replica.NodeId, "");
        return json;
    }

    private static Table List(ListedReplicas listed, List<Replica> replicas, bool isWhole)
    {
        var table = new Table("ID", "STACK", "REPLICA", "NODE", "STATE", "SINCE", "IMAGE", "PORTS", "WHY");
        foreach (var replica in replicas)
        {
            var service = listed.Services.GetValueOrDefault(replica.ServiceId);
            var isStopping = replica.IsLive() && replica.Desired == DesiredState.DesiredShutdown;
            table.Add(
                isWhole ? replica.Id : Text.ShortId(replica.Id), replica.Stack, Text.Name(replica),
                listed.Hostnames.GetValueOrDefault(replica.NodeId, replica.NodeId),
                Text.State(replica) + (isStopping ? ", stopping" : ""), Text.Age(Since(replica)),
                Text.Image(replica.Spec?.Container),
                replica.IsLive() && (service?.Spec ?? replica.Spec) is { } spec ? Text.Ports(spec) : "",
                Text.Reason(replica));
            table.Describe(() => AddSwarmFields(ReplicaContainers.FactsOf(replica, service, isWhole), replica, listed));
        }
        return table;
    }

    private static RowFacts AddSwarmFields(RowFacts facts, Replica replica, ListedReplicas listed)
    {
        facts.Fields["Node"] = listed.Hostnames.GetValueOrDefault(replica.NodeId, replica.NodeId);
        facts.Fields["DesiredState"] = replica.Desired == DesiredState.DesiredShutdown ? "Shutdown" : "Running";
        facts.Fields["CurrentState"] = $"{replica.State()} {Text.Age(Since(replica))} ago";
        facts.Fields["Error"] = replica.Observed?.Message ?? "";
        return facts;
    }

    public static IEnumerable<Replica> InOrder(IEnumerable<Replica> replicas) => replicas
        .OrderBy(r => r.Stack, StringComparer.Ordinal).ThenBy(r => r.Service, StringComparer.Ordinal).ThenBy(r => r.Slot).ThenByDescending(r => r.CreatedMs)
        .ThenBy(r => r.Id, StringComparer.Ordinal);

    public static long Since(Replica replica) => replica.Observed switch
    {
        { FinishedMs: > 0 } ended => ended.FinishedMs,
        { StartedMs: > 0 } started => started.StartedMs,
        _ => replica.CreatedMs,
    };
}
