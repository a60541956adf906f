using System.Globalization;

namespace Orchestrator.Model.Templating;

/// <summary>The values of placeholders for one replica. Names have the same form as in Docker Swarm, so that its files
/// have the same meaning here.</summary>
/// <param name="stack">The stack of the replica.</param>
/// <param name="service">The service of the replica.</param>
/// <param name="spec">The spec of the replica.</param>
/// <param name="slot">The slot of the replica.</param>
/// <param name="replicaId">The id of the replica, or null if it does not exist yet.</param>
/// <param name="node">The node of the replica, or null if it has none yet.</param>
public sealed class TemplateValues(
    string stack, string service, ServiceSpec spec, int slot, string? replicaId = null, Node? node = null)
{
    /// <summary>Marks a service from `docker service create`, which gets a stack of its own.</summary>
    public const string AloneLabel = "orc.docker.standalone";

    /// <summary>With this value of the label, placeholders name the service without its stack. Services of earlier
    /// releases have another value and keep their names, because the names of their volumes may depend on them.
    /// </summary>
    public const string OwnName = "own-name";

    /// <summary>The limit for all that <see cref="Fill"/> inserts for one replica.</summary>
    public const int MaxBytes = 256 << 10;

    private long _inserted;

    /// <summary>Returns the value of a placeholder, or null if it is not known yet. For example, the hostname of the
    /// node is known only when the replica has a node.</summary>
    public string? Of(Placeholder placeholder) => placeholder.Word switch
    {
        ".Service.ID" => $"{stack}/{service}",
        ".Service.Name" => FullName,
        ".Node.ID" => node?.Id,
        ".Node.Hostname" => node?.Hostname,
        ".Node.Platform.OS" => node?.Description?.Os,
        ".Node.Platform.Architecture" => ArchitectureOf(node),
        ".Task.ID" => replicaId,
        ".Task.Name" => Slot is { } own && replicaId is not null ? $"{FullName}.{own}.{replicaId}" : null,
        ".Task.Slot" => Slot,
        _ => spec.Labels.TryGetValue(placeholder.Argument, out var label) ? label
            : spec.Labels.GetValueOrDefault(PreviewLabels.NameIn(stack, placeholder.Argument), ""),
    };

    /// <summary>Returns the text with a value in place of each placeholder. Returns null if a value is not known yet.
    /// Text that is not a valid template, or exceeds the limit, stays as it is, because earlier releases accepted it.
    /// </summary>
    public string? Fill(string text)
    {
        if (!TextTemplate.IsTemplate(text) || !TextTemplate.TryParse(text, inFile: false, out var template, out _))
            return text;
        if (template.Placeholders.Any(p => Of(p) is null))
            return null;
        _inserted += template.Placeholders.Sum(p => (long)Of(p)!.Length);
        return _inserted > MaxBytes ? text : template.Render(p => Of(p)!, text.Length + MaxBytes);
    }

    private string FullName => spec.Labels.GetValueOrDefault(AloneLabel) == OwnName
        && service.ToLowerInvariant().Replace('.', '-') == stack ? service : $"{stack}_{service}";

    // In Docker Swarm, the slot of a global service's replica is the node's id.
    private string? Slot => spec.Mode == ServiceMode.Global ? node?.Id : slot.ToString(CultureInfo.InvariantCulture);

    // Returns the architecture by the name of the kernel, such as x86_64, because Docker Swarm does that. Images use
    // other names, such as amd64.
    private static string? ArchitectureOf(Node? node) => node?.Description?.Architecture switch
    {
        "amd64" => "x86_64",
        "arm64" => "aarch64",
        "386" => "i686",
        var other => other,
    };
}
