using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Copying;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building;

/// <summary>Finds the sources of a COPY or ADD: in a build context, a stage, an image, on the web, or in a git
/// repository. Temporary files are deleted with this object.</summary>
internal sealed class CopySources(BuildSession session, StepReporter reporter) : IDisposable
{
    private readonly List<SourceTree> _trees = [];
    private readonly List<string> _temporaries = [];

    private ImageStore Images => session.Machine.Images;

    public async Task<IReadOnlyList<CopyPart>> FindAsync(CopyStep step)
    {
        var parts = new List<CopyPart>();
        var local = step.Sources.Where(s => !step.IsAdd || !RemoteSource.IsRemote(s)).ToList();
        if (local.Count > 0)
            parts.Add(await FindLocalAsync(step, local));
        if (step.Files.Count > 0)
            parts.Add(Write(step.Files));
        foreach (var source in step.Sources.Except(local))
            parts.Add(RemoteSource.IsGit(source) ? await CloneAsync(step, source) : await DownloadAsync(step, source));
        return parts;
    }

    public void Dispose()
    {
        _trees.ForEach(t => t.Dispose());
        _temporaries.ForEach(UnpackedLayers.Delete);
    }

    private async Task<CopyPart> FindLocalAsync(CopyStep step, List<string> sources)
    {
        var context = await session.FindContextAsync(step.From, sources);
        var tree = context ?? await OpenLayersAsync(step.From!);
        var search = new SourceSearch(tree, step.KeepsParents);
        return new CopyPart(tree, [.. sources.SelectMany(search.Find)])
        {
            Unpacks = step is { IsAdd: true, Unpacks: not false },
            FetchAsync = context is null ? (_, _) => Task.CompletedTask : session.FetchAsync,
        };
    }

    private async Task<SourceTree> OpenLayersAsync(FileOrigin origin)
    {
        var files = await session.GetFilesAsync(origin, reporter);
        using var root = MergedLayers.Open(files.DirectoriesIn(Images), Images.NewTemporary());
        return Own(new DirectoryTree(ByteDirectory.Open(root)));
    }

    private CopyPart Write(IReadOnlyList<HereFile> files)
    {
        var directory = NewDirectory();
        foreach (var file in files)
        {
            var path = Path.Combine(directory, Path.GetFileName(file.Name));
            File.WriteAllBytes(path, file.Content);
            FileSystem.ChangeMode(path, 0x1A4);
            FileSystem.SetTimes(path, 0, 0);
        }
        return Everything(directory, unpacks: false);
    }

    private async Task<CopyPart> DownloadAsync(CopyStep step, string url)
    {
        var directory = NewDirectory();
        using var limited = session.Request.Downloads is { } limit ? new WebFile(limit) : null;
        await (limited ?? session.Machine.Web).DownloadAsync(url, step.Checksum, directory, session.Stop);
        return Everything(directory, unpacks: step.Unpacks == true);
    }

    private async Task<CopyPart> CloneAsync(CopyStep step, string url)
    {
        await CheckGitServerAsync(url);
        var source = new GitSource(url, step.Checksum ?? "", step.KeepsGitDirectory);
        var tree = (await session.Caller.CloneAsync(source, session.Stop)).Tree;
        return new CopyPart(tree, [new SourceSearch(tree).FindPath("/")]) { FetchAsync = session.FetchAsync };
    }

    private async Task CheckGitServerAsync(string url)
    {
        if (session.Request.Downloads is not { } limit)
            return;
        var (host, port) = RemoteSource.FindGitServer(url)
            ?? throw new BuildException($"{RemoteSource.Shown(url)} has no valid host");
        try
        {
            await limit.CheckRelayedAsync(host, port, session.Stop);
        }
        catch (HttpRequestException e)
        {
            throw new BuildException($"{RemoteSource.Shown(url)} cannot be cloned: {e.Message}", e);
        }
    }

    private CopyPart Everything(string directory, bool unpacks)
    {
        var tree = Own(new DirectoryTree(ByteDirectory.Open(directory)));
        var files = tree.List("").Select(n => new FoundSource(n, tree.Find(n)!));
        return new CopyPart(tree, [.. files]) { Unpacks = unpacks };
    }

    private DirectoryTree Own(DirectoryTree tree)
    {
        _trees.Add(tree);
        return tree;
    }

    private string NewDirectory()
    {
        var directory = Images.NewTemporary();
        Directory.CreateDirectory(directory);
        _temporaries.Add(directory);
        return directory;
    }
}
