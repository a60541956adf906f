using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

internal static class WhyCommand
{
    public static Command Create(Shell shell)
    {
        var replica = new Argument<string>("REPLICA")
        {
            Description = "SERVICE.SLOT or an id; the first characters of an id are enough",
        };
        var command = new Command("why", "Show for each node why it could or could not run a replica") { replica };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var answer = await session.Api.WhyReplicaAsync(new WhyReplicaRequest { Replica = parse.GetRequiredValue(replica) }, cancellationToken: cancellation);
            if (!session.Json)
                session.Out.Write(Headline(answer) + "\n" + Line(answer.Sleep) + Line(answer.Size));
            session.Show(() => JsonOutput.Of(answer), () => Table(answer));
            if (!session.Json)
                session.Out.Write(Remedies(answer));
            return ExitCode.Done;
        });
    }

    private static string Line(string text) => text.Length > 0 ? Text.OneLine(text) + "\n" : "";

    private static string Remedies(WhyReplicaResponse answer) => string.Concat(
        from node in answer.Nodes
        where node.Remedy.Length > 0
        group node.Hostname by node.Remedy into nodes
        select Text.OneLine($"to run it on {string.Join(", ", nodes)}: {nodes.Key}") + "\n");

    private static string Headline(WhyReplicaResponse answer)
    {
        var replica = answer.Replica;
        var name = $"{replica.Stack}/{Text.Name(replica)} ({Text.ShortId(replica.Id)})";
        var where = answer.Nodes.FirstOrDefault(n => n.Current)?.Hostname ?? replica.NodeId;
        var reason = Text.Reason(replica) is { Length: > 0 } words ? $": {Text.OneLine(words)}" : "";
        return where.Length > 0 ? $"{name} is on {where}, {Text.State(replica)}{reason}" : $"{name} has no node{reason}";
    }

    /// <summary>Lists the nodes that can run the replica, in the order of the scheduler's preference, and then the
    /// others.</summary>
    private static Table Table(WhyReplicaResponse answer)
    {
        var fields = answer.Nodes.SelectMany(n => n.Groups).Select(g => g.Field).Distinct().ToList();
        var table = new Table(["NODE", "", .. fields.Select(f => f.ToUpperInvariant()), "OF SERVICE", "FREE", "REPLICAS", "REFUSES"]);
        foreach (var node in answer.Nodes)
            table.Add([node.Hostname, node.Current ? "here" : "", .. fields.Select(f => Group(node, f)), Number(node.OfService), Free(node), Number(node.Live), Against(node)]);
        return table;
    }

    private static string Against(NodeVerdict node) =>
        node is { Refusal.Length: 0, StartFailure.Length: > 0 }
            ? "nothing, but it is the last choice, because replicas failed to start there: "
                + $"{Text.OneLine(node.StartFailure)}"
            : node.Drawback.Length > 0 ? $"nothing, but {Text.OneLine(node.Drawback)}" : node.Refusal;

    private static string Group(NodeVerdict node, string field) =>
        node.Groups.FirstOrDefault(g => g.Field == field) is { } group ? $"{(group.Value.Length > 0 ? group.Value : "(none)")}: {Number(group.Replicas)}" : "";

    // Returns the free resources of a node in percent. This is the average of the free part of the CPUs and the free
    // part of the memory.
    private static string Free(NodeVerdict node) => $"{Number(node.FreePermille / 20)} %";

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}
