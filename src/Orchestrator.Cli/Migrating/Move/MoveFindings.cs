using System.Text.RegularExpressions;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Finds the settings that stay as they are written, but cost data or service in the cluster. It reads the
/// files as they are now, so an edit ends a finding.</summary>
/// <param name="permits">The permits that the stack has in the cluster.</param>
internal sealed partial class MoveFindings(MovingStack stack, IReadOnlyCollection<string> permits)
{
    private const string WriteValue = "write the present value into the compose file";

    /// <summary>False for plain containers. Docker has not expanded their placeholders, so no file has such a value in
    /// its name.</summary>
    public bool IsOfSwarm { get; init; } = true;

    public static bool MountsSocket(ServiceSpec service) =>
        service.Container.Mounts.Any(mount => MovingStack.IsSocket(mount.Source));

    public IEnumerable<ChangeFinding> Find() =>
        stack.Spec.Services.SelectMany(service => OfPlaceholders(service).Concat(OfSocket(service)));

    private static string PlaceholdersIn(params IEnumerable<string> texts) =>
        string.Join(' ', texts.SelectMany(text => Placeholder().Matches(text)));

    private static bool ChangesNode(string words, List<PlannedData> data) => words.Contains(".Node.ID")
        || (words.Contains(".Node.Hostname") && data.Exists(each => each.Machine != each.Node));

    private IEnumerable<ChangeFinding> OfPlaceholders(ServiceSpec service)
    {
        var container = service.Container;
        var words = PlaceholdersIn(container.Environment.Values.Append(container.Hostname));
        var data = stack.Plan.Data.Where(each => each is { IsWritable: true, FileHash: null })
            .Where(each => each.Services.Contains(service.Name)).ToList();
        if (words.Contains(SwarmNames.StackLabel) || words.Contains(SwarmNames.ImageLabel))
            yield return Create(
                data.Count > 0 ? FindingKind.MovedName : FindingKind.Values, service, "label",
                "its placeholder for a label com.docker.stack.* will be empty", WriteValue);
        if (data.Count == 0)
            yield break;
        if (ChangesNode(words, data))
            yield return Create(
                FindingKind.MovedName, service, "node",
                "its placeholder for the node gets another value, and programs such as RabbitMQ then miss their data",
                WriteValue);
        if (words.Contains(".Task.Slot") && MayChangeSlots(service, data))
            yield return Create(
                FindingKind.MovedName, service, "slot",
                "a replica can get the data that another value of the placeholder {{.Task.Slot}} has written",
                "give each replica a volume whose name has the slot");
    }

    private static bool MayChangeSlots(ServiceSpec service, List<PlannedData> data) =>
        data.GroupBy(each => each.Target).Any(same => same.Count() > 1) && service.Replicas > 1;

    private IEnumerable<ChangeFinding> OfSocket(ServiceSpec service)
    {
        if (MountsSocket(service) && !permits.Any(permit => permit.StartsWith("docker:", StringComparison.Ordinal)))
            yield return Create(
                FindingKind.MovedSocket, service, "socket",
                "docker.sock will show only this stack, and no replica while the node has Docker",
                $"`orc stack allow {stack.Name} docker:read` shows all containers of the node, and Traefik needs "
                + "docker:root and a token for the node (docs/guides/docker.md)");
    }

    private ChangeFinding Create(FindingKind kind, ServiceSpec service, string detail, string problem, string remedy)
    {
        var finding = new ChangeFinding(kind, "", $"stack {stack.Name}: service {service.Name}: {problem}", remedy)
        {
            Stack = stack.Name, Service = service.Name,
        };
        return finding.Identify(detail);
    }

    [GeneratedRegex(@"\{\{[^{}]*\}\}")]
    private static partial Regex Placeholder();
}
