using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Control.Stacks;

/// <summary>Checks the applies of stacks that follow a Git source.</summary>
internal static class FollowedStacks
{
    /// <summary>Returns the stack, with a warning for a person whose apply will not last.</summary>
    /// <exception cref="Grpc.Core.RpcException">A commit would part a service from its data.</exception>
    public static ResolvedStack Check(ResolvedStack stack, Caller caller)
    {
        var name = stack.Spec.Name;
        if (stack.State.Sources.Values.FirstOrDefault(each => each.FindStack(name)?.IsDeployable() == true)
            is not { } source)
            return stack;
        if (caller.Login?.Run is { } origin)
            return CheckData(stack, source.FindRun(origin.Run));
        var warning = $"stack {name} follows the source {source.Name}, so its next commit "
            + $"{(source.Settings.RepairsDrift ? "or repair " : "")}replaces this apply";
        return stack with { Warnings = [.. stack.Warnings, warning] };
    }

    // A person gets a warning, but nobody reads that of a commit before a database has begun anew.
    private static ResolvedStack CheckData(ResolvedStack stack, GitRun? run) =>
        run is { AskedBy: "", ApprovedBy: "" } && PartedData.Warnings(stack.State,
            stack.Spec).FirstOrDefault() is { } loss
            ? throw Refusals.Precondition($"{loss}; if the commit means that, run orc git deploy {stack.Spec.Name}")
            : stack;
}
