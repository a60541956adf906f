using System.Text.RegularExpressions;
using Grpc.Core;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Templating;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Finds the settings of a service that Swarm refuses, and uses its status and words.</summary>
internal static partial class ServiceFaults
{
    public const string BadName = "name must be valid as a DNS name component";

    private const long MaxNameLength = 63, MinMemoryBytes = 4 << 20, MinNanoCpus = 1_000_000;

    public static DockerException? Find(RequestJson request)
    {
        var body = request.Peek();
        var task = body["TaskTemplate"];
        var values = OfName(body).Concat(OfContainer(task["ContainerSpec"])).Concat(OfResources(task["Resources"]))
            .Concat(OfRollout(body["UpdateConfig"], task["RestartPolicy"])).Concat(OfPorts(body));
        return OfForm(body, task).Concat(OfWords(body, task)).Select(DockerException.Invalid)
            .Concat(values.Select(fault => DockerException.OfSwarm(StatusCode.InvalidArgument, fault)))
            .Concat(task["Placement"]["Constraints"].Texts.SelectMany(OfConstraint)
                .Select(fault => DockerException.OfSwarm(StatusCode.Unknown, fault)))
            .FirstOrDefault();
    }

    private static IEnumerable<string> OfForm(RequestJson body, RequestJson task)
    {
        // Reading these refuses a negative number.
        _ = (body["Mode"]["Replicated"]["Replicas"].NaturalNumber, task["RestartPolicy"]["MaxAttempts"].NaturalNumber);
        if (task["Runtime"].Text is not ("" or "container"))
            yield return "unsupported runtime; expected container";
        if (!task["ContainerSpec"].Exists)
            yield return "mismatched Runtime and *Spec fields; expected TaskTemplate.ContainerSpec";
        if (body["Mode"].Entries.Count(mode => mode.Value.Exists) > 1)
            yield return "must specify only one service mode";
    }

    private static IEnumerable<string> OfWords(RequestJson body, RequestJson task) =>
    [
        .. task["ContainerSpec"]["Mounts"].Items.SelectMany(mount =>
            OfWord(mount["Type"], type => $"invalid MountType: \"{type}\"", "volume", "bind", "tmpfs").Concat(OfWord(
                mount["BindOptions"]["Propagation"], mode => $"invalid MountPropagation: \"{mode}\"",
                MountRequest.Propagations))),
        .. OfWord(task["RestartPolicy"]["Condition"], word => $"invalid RestartCondition: \"{word}\"",
            "none", "on-failure", "any", "always", "unless-stopped", "no"),
        .. OfWord(body["EndpointSpec"]["Mode"], mode => $"invalid resolution mode: \"{mode}\"", "vip", "dnsrr"),
        .. new[] { body["UpdateConfig"], body["RollbackConfig"] }.SelectMany(config =>
            OfWord(config["Order"], order => $"unrecognized update order {order}", "stop-first", "start-first")
                .Concat(OfWord(config["FailureAction"], action => $"unrecognized update failure action {action}",
                    "continue", "pause", "rollback"))),
    ];

    private static string[] OfWord(RequestJson word, Func<string, string> describe, params string[] accepted) =>
        word.Text.Length == 0 || accepted.Contains(word.Text) ? []
            : [$"{describe(word.Text)}; expected {string.Join(" or ", accepted)}"];

    // In a stack, the name consists of two names, and the loader checks each.
    private static IEnumerable<string> OfName(RequestJson body)
    {
        if (body["Name"].Text is not [_, ..] name || SwarmNames.FindInStack(name, body["Labels"].Map) is not null)
            yield break;
        if (!Name().IsMatch(name))
            yield return $"{BadName}; expected letters, digits, - and _, with a letter or digit at both ends";
        if (name.Length > MaxNameLength)
            yield return $"name must be {MaxNameLength} characters or fewer";
    }

    private static IEnumerable<string> OfContainer(RequestJson spec)
    {
        if (spec["Image"].Text is not [_, ..] image)
            yield return "ContainerSpec: image reference must be provided";
        else if (!ImageReference.TryParse(image, out _, out var error))
            yield return $"ContainerSpec: \"{image}\" is not a valid repository/tag: {error}";
        if (SpecTemplates.ErrorOf(spec["Hostname"].Text) is { } template)
            yield return $"expanding hostname failed: {template}";
        foreach (var same in spec["Mounts"].Items.CountBy(mount => mount["Target"].Text).Where(same => same.Value > 1))
            yield return $"ContainerSpec: duplicate mount point: {same.Key}";
        foreach (var fault in CreateFaults.OfCheck(spec["Healthcheck"], "HealthConfig"))
            yield return $"ContainerSpec: {fault}";
        foreach (var kind in (SecretKind[])[SecretKind.Secret, SecretKind.Config])
            if (spec[$"{kind}s"].Items.Any(file => file[$"{kind}Name"].Text.Length == 0))
                yield return $"malformed {SecretRules.Name(kind)} reference: {kind}Name is missing";
    }

    private static IEnumerable<string> OfResources(RequestJson resources)
    {
        foreach (var amounts in (RequestJson[])[resources["Limits"], resources["Reservations"]])
        {
            if (amounts["NanoCPUs"].Number is < MinNanoCpus and not 0 and var cpus)
                yield return $"invalid cpu value {cpus / 1e9:g}: Must be at least 0.001";
            if (amounts["MemoryBytes"].Number is < MinMemoryBytes and not 0 and var bytes)
                yield return $"invalid memory value {bytes}: Must be at least 4MiB";
        }
    }

    private static IEnumerable<string> OfRollout(RequestJson update, RequestJson restart)
    {
        (string Name, RequestJson Value)[] times =
        [
            ("restart-delay", restart["Delay"]), ("restart-window", restart["Window"]),
            ("update-delay", update["Delay"]), ("update-monitor", update["Monitor"]),
        ];
        foreach (var (name, _) in times.Where(time => time.Value.Number < 0))
            yield return $"TaskSpec: {name} cannot be negative";
        if (update["MaxFailureRatio"].Fraction is < 0 or > 1)
            yield return "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1";
    }

    private static IEnumerable<string> OfPorts(RequestJson body) => body["EndpointSpec"]["Ports"].Items
        .Where(port => port["TargetPort"].NaturalNumber > 0)
        .CountBy(port => (Number: port["PublishedPort"].NaturalNumber, port["Protocol"].Text))
        .Where(same => same is { Key.Number: > 0, Value: > 1 })
        .Select(same => $"EndpointSpec: duplicate published ports provided: {same.Key.Number}");

    private static IEnumerable<string> OfConstraint(string constraint)
    {
        if (constraint.Split(["==", "!="], 2, StringSplitOptions.TrimEntries) is not [var key, _])
            yield return $"constraint expected one operator from ==, != in \"{constraint}\"";
        else if (key.Length == 0 || key.Contains(' '))
            yield return $"key '{key}' is invalid; expected one such as node.labels.zone";
    }

    [GeneratedRegex(@"\A[a-zA-Z0-9]([a-zA-Z0-9_.-]*[a-zA-Z0-9])?\z")]
    private static partial Regex Name();
}
