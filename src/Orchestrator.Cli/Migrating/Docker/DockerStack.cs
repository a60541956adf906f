using System.Text.RegularExpressions;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>The workloads that become one stack.</summary>
/// <param name="Name">The name in the cluster.</param>
/// <param name="Prefix">The name in Docker, with which the names of its networks and volumes begin.</param>
internal sealed partial record DockerStack(
    string Name, string Prefix, DockerStackKind Kind, IReadOnlyList<Workload> Workloads)
{
    public const string ProjectLabel = "com.docker.compose.project";
    private const string ServiceIdLabel = "com.docker.swarm.service.id";

    /// <summary>The name under which a survey finds the stack, also if the user has chosen another one.</summary>
    public string Origin { get; init; } = Name;

    public IEnumerable<DockerContainer> Containers => Workloads.SelectMany(workload => workload.Containers);

    public bool IsSwarm => Kind is DockerStackKind.Swarm or DockerStackKind.Service;

    /// <inheritdoc cref="Workload.Settings"/>
    public string Settings => DockerHost.Hash(string.Join('\n', Workloads.Select(workload => workload.Settings)));

    /// <inheritdoc cref="Workload.Activity"/>
    public string Activity => DockerHost.Hash(string.Join('\n', Workloads.Select(workload => workload.Activity)));

    /// <summary>Tells whether a workload of this stack becomes a service. What does not run stays behind.</summary>
    public bool Moves(Workload workload) =>
        IsSwarm || workload.IsRunning || (Kind == DockerStackKind.Compose && Workloads.Any(each => each.IsRunning));

    /// <summary>Translates the mode "container:ID" of a namespace into "service:NAME".</summary>
    public string NameOwner(string mode) => mode.Split(':', 2) is ["container", var id]
        && Workloads.FirstOrDefault(other => other.Containers.Any(each => each.Id == id || each.Name == id)) is { } own
            ? $"service:{own.Name}" : mode;

    /// <summary>Finds all stacks. Their names do not depend on what runs, so they stay the same during a move.
    /// </summary>
    public static IReadOnlyList<DockerStack> FindAll(DockerSurvey survey)
    {
        var stacks = new List<DockerStack>();
        var containers = survey.Containers.ToLookup(container => container.Label(ServiceIdLabel));
        foreach (var stack in FindServices(survey, containers).Concat(FindProjects(containers[""])))
        {
            var name = Foreign().Replace(stack.Name.ToLowerInvariant(), "-");
            var free = Enumerable.Range(2, stacks.Count + 1).Select(number => $"{name}-{number}").Prepend(name)
                .First(candidate => !stacks.Exists(other => other.Name == candidate));
            stacks.Add(stack with { Name = free, Origin = free });
        }
        return stacks;
    }

    /// <summary>Tells whether Docker would delete the container when it stops, or has made it for one command.
    /// </summary>
    public static bool IsTemporary(DockerContainer container) =>
        container.Host["AutoRemove"].IsTrue || container.Label("com.docker.compose.oneoff") == "True";

    private static IEnumerable<DockerStack> FindServices(
        DockerSurvey survey, ILookup<string, DockerContainer> containers) =>
        from service in survey.Services.OrderBy(each => each["Spec"]["Name"].Text, StringComparer.Ordinal)
        let name = service["Spec"]["Name"].Text
        let place = SwarmNames.FindInStack(name, service["Spec"]["Labels"].Map)
        group new Workload(place?.Name ?? name, [.. containers[service["ID"].Text]], service)
            by (Name: place?.Stack ?? name, Kind: place is null ? DockerStackKind.Service : DockerStackKind.Swarm)
        into stack
        select new DockerStack(stack.Key.Name, stack.Key.Name, stack.Key.Kind, [.. stack]);

    private static IEnumerable<DockerStack> FindProjects(IEnumerable<DockerContainer> containers) => containers
        .Where(container => !IsTemporary(container))
        .GroupBy(container => (Project: ProjectOf(container), Machine: container.Machine.Name))
        .OrderBy(project => $"{project.Key.Project} {project.Key.Machine}", StringComparer.Ordinal)
        .Select(project => project.Key.Project is { Length: > 0 } name
            ? new DockerStack(name, name, DockerStackKind.Compose, Group(project, ServiceOf))
            : new DockerStack($"containers-{project.Key.Machine.Split('.')[0]}", "", DockerStackKind.Containers,
                Group(project, each => each.Name)));

    // A container from `docker run` has the project's label if Compose has built its image.
    private static string ProjectOf(DockerContainer container) =>
        container.Label("com.docker.compose.config-hash").Length > 0 ? container.Label(ProjectLabel) : "";

    private static string ServiceOf(DockerContainer container) => container.Label("com.docker.compose.service");

    private static List<Workload> Group(IEnumerable<DockerContainer> containers, Func<DockerContainer, string> name) =>
    [
        .. containers.GroupBy(name).OrderBy(same => same.Key, StringComparer.Ordinal)
            .Select(same => new Workload(same.Key, [.. same])),
    ];

    [GeneratedRegex("[^a-z0-9_-]")]
    private static partial Regex Foreign();
}
