using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Describes a call to Docker that stops a service or a container, or prevents its restart.</summary>
/// <param name="Machine">The machine whose Docker gets the call.</param>
/// <param name="Undo">The arguments of `docker` that take the call back.</param>
internal sealed partial record DockerStop(string Machine, string Path, JsonNode? Body, IReadOnlyList<string> Undo)
{
    /// <summary>Names what the call changes. It is the same when the call is repeated for another state.</summary>
    public string Subject => Path.Split('?')[0];

    /// <param name="manager">The machine that changes services.</param>
    public static IEnumerable<DockerStop> Of(DockerStack stack, string manager) => stack.IsSwarm
        ? stack.Workloads.Select(workload => OfService(workload, manager)).OfType<DockerStop>()
        // Clients end before their dependencies. For containers without labels, only the start times tell the order.
        : stack.Containers.OrderByDescending(each => CountNeeded(stack, each))
            .ThenByDescending(each => each.Json["State"]["StartedAt"].Text, StringComparer.Ordinal)
            .SelectMany(OfContainer);

    /// <summary>Returns the command that takes the call back. Two shells read it, one after the other.</summary>
    public string WayBack(string destination, bool needsSudo) =>
        $"ssh {Quote(destination)} {(needsSudo ? "sudo " : "")}docker "
        + string.Join(' ', Undo.Select(Quote).Select(Quote));

    public static string Quote(string word) =>
        Plain().IsMatch(word) ? word : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    // A client needs all that its dependency needs, so it has the higher count.
    private static int CountNeeded(DockerStack stack, DockerContainer container)
    {
        var needed = new List<DockerContainer> { container };
        for (var index = 0; index < needed.Count; index++)
            needed.AddRange(
                [.. stack.Containers.Where(needed[index].Needs).ExceptBy(needed.Select(c => c.Id), c => c.Id)]);
        return needed.Count;
    }

    private static DockerStop? OfService(Workload workload, string manager)
    {
        var (spec, name) = (workload.Service!.Copy("Spec")!, workload.Spec["Name"].Text);
        var path = string.Create(CultureInfo.InvariantCulture,
            $"/services/{workload.Service["ID"].Text}/update?version={workload.Service["Version"]["Index"].Number}");
        if (workload.IsFinished)
            return null;
        if (workload.Spec["Mode"]["Replicated"]["Replicas"].Number is > 0 and var replicas)
        {
            spec["Mode"]!["Replicated"]!["Replicas"] = 0;
            return new DockerStop(manager, path, spec, ["service", "scale", "-d", $"{name}={replicas}"]);
        }
        var constraints = workload.Spec["TaskTemplate"]["Placement"]["Constraints"].Texts;
        if (!workload.Spec["Mode"]["Global"].Exists || constraints.Contains(Workload.StopConstraint))
            return null;
        (spec["TaskTemplate"]!["Placement"] ??= new JsonObject())["Constraints"] =
            Json.List(constraints.Append(Workload.StopConstraint));
        return new DockerStop(
            manager, path, spec, ["service", "update", "-d", "--constraint-rm", Workload.StopConstraint, name]);
    }

    private static IEnumerable<DockerStop> OfContainer(DockerContainer container)
    {
        var (machine, path) = (container.Machine.Name, $"/containers/{container.Id}");
        var policy = container.Host["RestartPolicy"];
        var attempts = policy["MaximumRetryCount"].Number is > 0 and var count ? $":{count}" : "";
        // With a policy, Docker may start a stopped container after a reboot, and the data would have two writers.
        if (policy["Name"].Text is not ("" or "no") && !container.Json["State"]["Dead"].IsTrue)
            yield return new DockerStop(
                machine, $"{path}/update", Json.One("RestartPolicy", Json.One("Name", "no")),
                ["update", "--restart", policy["Name"].Text + attempts, container.Name]);
        if (container.IsRunning)
            yield return new DockerStop(machine, $"{path}/stop", null, ["start", container.Name]);
    }

    [GeneratedRegex(@"^[A-Za-z0-9_@:/.=-]+\z")]
    private static partial Regex Plain();
}
