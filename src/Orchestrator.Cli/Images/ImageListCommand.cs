using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc images`.</summary>
internal static class ImageListCommand
{
    private const string None = "<none>";
    private const int ShortDigest = 19;

    public static Command Create(Shell shell, string verb)
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "only images with this name: REPOSITORY[:TAG], also with *",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var all = Flag.Switch("--all", "ignored: all images are listed", "-a");
        var digests = Flag.Switch("--digests", "ignored: the table always has the digests");
        var whole = Flag.Switch("--no-trunc", "show whole digests");
        var quiet = Flag.Switch("--quiet", "print only digests", "-q");
        var filters = Flag.Many(
            "--filter", "NAME=VALUE", "filter: dangling, label, reference, before, since, until", "-f");
        var format = FormattedRows.Option("{{.Repository}}:{{.Tag}}");
        var command = new Command(verb, "List images of this machine")
            { name, all, digests, whole, quiet, filters, format };
        if (verb == "ls")
            command.Aliases.Add("list");
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var images = await ListAsync(session, parse.GetValue(name), parse.GetValue(filters) ?? [], cancellation);
            if (!parse.GetValue(quiet))
                return FormattedRows.TemplateOf(parse, format) is { } template
                    ? FormattedRows.Print(session, template, images.SelectMany(i => Rows(i, parse.GetValue(whole))))
                    : session.Show(
                        () => JsonOutput.List(images, JsonOutput.Of), () => Table(images, parse.GetValue(whole)));
            foreach (var image in images)
                session.Out.WriteLine(image.Digest);
            return ExitCode.Done;
        });
    }

    public static async Task<IReadOnlyList<LocalImage>> ListAsync(
        Session session, IReadOnlyList<string> filters, CancellationToken cancellation) =>
        (await session.Images.ListAsync(new() { Filters = { filters } }, cancellationToken: cancellation)).Images;

    private static async Task<IReadOnlyList<LocalImage>> ListAsync(
        Session session, string? name, string[] filters, CancellationToken cancellation)
    {
        var images = name.AsSpan().ContainsAny('*', '?')
            ? await ListAsync(session, [.. filters, $"reference={name}"], cancellation)
            : Named(await ListAsync(session, filters, cancellation), name);
        foreach (var damaged in images.Where(i => i.Damaged))
            session.Error.WriteLine(
                $"image {Text.OneLine(damaged.References.FirstOrDefault(damaged.Digest))} is damaged: `orc image "
                + "fsck` repairs it, and so does a container that starts with it");
        return images;
    }

    /// <summary>Returns the images that have the given name. If an image has other names, too, the result does not
    /// contain them.</summary>
    private static IReadOnlyList<LocalImage> Named(IReadOnlyList<LocalImage> images, string? name)
    {
        if (name is null)
            return images;
        if (!ImageReference.TryParse(name, out var wanted, out var error))
            throw new RefusedException(error, ExitCode.Usage);
        // A name without a tag means all tags of the repository. The parser has added the tag "latest" to such a name,
        // so that tag must be ignored here.
        var hasTag = name.LastIndexOf(':') > name.LastIndexOf('/');
        foreach (var image in images)
        {
            var others = image.References.Where(r => !IsWanted(r)).ToList();
            others.ForEach(r => image.References.Remove(r));
        }
        return [.. images.Where(i => i.References.Count > 0)];

        bool IsWanted(string reference) => hasTag ? reference == wanted.ToString()
            : ImageReference.TryParse(reference, out var other, out _) && other.WithoutTag() == wanted.WithoutTag();
    }

    private static Table Table(IEnumerable<LocalImage> images, bool isWhole)
    {
        var table = new Table("REPOSITORY", "TAG", "DIGEST", "CREATED", "SIZE");
        foreach (var image in images)
            foreach (var name in NamesOf(image))
                table.Add(
                    name is null ? None : $"{name.Registry}/{name.Repository}", name?.Tag ?? None,
                    isWhole ? image.Digest : string.Concat(image.Digest.Take(ShortDigest)), Age(image),
                    Amount.Bytes(image.SizeBytes));
        return table;
    }

    // The fields and their forms are those of Docker, because scripts compare them.
    private static IEnumerable<JsonObject> Rows(LocalImage image, bool isWhole) => NamesOf(image).Select(name =>
        new JsonObject
        {
            ["ID"] = isWhole ? image.Digest : string.Concat(image.Digest.Take(ShortDigest)).Split(':')[^1],
            ["Repository"] = name?.ShortName ?? None,
            ["Tag"] = name?.Tag ?? None,
            ["Digest"] = image.Digest,
            ["CreatedSince"] = Age(image),
            ["CreatedAt"] = DateTimeOffset.FromUnixTimeMilliseconds(image.CreatedMs)
                .ToString("yyyy-MM-dd HH:mm:ss '+0000 UTC'", CultureInfo.InvariantCulture),
            ["Size"] = Amount.Bytes(image.SizeBytes),
            ["Containers"] = image.UsedBy.Count.ToString(CultureInfo.InvariantCulture),
        });

    private static IEnumerable<ImageReference?> NamesOf(LocalImage image) => image.References
        .Select(text => ImageReference.TryParse(text, out var name, out _) ? name : null).DefaultIfEmpty();

    private static string Age(LocalImage image) => image.CreatedMs == 0 ? "" : Text.Age(image.CreatedMs) + " ago";
}
