using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose exec</c>, <c>cp</c>, <c>top</c> and <c>port</c>.</summary>
internal static class ReplicaCommands
{
    public static Command Exec(Shell shell)
    {
        var (options, index) = (new ExecOptionSet("SERVICE COMMAND"), Index());
        var command = new Command("exec", "Run a command in a service, with this standard input") { index };
        options.AddTo(command);
        HiddenFlags.Refuse(command, "a command gets the capabilities of its service; give it cap_add", "--privileged");
        return shell.On(command, async (session, parse, stop) =>
        {
            var start = options.ReadAsCompose(parse, session.Streams);
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), [start.Replica], stop);
            // The servers choose a replica that answers, and wake a service that sleeps.
            start.Replica = FindService(project, start.Replica).Id
                + (parse.GetValue(index) is { } slot ? $".{slot}" : "");
            return await new ExecStream(session, start, end => session.Api.Exec(cancellationToken: end)).RunAsync(stop);
        });
    }

    public static Command Copy(Shell shell)
    {
        var source = new Argument<string>("SOURCE") { Description = "local path, SERVICE:PATH, or - for a tar" };
        var target = new Argument<string>("TARGET") { Description = "local path, SERVICE:PATH, or - for a tar" };
        var (index, archive) = (Index(), Flag.Switch("--archive", "keep owners", "-a"));
        var follow = Flag.Switch("--follow-link", "follow symbolic links in SOURCE", "-L");
        var all = Flag.Switch("--all", "include the runs of the service");
        var command = new Command("cp", "Copy files between this machine and a service")
        {
            source, target, index, archive, follow, all,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var from = CopyFlow.Split(parse.GetRequiredValue(source), hasStack: false);
            var to = CopyFlow.Split(parse.GetRequiredValue(target), hasStack: false);
            if (new[] { from.Container, to.Container }.OfType<string>().ToList() is not [var name])
                throw new RefusedException("exactly one of SOURCE and TARGET must be SERVICE:PATH", ExitCode.Usage);
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), [name], stop);
            var runs = project.Replicas.Where(replica => parse.GetValue(all) && replica.State() == ReplicaState.Running
                && replica.Service.StartsWith($"{name}@", StringComparison.Ordinal));
            var replicas = FindRunning(project, name, parse.GetValue(index), runs);
            var flow = new CopyFlow(session, parse.GetValue(archive), parse.GetValue(follow), withReplicas: true);
            session.UseClusterAsEngine();
            await (from.Container is not null ? flow.OutAsync(replicas[0].Id, from.Path, to.Path, stop)
                : CopyInAsync(session, flow, from.Path, replicas, to.Path, stop));
            return ExitCode.Done;
        });
    }

    public static Command Top(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var command = new Command("top", "List the processes of the services") { services };
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var all = new JsonObject();
            session.UseClusterAsEngine();
            foreach (var replica in (names is [] ? project.Services : project.Chosen).SelectMany(project.RunningOf))
            {
                var answer = await session.Containers.TopAsync(
                    new LocalName { Name = replica.Id }, cancellationToken: stop);
                all[Text.Name(replica)] = JsonOutput.Of(answer);
                if (!session.Json)
                    session.Out.WriteLine($"{Text.Name(replica)}\n{InspectCommands.TableOf(answer).Render(0)}");
            }
            session.Out.Write(session.Json ? JsonOutput.Text(all) : "");
            return ExitCode.Done;
        });
    }

    public static Command Port(Shell shell)
    {
        var (service, port) = (new Argument<string>("SERVICE"), new Argument<int>("PORT"));
        (service.Description, port.Description) = ("a service", "the port of its containers");
        var (index, protocol) = (Index(), Flag.Text("--protocol", "tcp|udp", "the protocol of the port [tcp]"));
        var command = new Command("port", "Print the address of a published port") { service, port, index, protocol };
        return shell.On(command, async (session, parse, stop) =>
        {
            var name = parse.GetRequiredValue(service);
            var wanted = $"{parse.GetValue(port)}/{parse.GetValue(protocol)?.ToLowerInvariant() ?? "tcp"}";
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), [name], stop);
            var replica = FindRunning(project, name, parse.GetValue(index), [])[0];
            var found = FindService(project, name).Spec.Ports
                .FirstOrDefault(each => each.Published > 0 && ContainerWords.Target(each) == wanted)
                ?? throw new RefusedException($"service {name} publishes no port {wanted}");
            // Scripts connect to this address, and 0.0.0.0 would mean their own machine.
            var nodes = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: stop);
            var host = found.HostIp is not ("" or "0.0.0.0" or "::") ? found.HostIp
                : nodes.Nodes.FirstOrDefault(node => node.Id == replica.NodeId)?.Description?.Address
                ?? throw NotRunning(name);
            session.Out.WriteLine(
                $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{found.Published}");
            return ExitCode.Done;
        });
    }

    public static Option<long?> Index() => Flag.Number("--index", "the number of the replica");

    private static Service FindService(DeployedProject project, string name) =>
        project.Find([name]) is [{ Stopped: false } service] ? service : throw NotRunning(name);

    private static List<Replica> FindRunning(
        DeployedProject project, string name, long? slot, IEnumerable<Replica> runs) =>
        project.Find([name]).SelectMany(project.RunningOf).Concat(runs)
            .Where(replica => replica.Slot == (slot ?? replica.Slot)).ToList() is [_, ..] found ? found
                : throw NotRunning(name);

    private static RefusedException NotRunning(string name) =>
        new RefusedException($"service {name} is not running; `orc compose ps -a` shows its state");

    private static async Task CopyInAsync(
        Session session, CopyFlow flow, string source, List<Replica> replicas, string path, CancellationToken stop)
    {
        if (source == "-" && replicas.Count > 1)
            throw new RefusedException("standard input reaches only one replica; name it with --index", ExitCode.Usage);
        foreach (var replica in replicas)
            await flow.InAsync(source, replica.Id, path, stop);
        var container = replicas[0].Spec.Container;
        var kept = container.Mounts.Where(mount => mount.Type != MountType.Tmpfs).Select(mount => mount.Target)
            .Concat(container.UnnamedVolumes).Select(DataPaths.Normalize);
        if (!kept.Any(volume => DataPaths.IsWithin(DataPaths.Normalize($"/{path}"), volume)))
            session.Note($"{path} is in no volume, so an update of service {replicas[0].Service} loses the copy");
    }
}
