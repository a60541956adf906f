using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Setup;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Stops stacks in Docker, and keeps the commands that start them again.</summary>
internal sealed class StackStops(Session session, DockerFleet fleet, MigrationDirectory directory,
    MoveProgress progress)
{
    private const string WayBackFile = "way-back.txt";
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_limit = TimeSpan.FromMinutes(15);
    private readonly Dictionary<string, bool> _needsSudo = [];

    public async Task RunAsync(IReadOnlyList<MovingStack> stacks, DockerSurvey survey, CancellationToken cancellation)
    {
        var names = stacks.Select(stack => stack.Name).ToList();
        foreach (var stack in DockerStack.FindAll(survey).IntersectBy(names, stack => stack.Name))
            await StopAsync(stack, survey.Machines[0].Name, cancellation);
        var began = session.Time.GetTimestamp();
        while (FindActive(names) is { } active)
        {
            if (session.Time.GetElapsedTime(began) > s_limit)
                throw new RefusedException(
                    $"{Text.OneLine(active)} has not ended within {s_limit.TotalMinutes:0} minutes; stop it in Docker");
            await Task.Delay(s_pause, session.Time, cancellation);
        }
    }

    /// <summary>Records the progress, and the way back from there.</summary>
    public void Save(string stack)
    {
        directory.Save(progress);
        if (progress.WayBack.ContainsKey(stack))
            directory.Write(stack, WayBackFile, StackFile.Of(DescribeWayBack(stack)));
    }

    public void ShowWayBack(IReadOnlyList<MovingStack> stacks)
    {
        foreach (var stack in stacks.Select(stack => stack.Name).Where(progress.WayBack.ContainsKey))
            session.Out.Write(DescribeWayBack(stack));
    }

    private async Task StopAsync(DockerStack stack, string manager, CancellationToken cancellation)
    {
        var stops = DockerStop.Of(stack, manager).ToList();
        if (stops.Count == 0)
            return;
        progress.WayBack.TryAdd(stack.Name, []);
        var mounts = stack.Workloads.SelectMany(workload => workload.Present).SelectMany(DataMount.Of);
        foreach (var (machine, volume, target, _) in mounts.Where(mount => stack.IsSwarm && mount.IsUnnamed))
        {
            fleet.FilesOf(machine.Name).Keep(volume);
            progress.WayBack[stack.Name][volume] = Text.OneLine(
                $"# A new task gets an empty {target}. The old files are in the volume {volume} on {machine.Name}.");
        }
        foreach (var stop in stops)
        {
            var destination = fleet.HostOf(stop.Machine).Destination;
            progress.WayBack[stack.Name][stop.Subject] =
                stop.WayBack(destination, await NeedsSudoAsync(destination, cancellation));
        }
        Save(stack.Name);
        session.Error.WriteLine($"stopping the stack {stack.Name} in Docker");
        foreach (var stop in stops)
            fleet.HostOf(stop.Machine).Post(stop.Path, stop.Body);
    }

    private async Task<bool> NeedsSudoAsync(string destination, CancellationToken cancellation)
    {
        if (!_needsSudo.TryGetValue(destination, out var needs))
        {
            var said = await new SshMachine(destination, _ => { })
                .RunScriptAsync("docker version >/dev/null 2>&1 || echo sudo", [], cancellation);
            _needsSudo[destination] = needs = said.Contains("sudo", StringComparison.Ordinal);
        }
        return needs;
    }

    // A task of Swarm may be about to start, so its state counts, and not only that of its container.
    private string? FindActive(List<string> names)
    {
        var survey = fleet.Survey();
        var stacks = DockerStack.FindAll(survey).IntersectBy(names, stack => stack.Name).ToList();
        var services = stacks.SelectMany(stack => stack.Workloads).Select(each => each.Service?["ID"].Text).ToList();
        var tasks = survey.Services.Count == 0 ? [] : fleet.First.Get("/tasks").Items;
        return stacks.SelectMany(stack => stack.Containers).Where(each => each.IsRunning)
            .Select(container => $"the container {container.Name}").Concat(
                from task in tasks
                where services.Contains(task["ServiceID"].Text) && task["Status"]["State"].Text
                    is "assigned" or "accepted" or "preparing" or "ready" or "starting" or "running"
                select $"the task {task["ID"].Text}").FirstOrDefault();
    }

    private string DescribeWayBack(string stack)
    {
        List<string> lines = [$"# The way back for stack {stack}:"];
        if (progress.Applied.Contains(stack))
            lines.AddRange(
                "# Docker's volumes lack what the stack has written in the cluster.", $"orc stack rm --wait {stack}");
        return string.Concat(lines.Concat(progress.WayBack[stack].Values.Reverse()).Select(line => $"{line}\n"));
    }
}
