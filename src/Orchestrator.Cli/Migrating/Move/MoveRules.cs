using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Volumes;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>What the cluster has at one moment.</summary>
internal sealed record ClusterFacts(
    Cluster? Cluster, IReadOnlyList<Node> Nodes, IReadOnlyList<StackSpec> Stacks, IReadOnlyList<ClusterVolume> Volumes);

/// <summary>Finds the reasons why a move would lose data, replace data, or start a service without its data.</summary>
internal sealed class MoveRules(
    IReadOnlyList<MovingStack> stacks, DockerSurvey survey, ClusterFacts cluster, MoveProgress progress)
{
    private readonly IReadOnlyList<DockerStack> _inDocker = DockerStack.FindAll(survey);

    public IEnumerable<string> FindObstacles() => stacks
        .SelectMany(stack => CheckDocker(stack).Concat(CheckCluster(stack))
            .Concat(stack.Plan.Data.SelectMany(data => CheckData(stack, data))).Select(text =>
                $"stack {stack.Name}: {text}"))
        .Distinct();

    public DockerStack? FindInDocker(string stack) => _inDocker.FirstOrDefault(other => other.Name == stack);

    /// <summary>Returns the cluster's copy of the data, or null.</summary>
    public ClusterVolume? FindCopy(PlannedData data) =>
        cluster.Volumes.FirstOrDefault(volume => (volume.Name, volume.Hostname) == (data.Target, data.Node));

    private IEnumerable<string> CheckDocker(MovingStack stack)
    {
        var again = $"remove the directory {stack.Name}, and have it written again by `orc migrate` without --move";
        if (FindInDocker(stack.Name) is not { } now || now.Settings != stack.Plan.Settings)
            return [$"it has changed in Docker since its directory was written; {again}"];
        var running = now.Containers.Where(container => container.IsRunning);
        return
        [
            .. from mount in running.SelectMany(DataMount.Of)
               where !stack.Plan.Data.Any(data => (data.Machine, data.Source) == (mount.Machine.Name, mount.Source))
               select $"it uses {mount.Source} on {mount.Machine.Name}, which {stack.PlanFile} does not list; {again}",
            .. from job in now.Workloads
               where job.IsJob && job.IsRunning
               select $"the job {job.Name} runs in Docker; wait for its end",
        ];
    }

    private IEnumerable<string> CheckCluster(MovingStack stack)
    {
        if (cluster.Stacks.Any(other => other.Name == stack.Name) && !progress.Applied.Contains(stack.Name))
            yield return "the cluster has a stack with this name already, which is never replaced";
        foreach (var node in stack.Plan.Data.Where(data => data.GoesToNode).Select(data => data.Node)
            .Concat(stack.Plan.Images.Select(image => image.Node)).Where(name => FindNode(name) is null))
            yield return $"{node} is no ready and active worker; bring it back, or name another in {stack.PlanFile}";
        foreach (var image in stack.Plan.Images)
            if (cluster.Stacks.FirstOrDefault(other =>
                !progress.Applied.Contains(other.Name) && Uses(other, image)) is { } user)
                yield return $"the stack {user.Name} of the cluster has another image {image.Name}; "
                    + $"choose another name in the compose file and in {stack.PlanFile}";
        foreach (
            var service in stack.Spec.Services.Where(service => service.Replicas > 0 && service.Constraints.Count > 0))
            if (!cluster.Nodes.Any(node => FindBroken(service, node) is null))
                yield return $"no node fulfils the constraints of service {service.Name} "
                    + $"({string.Join(", ", service.Constraints)}); change them, or add labels with `orc node label`";
    }

    private static bool Uses(StackSpec stack, PlannedImage image) => stack.Services
        .Any(service => ImageReference.Complete(service.Container.Image) == ImageReference.Complete(image.Name));

    private IEnumerable<string> CheckData(MovingStack stack, PlannedData data)
    {
        if (data.Copy is null)
            return [$"several machines have {data.Source}, and no task shows which is right; set each \"copy\" to true "
                + $"or false in {stack.PlanFile}"];
        if (data.Copy == false)
            return [];
        return [.. CheckWriters(data),
            .. data.GoesToNode ? CheckUsers(stack, data).Concat(CheckPlace(stack, data)) : []];
    }

    private IEnumerable<string> CheckWriters(PlannedData data)
    {
        var stopped = stacks.SelectMany(stack => FindInDocker(stack.Name)?.Containers ?? []).Select(each => each.Id);
        return
            from container in survey.Containers.ExceptBy(stopped, each => each.Id)
            where container.IsRunning
                && DataMount.Of(container).Any(mount => mount.IsWritable && mount.Overlaps(data.Machine, data.Source))
            select $"the container {container.Name} also writes to {data.Source}; move its stack, too, or stop it";
    }

    private IEnumerable<string> CheckUsers(MovingStack stack, PlannedData data)
    {
        if (FindNode(data.Node) is not { } node)
            yield break;
        var users = stack.Spec.Services.Where(service => Mounts(stack.Name, service, node).Any(
            source => source == data.Target || (
                DataPaths.IsPath(source) && DataPaths.Overlap(source, data.Target)))).ToList();
        if (users.Count == 0)
            yield return $"no service mounts {data.Target}; correct the compose file, "
                + $"or \"target\" or \"copy\" in {stack.PlanFile}";
        foreach (var service in users.Where(service => data.Services.Contains(service.Name)))
            if (FindBroken(service, node) is { } constraint && !MayRunWithOther(stack, service, data))
                yield return $"{data.Source} would go to {data.Node}, where service {service.Name} may not run "
                    + $"({constraint}); change the constraint, the node's labels, "
                    + $"or \"node\" in {stack.PlanFile}";
    }

    // A service may share a name with data that is copied for another service.
    private bool MayRunWithOther(MovingStack stack, ServiceSpec service, PlannedData data) => stack.Plan.Data.Any(
        other => other.GoesToNode && other.Target == data.Target && other.Services.Contains(service.Name)
            && FindNode(other.Node) is { } node && FindBroken(service, node) is null);

    private static IEnumerable<string> Mounts(string stack, ServiceSpec service, Node node) =>
        from mount in service.Container.Mounts
        from slot in Enumerable.Range(1, Math.Max(1, service.Replicas))
        select new TemplateValues(stack, service.Name, service, slot, null, node)
            .Fill(VolumeNames.Of(stack, mount) ?? DataPaths.Of(mount) ?? "") ?? "";

    private IEnumerable<string> CheckPlace(MovingStack stack, PlannedData data)
    {
        var all = stacks.SelectMany(each => each.Plan.Data).Where(other => other.GoesToNode);
        if (all.FirstOrDefault(other => other.Place == data.Place && other.Machine != data.Machine) is { } rival)
            yield return $"{data.Machine} and {rival.Machine} have different data for {data.Place}; choose another "
                + $"\"node\" for one of them in {stack.PlanFile}, or set its \"copy\" to false";
        foreach (var volume in cluster.Volumes.Where(volume => volume.Name == data.Target))
        {
            var remove = $"`orc volume rm {volume.Name} --node {volume.Hostname}`";
            if (FindOwn(volume) is not { } made)
                yield return $"the cluster has {volume.Name} on {volume.Hostname} already, and never replaces it; to "
                    + $"use it, set \"copy\" to false in {stack.PlanFile}, and to give it up, run {remove}";
            else if (volume.Hostname == data.Node && IsOutdated(made, stack, data))
                yield return $"Docker may have written to {data.Source} since it was copied; to copy it again, run "
                    + $"{remove}, and to go on with the cluster's files, set \"copy\" to false in {stack.PlanFile}";
        }
    }

    // A copy whose end was not seen is ours only if a restore has made it, and no service has come to it since.
    private MadeCopy? FindOwn(ClusterVolume volume)
    {
        if (!progress.Copies.TryGetValue($"{volume.Name} on {volume.Hostname}", out var made))
            return null;
        var isSame = made.Arrival is { } arrival ? arrival == volume.Copy.Arrival
            : volume.Copy.Arrival.Length > 0 && volume.Copy.Users.Count == 0;
        return isSame ? made : null;
    }

    private bool IsOutdated(MadeCopy made, MovingStack stack, PlannedData data) =>
        (data.IsWritable && !made.Activity.ContainsKey(stack.Name))
        || made.Activity.Any(then => FindInDocker(then.Key) is { } now && now.Activity != then.Value);

    private Node? FindNode(string hostname) => cluster.Nodes.FirstOrDefault(node =>
        node is { Status: NodeStatus.NodeReady, Availability: Availability.Active } && node.Hostname == hostname);

    private string? FindBroken(ServiceSpec service, Node node) =>
        service.Constraints.FirstOrDefault(text => Constraint.Parse(text)?.Allows(node, cluster.Cluster) == false);
}
