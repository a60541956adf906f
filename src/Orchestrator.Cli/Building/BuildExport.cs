namespace Orchestrator.Cli.Building;

/// <summary>A value of <c>--output</c>: the form in which the user wants the result of a build.</summary>
/// <param name="Type">One of <see cref="s_types"/>.</param>
/// <param name="Destination">A file or directory, "-" for standard output, or null for the building machine.</param>
internal sealed record BuildExport(string Type, string? Destination, IReadOnlyList<string> Names, bool Pushes)
{
    private static readonly string[] s_types = ["cacheonly", "docker", "image", "local", "oci", "registry", "tar"];

    // These settings ask for what a build does anyway.
    private static readonly string[] s_usual =
        ["tar=true", "store=true", "unpack=true", "oci-mediatypes=true", "compression=gzip", "rewrite-timestamp=true"];

    // Without these settings, the result has the same files and goes to the same place.
    private static readonly string[] WithoutEffect =
    [
        "compression", "compression-level", "force-compression", "oci-mediatypes", "oci-artifact", "unpack", "store",
        "annotation", "annotation-index", "annotation-manifest", "rewrite-timestamp", "name-canonical",
    ];

    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Tells whether the value is a form for the command's own output, as with all other commands.</summary>
    public static bool IsFormat(string text) => text is "table" or "json";

    /// <exception cref="FormatException">A field is malformed or not supported.</exception>
    public static BuildExport Parse(string text)
    {
        if (!text.Contains('=', StringComparison.Ordinal))
            return new(text == "-" ? "tar" : "local", text, [], Pushes: false);
        var fields = Fields(text).Except(s_usual).Select(field => field.Split('=', 2))
            .ToLookup(field => field[0], field => field.ElementAtOrDefault(1) ?? "true");
        var further = fields.Where(field => field.Key is not ("type" or "dest" or "name" or "push")).ToList();
        if (further.Find(field => !WithoutEffect.Contains(field.Key.Split('.')[0])) is { } other)
            throw new FormatException(
                $"{other.Key}={other.Last()} is not supported; expected type, dest, name or push");
        var type = fields["type"].LastOrDefault() is { } named && s_types.Contains(named) ? named
            : throw new FormatException($"expected type= with one of {string.Join(", ", s_types)}");
        return new(
            type, DestinationOf(type, fields["dest"].LastOrDefault()),
            [.. fields["name"].SelectMany(n => n.Split(','))],
            type == "registry" || fields["push"].LastOrDefault() is "true" or "1")
        {
            Warnings = further.ConvertAll(field => $"{field.Key}={field.Last()} has no effect in --output"),
        };
    }

    private static string? DestinationOf(string type, string? destination) => (type, destination) switch
    {
        ("local", null or "" or "-") => throw new FormatException("type=local needs dest=DIRECTORY"),
        ("tar" or "oci", null or "") => "-",
        ("image" or "registry" or "cacheonly", not null) => throw new FormatException($"type={type} has no dest"),
        _ => destination,
    };

    // Commas separate the fields, except between quotes, as in "name=a,b".
    private static string[] Fields(string text) => string.Concat(
        text.Split('"').Select((part, index) => index % 2 == 0 ? part.Replace(',', '\n') : part)).Split('\n');
}
