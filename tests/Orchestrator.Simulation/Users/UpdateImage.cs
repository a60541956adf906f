using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Applies a stack again with another image in one of its services.</summary>
internal static class UpdateImage
{
    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Stacks.Values, s => s.Spec.Services.Count > 0) is { } stack
            ? new ApplyStack(With(stack.Spec, cluster.Dice.Between(0, stack.Spec.Services.Count - 1), SpecChoice.Image(cluster.Dice)))
            : null;

    /// <summary>Replaces all images whose programs do not run well. Returns null if there are none.</summary>
    public static UserAction? Mend(ClusterState seen, string stack)
    {
        var spec = seen.Stacks[stack].Spec.Clone();
        var bad = spec.Services.Where(s => !s.IsScheduled() && SimulatedProgram.KindOf(s.Container.Image) != SimulatedProgram.Good).ToList();
        foreach (var service in bad)
            SetImage(service, SimulatedProgram.Image(SimulatedProgram.Good, 99));
        return bad.Count > 0 ? new ApplyStack(spec) : null;
    }

    private static StackSpec With(StackSpec stack, int service, string image)
    {
        var spec = stack.Clone();
        // Scheduled jobs keep their images, because a job needs a program that ends.
        if (!spec.Services[service].IsScheduled())
            SetImage(spec.Services[service], image);
        return spec;
    }

    private static void SetImage(ServiceSpec service, string image) =>
        (service.Container.Image, service.Container.ImageDigest) = (image, "");
}
