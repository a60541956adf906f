using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements `orc endpoint`, which shows the addresses of services and their backends.</summary>
internal static class EndpointCommands
{
    public static Command Create(Shell shell) =>
        new("endpoint", "Show the addresses of services and their backends") { List(shell), Inspect(shell) };

    private static Command List(Shell shell)
    {
        var stack = new Argument<string?>("STACK")
        {
            Description = "show only this stack",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("ls", "List the addresses and ports of services, and how many backends each has")
            { stack };
        command.Aliases.Add("list");
        return shell.OnList(command, async (session, parse, cancellation) =>
        {
            var endpoints = await AskAsync(session, new ListEndpointsRequest { Stack = parse.GetValue(stack) ?? "" }, cancellation);
            return session.Show(() => JsonOutput.List(endpoints, JsonOutput.Of), () => Table(endpoints));
        });
    }

    private static Command Inspect(Shell shell)
    {
        var service = new Argument<string>("SERVICE") { Description = ServiceCommands.Names };
        return shell.On(
            new Command(
                "inspect", "Show the backends of a service, whether they get traffic, and their open connections")
                { service }, async (session, parse, cancellation) =>
        {
            var name = parse.GetRequiredValue(service);
            var found = await AskAsync(session, new ListEndpointsRequest { Service = name, Connections = true }, cancellation);
            if (found.Count == 0)
                throw new RefusedException(
                    $"service {name} has no address, because it is on no network (see `network_mode` in its compose "
                    + "file)");
            if (!session.Json)
                session.Out.Write($"{found[0].Stack}/{found[0].Service}: {Addresses(found[0])}{(Ports(found[0]) is { Length: > 0 } ports ? $"; {ports}" : "")}\n");
            return session.Show(() => JsonOutput.Of(found[0]), () => Backends(found[0]));
        });
    }

    private static async Task<IReadOnlyList<EndpointStatus>> AskAsync(Session session, ListEndpointsRequest request, CancellationToken cancellation) =>
        (await session.Api.ListEndpointsAsync(request, cancellationToken: cancellation)).Endpoints;

    private static Table Table(IReadOnlyList<EndpointStatus> endpoints)
    {
        var table = new Table("STACK", "SERVICE", "ADDRESS", "PORTS", "TRAFFIC TO");
        foreach (var endpoint in endpoints)
            table.Add(
                endpoint.Stack, endpoint.Service, Addresses(endpoint), Ports(endpoint),
                string.Create(CultureInfo.InvariantCulture, $"{endpoint.Backends.Count(b => b.Serving)} of {endpoint.Backends.Count}"));
        return table;
    }

    private static Table Backends(EndpointStatus endpoint)
    {
        var table = new Table("REPLICA", "NODE", "ADDRESS", "STATE", "TRAFFIC", "CONNECTIONS", "WHY");
        foreach (var backend in endpoint.Backends)
        {
            var replica = backend.Replica;
            var addresses = endpoint.Addresses.Select(a => replica.Observed?.Addresses.GetValueOrDefault(a.NetworkId)).OfType<string>();
            table.Add(
                Text.Name(replica), backend.Hostname, string.Join(", ", addresses), Text.State(replica) + (replica.Desired == DesiredState.DesiredShutdown ? ", stopping" : ""),
                backend.Serving ? backend.Canary ? "as a canary" : "yes" : "no",
                    backend.Counted ? backend.Connections.ToString(CultureInfo.InvariantCulture) : "?",
                    Text.Reason(replica));
        }
        return table;
    }

    private static string Addresses(EndpointStatus endpoint) =>
        string.Join(", ", endpoint.Addresses.Select(a => $"{a.VirtualIp}{(a.VirtualIpv6.Length > 0 ? $" and {a.VirtualIpv6}" : "")} on {a.NetworkId}"));

    private static string Ports(EndpointStatus endpoint) => Text.Ports(endpoint.Ports, endpoint.Http);
}
