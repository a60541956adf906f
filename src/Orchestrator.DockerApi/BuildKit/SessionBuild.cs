using System.Collections.Concurrent;
using System.Text;
using Orchestrator.BuildContexts;
using Orchestrator.DockerApi.Images;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Engine;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Gives a build the files and SSH agents of a client's session, and passes on its progress.</summary>
/// <param name="options">The options of the frontend, which say where the files are.</param>
internal sealed class SessionBuild(
    BuildJobs jobs, ClientSession session, IReadOnlyDictionary<string, string> options, BuildProgress progress)
    : IBuildCaller, IDisposable
{
    private const int TextBytesMost = (4 << 20) + 1, LinksMost = 40;
    private const string IgnoreFile = ".dockerignore";

    private readonly ConcurrentDictionary<string, Lazy<Task<IgnoreRules>>> _rules = [];
    private TarContext? _archive;
    private ArchiveBuild? _upload;

    public async Task<string> ReadDockerfileAsync(string name, CancellationToken cancellation)
    {
        if (options.TryGetValue("context", out var url))
            await ReadArchiveAsync(url, cancellation);
        if (_archive is not null && !options.ContainsKey("dockerfilekey"))
            return _archive.ReadText(name, TextBytesMost) ?? throw Missing(name);
        string[] names = name == "Dockerfile" ? [name, "dockerfile"] : [name];
        var files = await FetchAsync(
            options.GetValueOrDefault("dockerfilekey", "dockerfile"), [.. names, name + IgnoreFile], cancellation);
        if (ReadText(files, name + IgnoreFile) is { } own)
            _rules[DirectoryOf("")] = new Lazy<Task<IgnoreRules>>(
                Task.FromResult(IgnoreRules.Parse(own, name + IgnoreFile)));
        return names.Select(each => ReadText(files, each)).FirstOrDefault(text =>
            text is not null) ?? throw Missing(name);
    }

    public async Task<BuildContext> GetContextAsync(
        string context, IReadOnlyList<string> sources, CancellationToken cancellation)
    {
        if (_upload is not null && context.Length == 0)
            return await _upload.GetContextAsync(context, sources, cancellation);
        var directory = DirectoryOf(context);
        var rules = await _rules.GetOrAdd(
            directory, _ => new Lazy<Task<IgnoreRules>>(() => ReadRulesAsync(directory, cancellation))).Value;
        var paths = sources.Select(Clean).ToList();
        var isAll = paths.Exists(path => path.Length == 0 || path.Contains("**", StringComparison.Ordinal));
        IReadOnlyCollection<ContextFile> files = [];
        await progress.ShowAsync($"[internal] load build context {context}".TrimEnd(), "transferring context:",
            async () =>
        {
            var owner = await SessionOfAsync(directory, cancellation);
            var place = $"{owner.ProjectKey} {directory} {options.GetValueOrDefault($"sharedkey:localdir:{context}")}";
            using var transfer = new FileTransfer(jobs, owner, directory, place);
            files = await transfer.RunAsync(isAll ? [] : paths, rules, cancellation);
            return transfer.Bytes;
        });
        return jobs.Builder.MakeContext(files);
    }

    // The files of a directory have arrived together with their list.
    public Task SendAsync(IReadOnlyCollection<Digest> contents, CancellationToken cancellation) =>
        _upload?.SendAsync(contents, cancellation)
        ?? throw new BuildException("the build cache was pruned during this build; build again");

    public Task<BuildContext> CloneAsync(GitSource source, CancellationToken cancellation) =>
        throw new BuildException("only `orc build` can fetch a Git repository");

    public Task<Stream> ConnectSshAsync(string id, CancellationToken cancellation) =>
        Task.FromResult(session.ConnectSsh(id, cancellation));

    public void Report(StepReport report) => progress.Report(report);

    public void Write(int step, ReadOnlySpan<byte> output, bool isError) => progress.Write(step, output, isError);

    public void Warn(string message) => progress.Warn(message);

    public void Dispose() => _archive?.Dispose();

    private static BuildException Missing(string name) =>
        new BuildException($"failed to read dockerfile: open {name}: no such file or directory");

    private static string Clean(string path) => Path.GetFullPath($"/{path}").Trim('/');

    private string DirectoryOf(string context) =>
        context.Length == 0 ? options.GetValueOrDefault("contextkey", "context")
        : options[$"context:{context}"].Split(':', 2)[1];

    // Targets of one bake that share a directory get it through a common session.
    private async Task<ClientSession> SessionOfAsync(string directory, CancellationToken cancellation) =>
        options.TryGetValue($"local-sessionid:{directory}", out var id)
            ? await jobs.Sessions.FindAsync(id, cancellation) : session;

    private async Task ReadArchiveAsync(string address, CancellationToken cancellation)
    {
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url) || url.Host != "buildkit-session")
            throw new BuildException("the context is a URL, which only `orc build` can fetch");
        await using var upload = session.ReadUpload(url, cancellation);
        _archive = await Task.Run(() => TarContext.Read(upload), cancellation);
        _upload = new ArchiveBuild(jobs.Builder, _archive.Source(IgnoreRules.None));
    }

    private async Task<IgnoreRules> ReadRulesAsync(string directory, CancellationToken cancellation) =>
        IgnoreRules.Parse(
        ReadText(await FetchAsync(directory, [IgnoreFile], cancellation), IgnoreFile) ?? "", IgnoreFile);

    // A client does not say in which directory a Dockerfile is, so its name, size and time do not identify it.
    private async Task<IReadOnlyCollection<ContextFile>> FetchAsync(
        string directory, string[] paths, CancellationToken cancellation)
    {
        using var transfer =
            new FileTransfer(jobs, await SessionOfAsync(directory, cancellation), directory, place: null);
        return await transfer.RunAsync(paths, IgnoreRules.None, cancellation);
    }

    private string? ReadText(IReadOnlyCollection<ContextFile> files, string path)
    {
        for (var links = 0; links < LinksMost; links++)
        {
            var file = files.FirstOrDefault(each => Encoding.UTF8.GetString(each.Path.Span) == Clean(path));
            if (file is null or { Link.IsEmpty: true })
                return file?.Content is { } content ? ReadText(content, file.Size) : null;
            path = Path.Combine(Path.GetDirectoryName(path) ?? "", Encoding.UTF8.GetString(file.Link.Span));
        }
        return null;
    }

    private string ReadText(Digest content, long size)
    {
        using var file = jobs.Builder.Open(content);
        var bytes = new byte[Math.Min(size, TextBytesMost)];
        return MarkedText.Decode(bytes, RandomAccess.Read(file, bytes, 0));
    }
}
