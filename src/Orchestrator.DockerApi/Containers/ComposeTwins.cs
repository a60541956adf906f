using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Docker Compose does not see replicas. So an old script would start a moved service a second time, and two
/// databases destroy their common files.</summary>
internal static class ComposeTwins
{
    private const string Prefix = "com.docker.compose.";

    public static void Refuse(MachineUseCases machine, ContainerSpec spec)
    {
        string Label(string name) => spec.Labels.GetValueOrDefault(Prefix + name, "");
        if (Label("oneoff") != "False")
            return;
        string[] filters = [$"label={Prefix}project={Label("project")}", $"label={Prefix}service={Label("service")}"];
        var written = machine.Containers.List(false, filters, null).Where(each => machine.Containers.IsReplica(each.Id))
            .SelectMany(replica => replica.Mounts).Where(mount => !mount.ReadOnly)
            .Select(mount => mount.Name.Length > 0 ? mount.Name : mount.Source).ToHashSet();
        if (spec.Mounts.FirstOrDefault(each => each is { ReadOnly: false, Source: not "" }
            && written.Contains(each.Source)) is { } shared)
            throw DockerException.Conflict(
                $"the cluster runs service {Label("project")}/{Label("service")}, and a second writer can destroy "
                + $"{shared.Source}; use `orc apply` for this project, or first remove its stack");
    }
}
