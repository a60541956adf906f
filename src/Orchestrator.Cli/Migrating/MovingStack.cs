using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating;

/// <summary>A stack as the user has reviewed it.</summary>
/// <param name="Directory">The path that its directory has on the nodes.</param>
internal sealed record MovingStack(MigrationPlan Plan, StackSpec Spec, string Directory)
{
    public string Name => Spec.Name;

    public string PlanFile => $"{Name}/{MigrationPlan.FileName}";
}
