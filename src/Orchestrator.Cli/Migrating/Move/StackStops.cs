using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Stops stacks in Docker, and keeps the commands that start them again.</summary>
internal sealed class StackStops(
    Session session, DockerFleet fleet, MigrationDirectory directory, MoveProgress progress)
{
    private const string Start = " docker start ";
    private const string WayBackFile = "way-back.txt";
    private const int KilledExitCode = 137;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_limit = TimeSpan.FromMinutes(15);
    private readonly Dictionary<string, bool> _needsSudo = [];

    public async Task RunAsync(IReadOnlyList<MovingStack> stacks, DockerSurvey survey, CancellationToken cancellation)
    {
        var names = stacks.Select(stack => stack.Plan.DockerStack).ToList();
        var inDocker = DockerStack.FindAll(survey).ToDictionary(stack => stack.Name);
        foreach (var stack in stacks)
            Stop(stack.Name, inDocker[stack.Plan.DockerStack], survey.Machines[0].Name);
        var (began, now) = (session.Time.GetTimestamp(), fleet.Survey());
        for (; FindActive(now, names) is { } active; now = fleet.Survey())
        {
            if (session.Time.GetElapsedTime(began) > s_limit)
                throw new RefusedException(
                    $"{Text.OneLine(active)} has not ended within {s_limit.TotalMinutes:0} minutes; stop it in Docker");
            await Task.Delay(s_pause, session.Time, cancellation);
        }
        var ran = survey.Containers.Where(container => container.IsRunning).Select(container => container.Id);
        session.Warn(
            from container in now.Containers.IntersectBy(ran, each => each.Id)
            where container.Json["State"]["ExitCode"].Number == KilledExitCode && DataMount.Of(container).Any()
            select $"Docker had to kill {container.Name}, so its files are as after a crash");
    }

    /// <summary>Records the progress, and the way back from there.</summary>
    public void Save(string stack)
    {
        directory.Save(progress);
        directory.Write(stack, WayBackFile, StackFile.Of(DescribeWayBack(stack)));
    }

    public void ShowWayBack(IReadOnlyList<MovingStack> stacks)
    {
        foreach (var stack in stacks)
            session.Out.Write(DescribeWayBack(stack.Name));
    }

    private void Stop(string name, DockerStack stack, string manager)
    {
        var stops = DockerStop.Of(stack, manager).ToList();
        if (stops.Count == 0)
            return;
        // An interrupted move has stopped objects that need no stop now. But Docker may have lost some of these since.
        var ids = stack.Containers.Select(each => each.Id)
            .Concat(stack.Workloads.Select(each => each.Service?["ID"].Text).OfType<string>()).ToList();
        var lines = progress.WayBack[name] = progress.WayBack.GetValueOrDefault(name, [])
            .Where(line => line.Key.Split('/').Intersect(ids).Any()).ToDictionary();
        KeepUnnamedVolumes(stack, lines);
        foreach (var stop in stops)
        {
            var host = fleet.HostOf(stop.Machine);
            lines[stop.Subject] = stop.WayBack(host.Destination, NeedsSudo(host));
        }
        Save(name);
        session.Error.WriteLine($"stopping the stack {stack.Name} in Docker");
        foreach (var stop in stops)
            fleet.HostOf(stop.Machine).Post(stop.Path, stop.Body);
    }

    private void KeepUnnamedVolumes(DockerStack stack, Dictionary<string, string> wayBack)
    {
        var unnamed =
            from workload in stack.Workloads
            from mount in workload.Present.SelectMany(DataMount.Of)
            where workload.Service is not null && mount.IsUnnamed
            select (workload.Service!["ID"].Text, mount);
        foreach (var (service, (machine, volume, target, _)) in unnamed)
        {
            fleet.FilesOf(machine.Name).Keep(volume);
            wayBack[$"{service}/{volume}"] = Text.OneLine(
                $"# A new task gets an empty {target}. Old files are in the volume {volume} on {machine.Name}.");
        }
    }

    private bool NeedsSudo(DockerHost host)
    {
        if (!_needsSudo.TryGetValue(host.Destination, out var needs))
            _needsSudo[host.Destination] = needs =
                host.Run("docker version >/dev/null 2>&1 || echo sudo").Split('\n').Contains("sudo");
        return needs;
    }

    // A task of Swarm may be about to start, so its state counts, and not only that of its container.
    private string? FindActive(DockerSurvey survey, List<string> names)
    {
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

    // A prune on the old host removes the stopped containers. The way back must then fail before it removes the stack.
    private static string CheckFor(string start) =>
        start.Replace(Start, " docker container inspect ", StringComparison.Ordinal) + " >/dev/null";

    private string DescribeWayBack(string stack)
    {
        var lines = progress.WayBack.GetValueOrDefault(stack, []).Values.Reverse().ToList();
        // A container that fails while its database starts needs its policy already.
        lines = [.. lines.OrderBy(line => line.Contains(Start, StringComparison.Ordinal))];
        // The user may have chosen another cluster by then.
        var context = File.Exists(session.ContextPath)
            ? $" --context {DockerStop.Quote(Path.GetFullPath(session.ContextPath))}" : "";
        if (progress.Applied.Contains(stack))
            lines.InsertRange(0,
            [
                .. lines.Where(line => line.Contains(Start, StringComparison.Ordinal)).Select(CheckFor),
                "# Docker's volumes lack what the stack has written in the cluster.",
                $"orc stack rm --wait {stack}{context}",
            ]);
        return lines.Count == 0 ? "" : $"# The way back for stack {stack}:\n{string.Join('\n', lines)}\n";
    }
}
