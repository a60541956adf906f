using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Policies;
using Orchestrator.Control.ProjectFiles;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Stacks;

/// <summary>The methods for stacks and services, and the loops for scaling and for rollbacks.</summary>
internal static class StackMethods
{
    public static StackCalls Bind(MethodBinder api, ServerParts parts, ImageResolver images, NodeRelay relay)
    {
        var resolver =
            new StackResolver(parts.Store, images, new(relay, parts.Key, parts.Time), parts.Key, parts.Leader);
        var stacks = new StackCalls(parts.Store, parts.Proposals, images, resolver, parts);
        parts.Proposals.Gate.AskNode = (node, request, stop) => NodeFindings.SurveyAsync(relay, node, request, stop);
        BindStacks(api, parts, stacks);
        BindParts(api, new(parts.Store, parts.Proposals, resolver, stacks));
        BindServices(api, new(parts.Store, parts.Proposals, parts.Leader));
        BindNames(api, parts);
        BindSwitch(api, new StackSwitch(parts.Store, parts.Proposals));
        BindRuns(api, new Runs(parts.Store, parts.Proposals, images, parts.Leader) { Stacks = stacks });
        api.Unary<RotateSecretRequest, ApplyStackResponse>(
            "Api/RotateSecret", new SecretRotations(parts.Store, stacks, parts.Key).RotateAsync);
        api.Unary<PullImagesRequest, PullImagesResponse>(
            "Api/PullImages", new StackPulls(parts.Store, parts.Proposals, images).PullAsync);
        new UploadsEndpoint(relay, parts.Proposals, parts.Key, new CopyWait(parts.Store, parts.Time).WaitAsync)
            .Bind(api);
        return stacks;
    }

    public static void Lead(LeaderWork work, StackCalls stacks)
    {
        var autoscaling = new AutoscalingLoop(work.Store, work.Proposals, work.Uses, work.Clock, work.Logger);
        work.AddLoop("autoscaling", autoscaling.RunAsync);
        work.AddLoop("rollbacks of releases", work.Keep(new ReleaseRollbacks(work, stacks)).RunAsync);
    }

    private static void BindStacks(MethodBinder api, ServerParts parts, StackCalls stacks)
    {
        var watches = new Watches(parts.Store, parts.Leader, parts.Time);
        var texts = new ComposeTexts(parts.Store, stacks, watches, new KeptTexts(parts.Key));
        var policies = new StackPolicies(parts.Store, parts.Proposals, parts.Leader);
        api.Read<ListStacksRequest, ListStacksResponse>(
            "Api/ListStacks", (state, _) => new() { Stacks = { state.Stacks.Values } });
        api.Unary<PlanStackRequest, PlanStackResponse>("Api/PlanStack", stacks.PlanAsync);
        api.Unary<ApplyStackRequest, ApplyStackResponse>("Api/ApplyStack", stacks.ApplyAsync);
        api.Unary<RevertStackRequest, ApplyStackResponse>("Api/RevertStack", stacks.RevertAsync);
        api.Unary<RemoveStackRequest, RemoveStackResponse>("Api/RemoveStack", stacks.RemoveAsync);
        api.Unary<GetStackHomeRequest, StackHome>("Api/GetStackHome", stacks.GetHomeAsync);
        api.Unary<RenameStack, Stack>("Api/RenameStack", stacks.RenameAsync);
        api.Unary<ListAppliesRequest, StackHistory>("Api/ListApplies", stacks.ListAppliesAsync);
        api.Unary<ExportStackRequest, ExportStackResponse>("Api/ExportStack", texts.ExportAsync);
        api.Unary<ComposeProject, CheckComposeResponse>("Api/CheckCompose", texts.CheckAsync);
        api.Unary<ComposeProject, PlanStackResponse>("Api/PlanCompose", texts.PlanAsync);
        api.Unary<ComposeProject, ApplyStackResponse>("Api/ApplyCompose", texts.ApplyAsync);
        api.Stream<WatchStackRequest, WatchStackResponse>("Api/WatchStack", watches.WatchStackAsync);
        api.Stream<AwaitStackRequest, StackVerdict>("Api/AwaitStack", watches.AwaitAsync);
        api.Stream<Nothing, ClusterUpdate>("Api/WatchCluster", watches.WatchClusterAsync);
        api.Unary<Nothing, ListPoliciesResponse>("Api/ListPolicies", policies.ListAsync);
        api.Unary<UpdatePolicyRequest, PolicyStatus>("Api/UpdatePolicy", policies.UpdateAsync);
        api.Unary<UpdatePolicyRequest, PolicyStatus>("Api/PlanDemand", policies.PlanAsync);
    }

    private static void BindParts(MethodBinder api, StackParts parts)
    {
        api.Unary<ApplyStackPartRequest, ApplyStackResponse>("Api/ApplyStackPart", parts.ApplyAsync);
        api.Unary<RemoveStackPartRequest, RemoveStackResponse>("Api/RemoveStackPart", parts.RemoveAsync);
    }

    private static void BindServices(MethodBinder api, Services services)
    {
        api.Read<ListServicesRequest, ListServicesResponse>(
            "Api/ListServices", (state, request) => services.List(state, request.Stack));
        api.Unary<ScaleServiceRequest, ScaleServiceResponse>("Api/ScaleService", services.ScaleAsync);
        api.Unary<WakeServiceRequest, WakeServiceResponse>("Api/WakeService", services.WakeAsync);
        api.Unary<RemoveServiceRequest, RemoveServiceResponse>("Api/RemoveService", services.RemoveAsync);
        api.Unary<SteerRolloutRequest, SteerRolloutResponse>("Api/SteerRollout", services.SteerAsync);
    }

    private static void BindNames(MethodBinder api, ServerParts parts)
    {
        var volumes = new VolumeList(parts.Store, parts.Proposals, parts.Leader);
        var names = new StackNames(parts.Store, parts.Proposals, volumes);
        api.Unary<ListBelongingsRequest, Belongings>("Api/ListBelongings", names.ListAsync);
        api.Unary<EndStackName, Belongings>("Api/EndStackName", names.EndAsync);
    }

    private static void BindSwitch(MethodBinder api, StackSwitch stacks)
    {
        api.Unary<SwitchStackRequest, SwitchStackResponse>("Api/StopStack", stacks.StopAsync);
        api.Unary<SwitchStackRequest, SwitchStackResponse>("Api/StartStack", stacks.StartAsync);
    }

    private static void BindRuns(MethodBinder api, Runs runs)
    {
        api.Unary<StartRunRequest, StartRunResponse>("Api/StartRun", runs.StartAsync);
        api.Unary<StopRunRequest, StopRunResponse>("Api/StopRun", runs.StopAsync);
        api.Stream<WatchRunRequest, WatchRunResponse>(
            "Api/WatchRun", (request, answers, _, stop) => runs.WatchAsync(request.Run, answers, stop));
    }
}
