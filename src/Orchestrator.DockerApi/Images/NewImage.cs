using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.Images;

/// <summary>Reads the parameters that a tag, a commit and an import have in common.</summary>
internal static class NewImage
{
    private static readonly string[] Instructions =
    [
        "CMD", "ENTRYPOINT", "ENV", "EXPOSE", "HEALTHCHECK", "LABEL", "ONBUILD", "STOPSIGNAL", "USER", "VOLUME",
        "WORKDIR",
    ];

    public static string NameOf(DockerCall call) => call.Query.ImageName("repo") is var name && !name.Contains('@')
        ? name : throw DockerException.Invalid("cannot import digest reference; name the image with a tag");

    public static string[] ChangesOf(DockerCall call)
    {
        var changes = call.Query.All("changes");
        DockerException.ThrowFirst(
            from change in changes
            let name = string.Concat(change.TrimStart().TakeWhile(char.IsAsciiLetter))
            where name.Length > 0 && !Instructions.Contains(name, StringComparer.OrdinalIgnoreCase)
            select $"{name} is not a valid change command; expected {string.Join(", ", Instructions)}");
        return changes;
    }
}
