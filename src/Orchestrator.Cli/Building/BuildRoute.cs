using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Registries;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Building;

/// <summary>Builds one image on a machine for each of its platforms, and joins the results in an index. Each machine
/// keeps the index with its own image, so no layer travels before a node needs it.</summary>
/// <param name="progress">The value of <c>--progress</c>.</param>
/// <param name="namesSites">True if the user cannot know which machine builds.</param>
internal sealed class BuildRoute(Session session, IReadOnlyList<BuildSite> sites, string progress, bool namesSites)
{
    /// <summary>The servers do not see a build on this machine, so the client applies their demand.</summary>
    public Isolation Demanded { get; init; }

    /// <inheritdoc cref="Demanded"/>
    public EgressList? Egress { get; init; }

    /// <summary>Makes the session send its calls to the first machine.</summary>
    public void EnterFirst() => Enter(sites[0]);

    /// <exception cref="RefusedException">A build failed.</exception>
    public async Task<BuiltImage> BuildAsync(BuildRequest request, CancellationToken cancellation)
    {
        var members = new List<IndexMember>();
        foreach (var site in sites)
        {
            Enter(site);
            var options = request.Options.Clone();
            (options.Isolation, options.Egress) = (options.Isolation.AtLeast(Demanded), Egress);
            options.Platforms.Clear();
            options.Platforms.Add(site.Platform.Length > 0 ? [site.Platform] : []);
            var built = await BuildOnAsync(site, request with { Options = options }, cancellation);
            if (sites.Count == 1)
                return built;
            members.Add(MemberOf(site, built));
        }
        var join = new JoinImagesRequest { Names = { request.Options.Tags }, Members = { members } };
        var joined = await AskAllAsync(() => session.Images.JoinAsync(join, null, null, cancellation).ResponseAsync);
        return new BuiltImage { Digest = joined[0].Digest, Image = joined[0] };
    }

    /// <summary>Returns the image of this name if all machines have the same one, and else null.</summary>
    public async Task<LocalImage?> FindAsync(string name, CancellationToken cancellation)
    {
        try
        {
            var request = new ImageName { Name = name };
            var found = await AskAllAsync(
                () => session.Images.InspectAsync(request, cancellationToken: cancellation).ResponseAsync);
            return found.TrueForAll(image => image.Digest == found[0].Digest) ? found[0] : null;
        }
        catch (RpcException missing) when (missing.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    /// <summary>Pushes the built image under each of its names. A tag changes only when all platforms have
    /// arrived.</summary>
    public async Task PushAsync(IEnumerable<string> names, bool showsProgress, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            if (sites.Count > 1)
                await PushPartAsync(name, PushPart.Member);
            var digests = await PushPartAsync(name, sites.Count > 1 ? PushPart.Index : PushPart.Whole);
            if (showsProgress)
                session.Error.WriteLine($"pushed {Text.OneLine(name)} {digests[^1]}");
        }

        Task<List<string>> PushPartAsync(string name, PushPart part) => AskAllAsync(() => StoredImagePush.RunAsync(
            session, new PushImageRequest { Reference = name, Part = part }, showsProgress, cancellation));
    }

    private static IndexMember MemberOf(BuildSite site, BuiltImage built)
    {
        var made = BuildSites.Shorten($"{built.Image.Os}/{built.Image.Architecture}");
        if (made != BuildSites.Shorten(site.Platform))
            throw new RefusedException(
                $"the build for {site.Platform} gave an image for {made}, because its last stage begins with such an "
                + $"image; use a base image for {site.Platform}, or build only for {made}");
        var platform = Dockerfiles.Evaluation.PlatformNames.Parse(site.Platform);
        return new IndexMember { Platform = $"{platform}", Digest = built.Digest, Size = built.ManifestSize };
    }

    private async Task<BuiltImage> BuildOnAsync(BuildSite site, BuildRequest request, CancellationToken cancellation)
    {
        try
        {
            return await BuildCommand.RunAsync(session, request, progress, Task.CompletedTask, cancellation);
        }
        catch (RefusedException failed) when (sites.Count > 1)
        {
            throw new RefusedException($"for {site.Platform} on {site}: {failed.Message}", failed.ExitCode);
        }
    }

    private void Enter(BuildSite site)
    {
        site.Enter(session);
        if ((namesSites || sites.Count > 1) && progress is not ("quiet" or "rawjson"))
            session.Error.WriteLine(
                $"building {(site.Platform.Length > 0 ? $"for {Text.OneLine(site.Platform)} " : "")}on {site}");
    }

    private async Task<List<T>> AskAllAsync<T>(Func<Task<T>> ask)
    {
        var answers = new List<T>();
        foreach (var site in sites)
        {
            site.Enter(session);
            answers.Add(await ask());
        }
        return answers;
    }
}
