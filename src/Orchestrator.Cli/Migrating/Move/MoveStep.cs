using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Moves reviewed stacks from Docker into the cluster. All that can be refused comes before the stop.
/// </summary>
internal sealed class MoveStep(Session session, DockerFleet fleet, MigrationDirectory directory)
{
    private readonly MoveProgress _progress = directory.ReadProgress();

    /// <summary>Gets the consent to the findings of the move, or throws.</summary>
    public Func<IReadOnlyList<ChangeFinding>, Task> Consent { get; init; } = _ => Task.CompletedTask;

    /// <param name="names">The stacks to move.</param>
    /// <param name="limit">The time that each stack has to come up; null for the usual time.</param>
    public async Task<int> RunAsync(IReadOnlyList<string> names, TimeSpan? limit, CancellationToken cancellation)
    {
        var stacks = await ChooseAsync(names, cancellation);
        if (stacks.Count == 0)
            return ExitCode.Done;
        var stopping = new StackStops(session, fleet, directory, _progress);
        try
        {
            var copies = new DataCopies(session, fleet, directory, _progress);
            await PrepareAsync(stacks, cancellation);
            await stopping.RunAsync(stacks, (await CheckAsync(stacks, cancellation)).Survey, cancellation);
            var (_, before) = await CheckAsync(stacks, cancellation);
            await copies.RunAsync(stacks, before, cancellation);
            var (_, after) = await CheckAsync(stacks, cancellation);
            if (stacks.Find(each =>
                before.FindInDocker(each)!.Activity != after.FindInDocker(each)!.Activity) is { } ran)
                throw new RefusedException($"stack {ran.Name} was started in Docker during the copy; move it again");
            return await ApplyAsync(stacks, stopping, limit, cancellation);
        }
        finally
        {
            stopping.ShowWayBack(stacks);
        }
    }

    /// <summary>Prints the warnings and the refusals that a move would give now. It changes nothing.</summary>
    /// <param name="names">The stacks, by their names in Docker or in the cluster; all if it is empty.</param>
    public async Task ForecastAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        var (survey, cluster) = (fleet.Survey(), await ReadClusterAsync(cancellation));
        ForgetRemoved(cluster);
        List<MovingStack> stacks =
        [
            .. directory.Stacks.Except(_progress.Done).Where(name => TryLoad(name).Spec is not null).Select(Read)
                .Where(stack => names.Count == 0 || names.Intersect([stack.Name, stack.Plan.DockerStack]).Any()),
        ];
        var forecast = new MoveForecast(session, fleet, survey, new MoveRules(stacks, survey, cluster, _progress));
        await AskAsync(forecast, stacks, mayRead: false, cancellation);
        forecast.Warnings.ForEach(warning => session.Out.WriteLine($"note: {Text.OneLine(warning)}"));
        foreach (var finding in forecast.Findings)
            session.Out.WriteLine(
                $"{(finding.Weight == FindingWeight.Risk ? "edit" : "note")}: {Text.OneLine(finding.Describe())}");
        forecast.Obstacles.ForEach(obstacle => session.Out.WriteLine($"edit: {Text.OneLine(obstacle)}"));
    }

    private async Task<(DockerSurvey Survey, MoveRules Rules)> ApproveAsync(
        List<MovingStack> stacks, CancellationToken cancellation)
    {
        var (survey, rules) = await CheckAsync(stacks, cancellation);
        var forecast = new MoveForecast(session, fleet, survey, rules);
        await AskAsync(forecast, stacks, mayRead: true, cancellation);
        session.Warn(stacks.SelectMany(rules.DescribeDifferences).Concat(forecast.Warnings));
        if (forecast.Obstacles.Count > 0)
            throw new RefusedException(string.Join('\n', forecast.Obstacles.Select(Text.OneLine)));
        await Consent(forecast.Findings);
        return (survey, rules);
    }

    private async Task AskAsync(
        MoveForecast forecast, List<MovingStack> stacks, bool mayRead, CancellationToken cancellation)
    {
        await forecast.AskNodesAsync(stacks, mayRead, cancellation);
        foreach (var stack in stacks)
            await forecast.AskServersAsync(stack, Load(stack.Name), cancellation);
    }

    private void ForgetRemoved(ClusterFacts cluster)
    {
        _progress.Applied.IntersectWith(cluster.Stacks.Select(stack => stack.Name));
        _progress.Done.IntersectWith(cluster.Stacks.Select(stack => stack.Name));
    }

    // A stack that has moved may have been changed in the cluster since, so it is not applied again.
    private async Task<List<MovingStack>> ChooseAsync(IReadOnlyList<string> names, CancellationToken cancellation)
    {
        ForgetRemoved(await ReadClusterAsync(cancellation));
        foreach (var name in names.Intersect(_progress.Done))
        {
            var origin = directory.ReadPlan(name).DockerStack;
            if (DockerStack.FindAll(fleet.Survey()).Any(now =>
                now.Name == origin && now.Containers.Any(c => c.IsRunning)))
                throw new RefusedException(
                    $"the cluster has the stack {name} from an earlier move, but this Docker runs {origin}, too; if "
                    + $"that is another one, have it written with `--dir DIR --rename {origin}=NAME`");
            session.Out.WriteLine($"stack {name} has moved already");
        }
        return [.. names.Except(_progress.Done).Select(Read)];
    }

    private MovingStack Read(string name)
    {
        var (plan, files) = (directory.ReadPlan(name), Load(name));
        return new MovingStack(plan, files.Spec!, files.Directory);
    }

    private ComposeResult TryLoad(string stack) => directory.Load(
        stack, () => session.Api.GetClusterInfo(new GetClusterInfoRequest()).Settings?.TraefikLabels ?? "");

    private ComposeResult Load(string stack)
    {
        var loaded = TryLoad(stack);
        return loaded.Spec is not null ? loaded : throw new RefusedException(
            string.Join('\n', loaded.Errors.Select(error => $"stack {stack}: {Text.OneLine(error.ToString())}")),
                ExitCode.Usage);
    }

    private async Task<ClusterFacts> ReadClusterAsync(CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        var nodes = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation);
        var stacks = await session.Api.ListStacksAsync(new ListStacksRequest(), cancellationToken: cancellation);
        var volumes = await session.Api.ListVolumesAsync(new ListClusterVolumesRequest(),
            cancellationToken: cancellation);
        var cluster = new Cluster { Servers = { info.Servers } };
        return new ClusterFacts(cluster, nodes.Nodes, [.. stacks.Stacks.Select(stack => stack.Spec)], volumes.Volumes);
    }

    private async Task<(DockerSurvey Survey, MoveRules Rules)> CheckAsync(
        List<MovingStack> stacks, CancellationToken cancellation)
    {
        var survey = fleet.Survey();
        var rules = new MoveRules(stacks, survey, await ReadClusterAsync(cancellation), _progress);
        return rules.FindObstacles().ToList() is [_, ..] obstacles
            ? throw new RefusedException(string.Join('\n', obstacles.Select(Text.OneLine))) : (survey, rules);
    }

    private async Task PrepareAsync(List<MovingStack> stacks, CancellationToken cancellation)
    {
        var (survey, rules) = await ApproveAsync(stacks, cancellation);
        var preparation = new MovePreparation(session, fleet, survey);
        foreach (var image in stacks.SelectMany(stack => stack.Plan.Images).Distinct())
        {
            await preparation.CopyImageAsync(image, _progress.Images.Contains(image), cancellation);
            _progress.Images.Add(image);
            directory.Save(_progress);
        }
        foreach (var stack in stacks)
        {
            await preparation.CopySecretsAsync(stack, cancellation);
            await preparation.CreateNetworksAsync(stack, cancellation);
            var plan = await PlanAsync(stack, Load(stack.Name), cancellation);
            foreach (var (image, node) in rules.FindPulls(stack, plan.Images))
                await preparation.PullImageAsync(image, node, cancellation);
        }
    }

    private async Task<PlanStackResponse> PlanAsync(
        MovingStack stack, ComposeResult files, CancellationToken cancellation)
    {
        var request = new PlanStackRequest
        {
            Spec = files.Spec, Files = new OfferedProject(files).Offer, FromRegistry = { files.FromRegistry },
            Digests = { stack.Digests },
        };
        return await session.Api.PlanStackAsync(request, cancellationToken: cancellation);
    }

    // All stacks are applied before the first wait, because one may need another to become healthy.
    private async Task<int> ApplyAsync(
        List<MovingStack> stacks, StackStops stopping, TimeSpan? limit, CancellationToken cancellation)
    {
        var changes = new List<(string Stack, AppliedChange Change)>();
        foreach (var (stack, name) in stacks.Select(stack => (stack, stack.Name)))
        {
            _progress.Applied.Add(name);
            foreach (var place in stack.Plan.Data.Where(data => data.GoesToNode).Select(data => data.Place))
                _progress.Copies[place] = _progress.Copies[place] with { WasApplied = true };
            stopping.Save(name);
            var files = Load(name);
            var request = new ApplyStackRequest
            {
                Spec = files.Spec, RequestId = Session.NewRequestId(), FromRegistry = { files.FromRegistry },
                Digests = { stack.Digests },
            };
            var plan = await PlanAsync(stack, files, cancellation);
            // The containers have shared these files in Docker, and have had these values there. The move has copied
            // each volume with files.
            request.Accept.Add(FindingKind.MissingVolume.Name);
            request.Accept.Add(plan.Risks
                .Where(risk => risk.Kind is RiskKind.SecondWriter or RiskKind.CipherText or RiskKind.UnsetVariable)
                .Select(risk => risk.Id));
            var answer = await new OfferedProject(files).ApplyAsync(session, request, cancellation);
            changes.Add((name, ApplyCommand.Print(session, name, answer)));
        }
        var result = ExitCode.Done;
        foreach (var (name, change) in changes.TakeWhile(_ => result != ExitCode.Interrupted))
            if (await WaitAsync(name, change, limit, cancellation) is not ExitCode.Done and var code)
                result = code;
        return result;
    }

    private async Task<int> WaitAsync(string stack, AppliedChange change, TimeSpan? limit,
        CancellationToken cancellation)
    {
        var code = await new StackWait(session, stack, change, limit, StackJudge.UsualSettle).RunAsync(cancellation);
        if (code != ExitCode.Done)
            return code;
        _progress.Done.Add(stack);
        directory.Save(_progress);
        session.Out.WriteLine($"stack {stack} has moved");
        session.Error.WriteLine($"from now on, deploy it with `orc apply` in {directory.PathOf(stack)}");
        return code;
    }
}
