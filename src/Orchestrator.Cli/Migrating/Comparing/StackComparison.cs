using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Model;
using Orchestrator.Model.Templating;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>Compares the services that would be applied with the containers that Docker has, field by field.</summary>
internal static class StackComparison
{
    public static IReadOnlyList<Difference> Of(DockerStack origin, MovingStack stack) =>
    [
        .. origin.Workloads.Where(origin.Moves).SelectMany(workload => Compare(origin, stack, workload)).Distinct(),
        .. stack.Spec.Services.Select(service => service.Name).Except(origin.Workloads.Select(each => each.Name))
            .Select(name => new Difference(name, "the service", null, name)),
    ];

    private static IEnumerable<Difference> Compare(DockerStack origin, MovingStack stack, Workload workload) =>
        stack.Spec.Services.FirstOrDefault(each => each.Name == workload.Name) is { } service
            ? workload.Present.SelectMany((container, index) => Compare(origin, stack, service, container, index + 1))
            : [new Difference(workload.Name, "the service", workload.Name, null)];

    private static IEnumerable<Difference> Compare(
        DockerStack origin, MovingStack stack, ServiceSpec service, DockerContainer container, int slot)
    {
        var (running, planned) = (new FieldSet(), new FieldSet());
        new InspectionFields(running, origin, container).Add(container.Json);
        new InspectionFields(planned, origin, container).Add(PlannedInspection.Of(service, container.Image["Config"]));
        var mounts = new MountFields(stack, service, container);
        mounts.AddRunning(running);
        mounts.AddPlanned(planned);
        if (origin.IsSwarm)
            return Subtract(service, running, planned).Where(IsOfTask);
        var networks = new NetworkFields(origin, stack.Spec, service, container);
        networks.AddRunning(running);
        networks.AddPlanned(planned);
        foreach (var name in planned.Names.Where(name => name.Split(' ') is [_, "mount" or "variable", ..]).ToList())
            planned.Add(name, Fill(planned[name]!, slot));
        return Subtract(service, running, planned);
    }

    // The cluster replaces placeholders that a container of Docker has got as plain text.
    private static string Fill(string text, int slot) =>
        SpecTemplates.Sample(text.Replace("{{.Task.Slot}}", $"{slot}", StringComparison.Ordinal)) ?? text;

    // Swarm keeps these settings, its ports and its networks at the service, whose writer names what it leaves out.
    private static bool IsOfTask(Difference difference) =>
        difference.Field is not (Difference.Restart or "StopTimeout" or "MemoryReservation" or "NetworkMode")
        && !TextTemplate.IsTemplate(difference.Planned ?? "");

    private static IEnumerable<Difference> Subtract(ServiceSpec service, FieldSet running, FieldSet planned) =>
        from name in running.Names.Union(planned.Names)
        where running[name] != planned[name]
        select new Difference(service.Name, name, running[name], planned[name]);
}
