using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Preempting;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>Builds images from Dockerfiles. All builds of a machine share a cache. The class is thread-safe.</summary>
public sealed class ImageBuilder : IDisposable
{
    private readonly BuildMachine _machine;
    private readonly FlushMark _mark;
    private readonly IdleGroup _idle;
    private readonly BuildPace _pace;

    private ImageBuilder(ImageStore images, ContainerEngine engine, BuilderOptions options)
    {
        var directory = BuilderOptions.DirectoryIn(images);
        _mark = new FlushMark(directory, "steps", "files");
        var steps = new StepCache(images, Path.Combine(directory, "steps"), _mark, options.Clock);
        _idle = engine.IdleGroup;
        var program = options.HelperProgram;
        _pace = new BuildPace(
            _idle, () => program is null ? null : new BuildPreemption(program, engine, options.Clock), options.Clock);
        var process = program is null ? null : new PackingProcess(program, _idle.Path);
        _machine = new BuildMachine(
            images, new FileContents(images, Path.Combine(directory, "files"), _mark),
            new StepRuns(images, steps, new LayerPacker(images, process), options.Clock),
            new CommandRunner(engine, images, options), new WebFile(), options);
        Cache = new BuildCache(_machine, steps);
    }

    public BuildCache Cache { get; }

    /// <summary>Frees space before each build if the disk is filling up.</summary>
    public Action MakeRoom { get; set; } = () => { };

    /// <summary>Opens the builder, and ends the steps of an earlier process.</summary>
    public static async Task<ImageBuilder> OpenAsync(ImageStore images, ContainerEngine engine, BuilderOptions options)
    {
        var builder = new ImageBuilder(images, engine, options);
        await builder._machine.Commands.RemoveLeftoversAsync();
        return builder;
    }

    /// <summary>Makes the list of a build context.</summary>
    /// <exception cref="InvalidDataException">The list has an invalid path.</exception>
    public BuildContext MakeContext(IEnumerable<ContextFile> files) =>
        new(new ContextTree(files.Select(f => f.ToSource()), _machine.Contents));

    /// <summary>Begins to receive the content of a file. Its digest is null if the caller does not know it.</summary>
    public FileArrival Receive(Digest? content) => _machine.Contents.Receive(content);

    /// <inheritdoc cref="FileContents.Has"/>
    public bool Has(Digest content) => _machine.Contents.Has(content);

    public Microsoft.Win32.SafeHandles.SafeFileHandle Open(Digest content) => _machine.Contents.Open(content);

    /// <summary>Builds an image. It gets its names when all steps have succeeded, and is then on the disk.</summary>
    /// <exception cref="BuildException">The Dockerfile is malformed, or a step failed; the message names the
    /// line.</exception>
    public async Task<StoredImage> BuildAsync(
        BuildRequest request, IBuildCaller caller, CancellationToken cancellation)
    {
        await Task.Run(MakeRoom, cancellation);
        var since = Cache.Begin();
        using var pace = _pace.Begin();
        try
        {
            return await RunAsync(request, caller, cancellation);
        }
        catch (DockerfileException e)
        {
            throw new BuildException(e.Message, e);
        }
        finally
        {
            Cache.End(since);
            _mark.FlushSoon();
        }
    }

    public void Dispose()
    {
        _machine.Web.Dispose();
        _machine.Contents.Dispose();
        _idle.Remove();
    }

    private async Task<StoredImage> RunAsync(
        BuildRequest request, IBuildCaller caller, CancellationToken cancellation)
    {
        var plan = BuildPlan.Create(Dockerfile.Parse(request.Dockerfile, request.Name), request.ToSettings());
        foreach (var unused in plan.UnusedArguments())
            caller.Warn($"no ARG declares the build argument {unused}");
        using var session = new BuildSession(_machine, request, plan, caller, cancellation);
        var result = await session.RunAsync();
        var blobs = await Task.WhenAll(result.Files.Layers.Select(l => l.Blob));
        return await _machine.Images.AddBuiltAsync(ConfigOf(result, request), blobs, request.Names, cancellation);
    }

    private static ImageConfig ConfigOf(StageResult result, BuildRequest request)
    {
        var execution = result.Config ?? new ExecutionParameters();
        if (request.Labels.Count > 0)
            execution = execution with
            {
                Labels = (execution.Labels ?? []).Where(l => !request.Labels.ContainsKey(l.Key))
                    .Concat(request.Labels).OrderBy(l => l.Key, StringComparer.Ordinal).ToDictionary(),
            };
        return new ImageConfig
        {
            Created = result.Created ?? DateTimeOffset.UnixEpoch,
            Author = result.Author,
            Architecture = result.Platform.Architecture,
            Os = result.Platform.Os,
            Variant = result.Platform.Variant,
            Execution = execution,
            RootFs = new RootFs { DiffIds = [.. result.Files.Layers.Select(l => l.DiffId)] },
            History = result.History,
            StepKeys = request.WritesCache ? result.StepKeys : null,
        };
    }
}
