using System.CommandLine;
using System.Net;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Forwarding;

/// <summary>Implements <c>orc port-forward</c>.</summary>
internal static class PortForwardCommand
{
    public static Command Create(Shell shell)
    {
        var name = new Argument<string>("SERVICE") { Description = "service, replica, or container of this machine" };
        var ports = new Argument<string[]>("[LOCAL:]PORT")
        {
            Description = "TCP port of the container, and the port on this machine; 0 means any free one",
            Arity = ArgumentArity.OneOrMore,
        };
        var address = Flag.Parsed<IPAddress?>(
            "--address", "IP", "listen on this address [127.0.0.1]",
            text => IPAddress.TryParse(text, out var ip) ? ip : throw new FormatException("expected an IP address"));
        var command = new Command("port-forward", "Reach ports of a service from this machine, until Ctrl-C")
        {
            name, ports, address,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var pairs = parse.GetRequiredValue(ports).Select(PortPair.Parse).ToList();
            await LocalStreams.ChooseEngineAsync(session, parse.GetRequiredValue(name), cancellation);
            await new PortForwarder(session, parse.GetRequiredValue(name))
                .RunAsync(parse.GetValue(address) ?? IPAddress.Loopback, pairs, cancellation);
            return ExitCode.Done;
        });
    }
}
