namespace Orchestrator.Compose.Loading;

/// <summary>Says how a <see cref="ComposeDocument"/> is printed.</summary>
public sealed record PrintedForm
{
    /// <summary>The names of the only services that are printed, or null for all.</summary>
    public IReadOnlyCollection<string>? Services { get; init; }

    /// <summary>The digests that are added to the images, by service.</summary>
    public IReadOnlyDictionary<string, string> Digests { get; init; } = new Dictionary<string, string>();

    /// <summary>True for an override file that has only the images.</summary>
    public bool HasOnlyImages { get; init; }

    public bool KeepsPaths { get; init; }

    public bool KeepsEnvFiles { get; init; }

    /// <summary>True if JSON, like YAML, keeps the short forms of the files.</summary>
    public bool KeepsShortForms { get; init; }
}
