using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Migrating.Review;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Holds all that can be known about a move before it changes anything. Both steps show it.</summary>
internal sealed class MoveForecast(Session session, DockerFleet fleet, DockerSurvey survey, MoveRules rules)
{
    public List<string> Obstacles { get; } = [.. rules.FindObstacles()];

    public List<string> Warnings { get; } = [];

    public List<ChangeFinding> Findings { get; } = [];

    public static bool IsRefusal(RpcException e) => e.StatusCode is StatusCode.FailedPrecondition
        or StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.PermissionDenied or StatusCode.AlreadyExists
        or StatusCode.ResourceExhausted;

    /// <param name="mayRead">See <see cref="DataSizes.MeasureAsync"/>.</param>
    public async Task AskNodesAsync(IReadOnlyList<MovingStack> stacks, bool mayRead, CancellationToken cancellation)
    {
        var checks = new NodeChecks(session, rules, cancellation);
        await checks.CheckDataAsync(stacks, new DataSizes(fleet, survey), mayRead);
        foreach (var stack in stacks)
            foreach (var service in stack.Spec.Services)
                await checks.CheckPathsAsync(stack, service);
        Obstacles.AddRange(checks.Obstacles);
        Warnings.AddRange(checks.Warnings.Distinct());
    }

    /// <summary>Plans the apply as if the cluster had the images, secrets and networks that the move brings.</summary>
    public async Task AskServersAsync(MovingStack stack, ComposeResult files, CancellationToken cancellation)
    {
        Warnings.AddRange(files.Warnings.Where(warning => !IsOfShellPath(warning))
            .Select(warning => $"stack {stack.Name}: {warning}"));
        var findings = new MoveFindings(stack, await ReadPermitsAsync(stack, cancellation))
        {
            IsOfSwarm = rules.FindInDocker(stack) is not { IsSwarm: false },
        };
        Findings.AddRange(findings.Find().Concat(new LeftData(fleet, stack).Find(rules.FindInDocker(stack))));
        var brought = stack.Spec.Services.Where(each => stack.Plan.Images.Any(i => i.Name == each.Container.Image));
        var request = new PlanStackRequest
        {
            Spec = await AnticipateAsync(stack, cancellation), Files = new OfferedProject(files).Offer,
            FromRegistry = { files.FromRegistry }, Unbuilt = { brought.Select(service => service.Name) },
            Digests = { stack.Digests },
        };
        try
        {
            var plan = await session.Api.PlanStackAsync(request, cancellationToken: cancellation);
            Warnings.AddRange(plan.Warnings.Select(warning => $"stack {stack.Name}: {warning}"));
        }
        catch (RpcException e) when (IsRefusal(e))
        {
            Obstacles.AddRange(e.Status.Detail.Split('\n').Select(line => $"stack {stack.Name}: {line}"));
            var trials = new PullTrials(session, cancellation);
            if (stack.Spec.Services.Except(brought).Any(each => trials.FindObstacle(each.Container.Image) is not null))
                Obstacles.Add($"stack {stack.Name}: to have Docker's image copied, remove the stack's directory, and "
                    + "have it written again");
        }
    }

    private async Task<IReadOnlyCollection<string>> ReadPermitsAsync(MovingStack stack, CancellationToken cancellation)
    {
        if (!stack.Spec.Services.Any(MoveFindings.MountsSocket))
            return [];
        var all = await session.Api.ListPoliciesAsync(new Nothing(), cancellationToken: cancellation);
        return [.. all.Policies.Where(each => each.Policy.Stack == stack.Name).SelectMany(each => each.Policy.Permits)];
    }

    // The written changes replace such a mount, and the comparison names each mount that differs from Docker's.
    private static bool IsOfShellPath(Diagnostic warning) =>
        warning.Field.Contains(".volumes", StringComparison.Ordinal)
        && warning.Message.Split(' ', ',', ';', '"').Any(word => word is "PWD" or "HOME");

    private async Task<StackSpec> AnticipateAsync(MovingStack stack, CancellationToken cancellation)
    {
        var spec = stack.Spec.Clone();
        var copied = stack.Plan.Data.Where(data => data.GoesToNode).Select(data => data.Target).ToList();
        // Until each machine's files have arrived, the cluster would keep the replicas of one volume together.
        foreach (var service in spec.Services.Where(service => copied.Count > 0 && service.Container.Mounts.Count > 0))
            service.MaxReplicasPerNode = 0;
        foreach (var mounts in spec.Services.Select(service => service.Container.Mounts))
            foreach (var mount in mounts.Where(each => each.External && copied.Contains(each.Source)).ToList())
                mounts.Remove(mount);
        var known = await session.Api.ListNetworksAsync(new ListNetworksRequest(), cancellationToken: cancellation);
        var coming = survey.Machines.SelectMany(machine => machine.Networks).Select(network => network["Name"].Text)
            .Except(known.Networks.Select(each => each.Network.Id));
        foreach (var network in spec.Networks.IntersectBy(coming, each => NetworkNames.IdOf(spec.Name, each)))
            network.External = false;
        var secrets = survey.Secrets.Select(each => each["Spec"]["Name"].Text);
        foreach (var secret in spec.Secrets.Where(each => secrets.Contains(each.ExternalName)))
            (secret.ExternalName, secret.Content) = ("", ByteString.CopyFromUtf8(secret.Name));
        return spec;
    }
}
