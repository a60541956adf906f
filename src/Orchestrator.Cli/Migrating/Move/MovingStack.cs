using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>A stack as the user has reviewed it.</summary>
internal sealed record MovingStack(MigrationPlan Plan, StackSpec Spec)
{
    public string Name => Spec.Name;

    public string PlanFile => $"{Name}/{MigrationPlan.FileName}";
}
