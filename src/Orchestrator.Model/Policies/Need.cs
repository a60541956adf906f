namespace Orchestrator.Model.Policies;

/// <summary>A setting that reaches beyond its stack, and so needs a permit.</summary>
/// <param name="Field">The place in the compose file or the Dockerfile.</param>
/// <param name="Kind">A key of <see cref="Permits.Kinds"/>.</param>
/// <param name="Value">The path, name or number; empty if the kind has none.</param>
public sealed record Need(string Field, string Kind, string Value = "")
{
    public string Permit => Value.Length == 0 ? Kind : $"{Kind}:{Value}";

    public bool IsPath => Kind is "path" or "read-path";

    /// <summary>True if a process in the container gets access to the node.</summary>
    public bool OpensNode => IsPath || Kind is "privileged" or "cap" or "namespace" or "device" or "unconfined";

    public string Explain(string stack) => PreviewNames.IsPreview(stack) && !PreviewPermits.CanInherit(Kind)
        ? $"{Field} is not possible in a preview; leave it out"
        : $"{Field}{NoteOnForks(stack)} needs a permit, which the cluster's owner can give: "
            + $"orc stack allow {PreviewNames.RootOf(stack)} {Quote(Permit)}";

    private string NoteOnForks(string stack) =>
        PreviewNames.IsPreview(stack) && Kind is "image" or "config"
            ? " is not possible for forks, and otherwise" : "";

    // The owner will copy this command, and the value comes from somebody with fewer rights.
    public static string Quote(string word) => word.All(c => char.IsAsciiLetterOrDigit(c) || "/:._-".Contains(c))
        ? word : $"'{string.Concat(word.Select(c => c == '\'' || char.IsControl(c) ? '?' : c))}'";
}
