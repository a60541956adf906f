using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements `orc network`. Networks of stacks are created and removed with their stack. `orc network create`
/// creates networks that several stacks can use, as external networks in their compose files.</summary>
internal static class NetworkCommands
{
    public static Command Create(Shell shell) =>
        new("network", "Manage networks of the cluster, and connect containers of this machine")
    {
        List(shell), Inspect(shell), Make(shell), Remove(shell), Connect(shell), Disconnect(shell),
    };

    private static Command List(Shell shell)
    {
        var command = new Command("ls", "List networks and their free addresses");
        command.Aliases.Add("list");
        return shell.OnList(command, async (session, _, cancellation) =>
        {
            var networks = await ListAsync(session, "", cancellation);
            return session.Show(() => JsonOutput.List(networks, JsonOutput.Of), () => Table(networks));
        });
    }

    private static Command Inspect(Shell shell)
    {
        var names = Names();
        return shell.On(
            new Command("inspect", "Show networks and their members as JSON") { names },
            async (session, parse, cancellation) =>
        {
            var found = new JsonArray();
            foreach (var name in parse.GetRequiredValue(names))
                foreach (var network in await ListAsync(session, name, cancellation))
                    found.Add((JsonNode)JsonOutput.Of(network));
            session.Out.Write(JsonOutput.Text(found));
            return ExitCode.Done;
        });
    }

    private static Command Make(Shell shell)
    {
        var name = new Argument<string>("NETWORK");
        var subnets = Flag.Many(
            "--subnet", "10.50.0.0/16",
            "subnet, from /16 to /26 [a free /16]; with --ipv6 also an IPv6 subnet, from /64 to /96");
        var ipv6 = Flag.Switch("--ipv6", "besides IPv4");
        var isInternal = Flag.Switch("--internal", "no access to addresses outside the cluster");
        var labels = Flag.Many("--label", "NAME[=VALUE]", "label");
        var driver = Flag.Text("--driver", "overlay", "ignored: always overlay", "-d");
        var attachable = Flag.Switch("--attachable", "ignored: networks are always attachable");
        var options = Flag.Many("--opt", "encrypted", "encrypt the traffic between nodes with WireGuard");
        options.AcceptOnlyFromAmong("encrypted", "encrypted=true");
        driver.AcceptOnlyFromAmong("overlay", "bridge");
        var command = new Command("create", "Create a network that stacks can share with external: true")
        {
            name, subnets, ipv6, isInternal, labels, options, driver, attachable,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var network = new CreateNetwork
            {
                Name = parse.GetRequiredValue(name), Internal = parse.GetValue(isInternal), Encrypted = parse.GetValue(options) is { Length: > 0 }, Ipv6 = parse.GetValue(ipv6),
            };
            foreach (var subnet in parse.GetValue(subnets) ?? [])
                SetSubnet(network, subnet);
            foreach (var label in (parse.GetValue(labels) ?? []).Select(l => l.Split('=', 2)))
                network.Labels[label[0]] = label.ElementAtOrDefault(1) ?? "";
            var request = new CreateNetworkRequest { Network = network, RequestId = Session.NewRequestId() };
            var made = (await session.Api.CreateNetworkAsync(request, cancellationToken: cancellation)).Network;
            session.Out.WriteLine($"network {made.Id} has {SubnetsOf(made)}");
            return ExitCode.Done;
        });
    }

    private static void SetSubnet(CreateNetwork network, string subnet)
    {
        var isIpv6 = subnet.Contains(':', StringComparison.Ordinal);
        if (isIpv6 && !network.Ipv6)
            throw new RefusedException(
                $"--subnet {subnet} is an IPv6 subnet, but the network has no IPv6; add --ipv6", ExitCode.Usage);
        if ((isIpv6 ? network.Ipv6Subnet : network.Subnet).Length > 0)
            throw new RefusedException(
                $"--subnet {subnet} is a second subnet of the same kind; a network can have one IPv4 subnet and, with "
                + "--ipv6, one IPv6 subnet",
                ExitCode.Usage);
        if (isIpv6)
            network.Ipv6Subnet = subnet;
        else
            network.Subnet = subnet;
    }

    private static Command Remove(Shell shell)
    {
        var names = Names();
        var command = new Command("rm", "Remove unused networks") { names };
        var list = DryRunOption.ForEach(names, (dryRun, _, name) => dryRun.RemoveAsync(
            "network", name, api => api.RemoveNetworkAsync, new RemoveNetworkRequest { Name = name }));
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                await session.Api.RemoveNetworkAsync(new RemoveNetworkRequest { Name = name, RequestId = Session.NewRequestId() }, cancellationToken: cancellation);
                session.Out.WriteLine($"network {name} is removed");
            }
            return ExitCode.Done;
        });
    }

    private static Command Connect(Shell shell)
    {
        var (network, container) = (Name(), ContainerCommands.Name());
        return shell.On(
            new Command("connect", "Connect a container of this machine to another network") { network, container },
            async (session, parse, cancellation) =>
        {
            var request = new ConnectLocalRequest { Name = parse.GetRequiredValue(container), Network = parse.GetRequiredValue(network) };
            var made = await session.Containers.ConnectAsync(request, cancellationToken: cancellation);
            session.Out.WriteLine(made.Addresses.TryGetValue(request.Network, out var address)
                ? $"{made.Name} is connected to {request.Network}, with the address {address}"
                : $"{made.Name} will be connected to {request.Network} when it starts");
            return ExitCode.Done;
        });
    }

    private static Command Disconnect(Shell shell)
    {
        var (network, container) = (Name(), ContainerCommands.Name());
        return shell.On(
            new Command("disconnect", "Disconnect a container of this machine from a network") { network, container },
            async (session, parse, cancellation) =>
        {
            var request = new ConnectLocalRequest { Name = parse.GetRequiredValue(container), Network = parse.GetRequiredValue(network) };
            session.Out.WriteLine(
                $"{(await session.Containers.DisconnectAsync(request, cancellationToken: cancellation)).Name} is "
                + $"disconnected from {request.Network}");
            return ExitCode.Done;
        });
    }

    private static async Task<IReadOnlyList<NetworkStatus>> ListAsync(Session session, string name, CancellationToken cancellation) =>
        (await session.Api.ListNetworksAsync(new ListNetworksRequest { Name = name }, cancellationToken: cancellation)).Networks;

    private static Table Table(IReadOnlyList<NetworkStatus> networks)
    {
        var table = new Table("NAME", "SUBNET", "KIND", "SERVICES", "NODES", "CONTAINERS");
        foreach (var status in networks)
        {
            // Show the nodes that run containers in the network. Also show the nodes that have no addresses for
            // containers there, so that the user notices this problem.
            var nodes = status.Nodes.OrderByDescending(n => n.Used).Where(n => n.Used > 0 || n.Addresses == 0).Select(n => $"{n.Hostname} {Of(n.Used, n.Addresses)}");
            table.Add(
                status.Network.Id, SubnetsOf(status.Network), Kind(status.Network), Of(status.VirtualIpsUsed, status.VirtualIps), Of(status.BlocksUsed, status.Blocks),
                string.Join(", ", nodes));
            var fields = new JsonObject
            {
                ["ID"] = status.Network.Id, ["Name"] = status.Network.Id, ["Driver"] = "overlay", ["Scope"] = "swarm",
            };
            table.Describe(() => RowFacts.Of(fields, status.Network.Labels));
        }
        return table;
    }

    private static string SubnetsOf(Network network) => network.Ipv6Subnet.Length > 0 ? $"{network.Subnet}, {network.Ipv6Subnet}" : network.Subnet;

    private static string Kind(Network network)
    {
        var words = new List<string> { network.Stack.Length > 0 ? "stack" : "cluster" };
        if (network.Internal)
            words.Add("internal");
        if (network.Encrypted)
            words.Add("encrypted");
        if (network.Attachable && network.Stack.Length > 0)
            words.Add("attachable");
        return string.Join(", ", words);
    }

    private static string Of(int used, int all) => string.Create(CultureInfo.InvariantCulture, $"{used} of {all}");

    private static Argument<string> Name() => new("NETWORK") { Description = "full name from `orc network ls`" };

    private static Argument<string[]> Names() => new("NETWORK")
    {
        Description = "full names from `orc network ls`",
        Arity = ArgumentArity.OneOrMore,
    };
}
