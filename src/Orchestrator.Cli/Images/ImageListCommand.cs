using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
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
        var command = new Command(verb, "List images of this machine, or of all nodes if it has no agent")
            { name, all, digests };
        if (verb == "ls")
            command.Aliases.Add("list");
        HiddenFlags.Refuse(command, "a machine keeps one platform of an image; use `orc image inspect`", "--tree");
        return shell.OnList(command, async (session, parse, cancellation) =>
            await ShowAsync(
                await Machines.FindAsync(session, false, cancellation), parse.GetValue(name), cancellation));
    }

    public static async Task<int> ShowAsync(Machines machines, string? name, CancellationToken stop)
    {
        var (session, filters) = (machines.Session, machines.Session.TakeFilters());
        var answers = await machines.AskAsync(() => ListAsync(session, name, [.. filters], stop));
        var images = answers.SelectMany(each => each.Answer.Select(image => (each.Hostname, Image: image))).ToList();
        return session.Show(
            () => JsonOutput.List(images, each => Json(each.Image, each.Hostname)),
            () => Table(images, machines.IsCluster, session.Listing.IsWhole));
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

    private static JsonObject Json(LocalImage image, string? hostname)
    {
        var json = JsonOutput.Of(image);
        if (hostname is not null)
            json["node"] = hostname;
        return json;
    }

    private static Table Table(List<(string? Hostname, LocalImage Image)> images, bool hasNodes, bool isWhole)
    {
        var table =
            new Table(["REPOSITORY", "TAG", "DIGEST", "CREATED", "SIZE", .. hasNodes ? ["NODE"] : (string[])[]]);
        foreach (var (hostname, image) in images)
            foreach (var name in NamesOf(image))
            {
                table.Add([
                    name is null ? None : $"{name.Registry}/{name.Repository}", name?.Tag ?? None,
                    isWhole ? image.Digest : string.Concat(image.Digest.Take(ShortDigest)), Age(image),
                    Amount.Bytes(image.SizeBytes), .. hostname is null ? [] : (string[])[hostname],
                ]);
                table.Describe(() => new RowFacts(FieldsOf(image, name, isWhole)) { Key = image.Digest });
            }
        return table;
    }

    private static JsonObject FieldsOf(LocalImage image, ImageReference? name, bool isWhole) => new JsonObject
    {
        ["ID"] = isWhole ? image.Digest : string.Concat(image.Digest.Take(ShortDigest)).Split(':')[^1],
        ["Repository"] = name?.ShortName ?? None,
        ["Tag"] = name?.Tag ?? None,
        ["Digest"] = image.Digest,
        ["CreatedSince"] = Age(image),
        ["CreatedAt"] = ContainerRows.TimeOf(image.CreatedMs),
        ["Size"] = Amount.Bytes(image.SizeBytes),
        ["Containers"] = image.UsedBy.Count.ToString(CultureInfo.InvariantCulture),
    };

    private static IEnumerable<ImageReference?> NamesOf(LocalImage image) => image.References
        .Select(text => ImageReference.TryParse(text, out var name, out _) ? name : null).DefaultIfEmpty();

    private static string Age(LocalImage image) => image.CreatedMs == 0 ? "" : Text.Age(image.CreatedMs) + " ago";
}
