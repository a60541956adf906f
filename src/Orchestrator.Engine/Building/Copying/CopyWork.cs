using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Makes the layer of a COPY or ADD. From earlier layers, it needs only the files at its
/// destinations. So the cached layer usually stays valid when an earlier step changes.</summary>
internal sealed class CopyWork
{
    private readonly CopyStep _step;
    private readonly CopyDestination _below;
    private readonly CopySettings _settings;
    private readonly string _destination;
    private readonly bool _isDirectory;

    /// <param name="step">The step.</param>
    /// <param name="image">The files of the stage so far.</param>
    /// <param name="now">The time for new directories.</param>
    /// <param name="warn">Receives a warning if the image does not have the user of `--chown`.</param>
    public CopyWork(CopyStep step, LayerView image, DateTimeOffset now, Action<string> warn)
    {
        _step = step;
        // With `--chmod`, BuildKit ignores `--link`. Otherwise the mode would apply to the image's directories.
        _below = new CopyDestination(step is { IsLinked: true, Mode: null } ? null : image);
        var owner = step.Owner is null ? ((uint, uint)?)null : CopyOwner.Resolve(step.Owner, image, warn);
        _settings = new CopySettings(owner, step.Mode, now.ToUnixTimeSeconds());
        _destination = _below.Resolve(step.Destination);
        _isDirectory = step.Destination.EndsWith('/') || _destination.Length == 0 || _below.IsDirectory(_destination);
    }

    /// <summary>Adds everything that the result depends on to the key, except the copied files and the
    /// files that they replace.</summary>
    public void AddTo(StepKey key)
    {
        key.Add(_destination).Add(_isDirectory ? 1 : 0).Add(_step.Mode ?? "").Add(_step.KeepsParents ? 1 : 0);
        key.Add(_settings.Owner is { } owner ? $"{owner.Uid}:{owner.Gid}" : "").Add(_step.Excludes);
        for (var path = _destination; ; path = ByteName.Split(path).Parent)
        {
            AddStatus(key, path);
            if (path.Length == 0)
                break;
        }
    }

    /// <summary>Adds the copied files to the key, and the image's files that decide whether they can be copied.
    /// </summary>
    public void AddTo(StepKey key, CopyPlan plan)
    {
        plan.AddTo(key);
        HashSet<string> existing = _below.IsDirectory(_destination) ? [_destination] : [];
        foreach (var file in plan.Files)
        {
            var (parent, name) = ByteName.Split(file.Target);
            if (!existing.Contains(parent)
                || (file.Source.Kind != FileKind.Directory && !_below.HasDirectory(parent, name)))
                continue;
            if (AddStatus(key.Add(file.Target), file.Target) is { Kind: FileKind.Directory })
                existing.Add(file.Target);
        }
    }

    /// <summary>Tells whether several sources are copied over each other.</summary>
    public bool Overwrites(IReadOnlyList<CopyPart> parts) => !_isDirectory && !_step.KeepsParents
        && parts.SelectMany(part => part.Found).ToList() is { Count: > 1 } found && !parts.Any(part => part.Unpacks)
        && found.TrueForAll(source => source.File.Kind != FileKind.Directory);

    public CopyPlan Plan(CopyPart part)
    {
        var rules = IgnoreRules.Of(_step.Excludes);
        return CopyPlan.Make(
            part.Tree, part.Found, _destination, _isDirectory, _step.KeepsParents,
            path => !rules.IsEmpty && rules.Ignores(ByteName.ToText(path)));
    }

    /// <summary>Makes the layer.</summary>
    /// <returns>A new directory. The caller owns it.</returns>
    public async Task<string> RunAsync(
        ImageStore images, IReadOnlyList<(CopyPart Part, CopyPlan Plan)> plans, CancellationToken cancellation)
    {
        foreach (var (part, plan) in plans)
            await part.FetchAsync(plan.Files.Select(f => f.Source), cancellation);
        return await Task.Run(() => Make(images, plans, cancellation), cancellation);
    }

    private string Make(
        ImageStore images, IReadOnlyList<(CopyPart Part, CopyPlan Plan)> plans, CancellationToken cancellation)
    {
        var directory = images.NewTemporary();
        Directory.CreateDirectory(directory);
        try
        {
            using var draft = new LayerDraft(directory, _below, _settings);
            foreach (var (part, plan) in plans)
                Add(images, part, plan, draft, cancellation);
            draft.Finish();
            return directory;
        }
        catch
        {
            UnpackedLayers.Delete(directory);
            throw;
        }
    }

    private void Add(ImageStore images, CopyPart part, CopyPlan plan, LayerDraft draft, CancellationToken cancellation)
    {
        foreach (var file in plan.Files)
        {
            cancellation.ThrowIfCancellationRequested();
            if (part.Unpacks && file.Name is not null && TryUnpack(images, part.Tree, file, draft, cancellation))
                continue;
            // The directories come after the archives, because `--chmod` does not apply to an archive's destination.
            plan.Directories.ForEach(directory => draft.MakeDirectory(directory));
            var isInside = file.Name is not null && file.Target == _destination && draft.HasDirectory(_destination);
            draft.Add(isInside ? file with { Target = ByteName.Join(_destination, file.Name!) } : file, part.Tree);
        }
        plan.Directories.ForEach(directory => draft.MakeDirectory(directory));
    }

    // The files of an archive go into the destination, which becomes a directory.
    private bool TryUnpack(
        ImageStore images, SourceTree tree, PlannedFile file, LayerDraft draft, CancellationToken cancellation)
    {
        var temporary = images.NewTemporary();
        if (file.Source.Kind != FileKind.Regular
            || ArchiveFile.Unpack(() => tree.Open(file.Source), temporary, cancellation) is not { } listed)
            return false;
        using var content = new DirectoryTree(ByteDirectory.Open(temporary)) { IsOwned = true };
        try
        {
            new UnpackedArchive(content, listed, draft, _below).AddTo(_destination);
        }
        finally
        {
            UnpackedLayers.Delete(temporary);
        }
        return true;
    }

    private FileStatus? AddStatus(StepKey key, string path)
    {
        var status = _below.Status(path);
        key.Add(status is { } s ? $"{s.Kind} {s.Permissions} {s.Uid}:{s.Gid}" : "");
        return status;
    }
}
