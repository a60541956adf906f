using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose ps</c>.</summary>
internal static class ListCommand
{
    public static Command Create(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var all = Flag.Switch("--all", "include runs, ended replicas and stopped services", "-a");
        var quiet = Flag.Switch("--quiet", "print only the ids, which `orc exec` and `orc cp` take", "-q");
        var onlyNames = Flag.Switch("--services", "print only the names of the services");
        var format = Flag.Text("--format", "table|json", "the same as --output");
        var status = Flag.Text("--status", "running|exited", "only replicas in this state");
        var filter = Flag.Text("--filter", "status=STATE", "the same as --status");
        format.AcceptOnlyFromAmong("table", "json");
        status.AcceptOnlyFromAmong("running", "exited");
        filter.AcceptOnlyFromAmong("status=running", "status=exited");
        var command = new Command("ps", "List the replicas of this project")
        {
            services, all, quiet, onlyNames, format, status, filter,
        };
        HiddenFlags.Accept(command, "--no-trunc");
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var state = parse.GetValue(status) ?? parse.GetValue(filter)?.Split('=')[1];
            var withEnded = state is null ? parse.GetValue(all) : state == "exited";
            var replicas = PsCommand.InOrder(project.Replicas)
                .Where(replica => names is [] || names.Contains(replica.Service.Split('@')[0]))
                .Where(replica => Counts(replica, state, withEnded)).ToList();
            var stopped = project.Find(names)
                .FindAll(service => withEnded && service is { Stopped: true, Down: false });
            if (!parse.GetValue(quiet) && !parse.GetValue(onlyNames))
                return await ShowAsync(session, project, replicas, stopped, stop);
            var words = parse.GetValue(quiet) ? replicas.Select(replica => replica.Id)
                : replicas.Select(replica => replica.Service).Union(stopped.Select(service => service.Name));
            session.Out.Write(string.Concat(words.Select(word => $"{word}\n")));
            return ExitCode.Done;
        }, parse => parse.GetValue(format) == "json");
    }

    private static bool Counts(Replica replica, string? state, bool withEnded) => state switch
    {
        "running" => replica.State() == ReplicaState.Running,
        "exited" => !replica.IsLive(),
        _ => withEnded || (replica.IsLive() && replica.Desired == DesiredState.DesiredRunning
            && !replica.Service.Contains('@', StringComparison.Ordinal)),
    };

    private static async Task<int> ShowAsync(
        Session session, DeployedProject project, List<Replica> replicas, List<Service> stopped, CancellationToken stop)
    {
        var hostnames = await NodeCommands.HostnamesAsync(session, stop);
        var table = new Table("ID", "REPLICA", "NODE", "STATE", "SINCE", "IMAGE", "PORTS", "WHY");
        foreach (var replica in replicas)
            table.Add(
                Text.ShortId(replica.Id), Text.Name(replica), hostnames.GetValueOrDefault(replica.NodeId, ""),
                Text.State(replica), Text.Age(PsCommand.Since(replica)), Text.Image(replica.Spec?.Container),
                project.Find([replica.Service]) is [var service] ? Text.Ports(service.Spec) : "", Text.Reason(replica));
        foreach (var service in stopped)
            table.Add("", service.Name, "", "stopped", "", Text.Image(service.Spec.Container), "", "");
        return session.Show(() => JsonOutput.List(replicas, each => PsCommand.Json(each, hostnames)), () => table);
    }
}
