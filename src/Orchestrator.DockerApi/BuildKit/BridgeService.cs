using Grpc.Core;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Takes the Dockerfile's options from a client whose build has begun.</summary>
internal sealed class BridgeService(BuildJobs jobs) : LLBBridge.LLBBridgeBase
{
    private static readonly string[] s_abilities =
        ["solve.base", "return", "proto.refarray", "reference.output", "gateway.evaluate", "frontend.inputs"];

    public override Task<Abilities> Ping(NoFields request, ServerCallContext context) => Task.FromResult(
        new Abilities { All = { s_abilities.Select(name => new Ability { Name = name, Enabled = true }) } });

    public override Task<FrontendAnswer> Solve(FrontendRequest request, ServerCallContext context) =>
        BuildJobs.ReportAsync(async () =>
        {
            var image = await (await FindAsync(context)).BuildAsync(request, context.CancellationToken);
            return new FrontendAnswer { Result = new FrontendResult { Reference = LinkedImages.Describe(image) } };
        });

    // The image is complete when `Solve` answers.
    public override Task<NoFields> Evaluate(NoFields request, ServerCallContext context) => Task.FromResult(request);

    public override Task<NoFields> Return(FrontendEnd request, ServerCallContext context) =>
        BuildJobs.ReportAsync(async () =>
        {
            (await FindAsync(context)).End(request);
            return new NoFields();
        });

    private Task<BuildJob> FindAsync(ServerCallContext context) => jobs.Running.FindAsync(
        context.RequestHeaders.GetValue("buildkit-controlapi-buildid") ?? "", context.CancellationToken);
}
