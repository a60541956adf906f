using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Decides which files a COPY or ADD makes, and where. The rules are Docker's: the content of a directory is
/// copied, not the directory itself. A file gets its own name if the destination is a directory.</summary>
internal sealed class CopyPlan
{
    private readonly SourceTree _tree;
    private readonly Func<string, bool> _isExcluded;
    private readonly List<PlannedFile> _files = [];
    private readonly HashSet<string> _parents = new(StringComparer.Ordinal);

    // The directories above the current file that are copied only if something in them is.
    private readonly List<PlannedFile> _pending = [];

    private CopyPlan(SourceTree tree, Func<string, bool> isExcluded) => (_tree, _isExcluded) = (tree, isExcluded);

    /// <summary>The directories to make first, with their parents.</summary>
    public List<string> Directories { get; } = [];

    public IReadOnlyList<PlannedFile> Files => _files;

    /// <param name="tree">The source.</param>
    /// <param name="found">The files that the sources name.</param>
    /// <param name="destination">The destination without links.</param>
    /// <param name="isDirectory">True if the destination is a directory or must become one.</param>
    /// <param name="keepsParents">True for `--parents`: the directories in the path of a source are copied,
    /// too.</param>
    /// <param name="isExcluded">Tells whether `--exclude` names a path. It is relative to a source, or with
    /// `--parents` to the destination.</param>
    public static CopyPlan Make(
        SourceTree tree, IReadOnlyList<FoundSource> found, string destination, bool isDirectory, bool keepsParents,
        Func<string, bool> isExcluded)
    {
        var plan = new CopyPlan(tree, isExcluded);
        if (keepsParents || found.Any(f => f.File.Kind == FileKind.Directory))
            plan.Directories.Add(destination);
        else if (found.Count > 0)
            plan.Directories.Add(isDirectory ? destination : ByteName.Split(destination).Parent);
        foreach (var source in found)
        {
            if (keepsParents)
                plan.AddWithParents(source, destination);
            else if (source.File.Kind == FileKind.Directory)
                plan.AddContent(source.File.Path, "", destination);
            else if (ByteName.Split(source.Path).Name is var name && !isExcluded(name))
                plan.Add(
                    new(isDirectory ? ByteName.Join(destination, name) : destination, source.File) { Name = name });
        }
        return plan;
    }

    /// <summary>Adds the plan to the key of the step. File times are left out, because a changed time alone must not
    /// run the step again.</summary>
    public void AddTo(StepKey key)
    {
        key.Add(Directories).Add(_files.Count);
        foreach (var file in _files)
        {
            var source = file.Source;
            key.Add(file.Target).Add(file.Name ?? "").Add(file.IsParent ? 1 : 0);
            key.Add((long)source.Kind | source.Mode).Add(source.Uid).Add(source.Gid);
            if (source.Kind == FileKind.Regular)
                key.Add(_tree.DigestOf(source).Hex);
            else if (source.Kind != FileKind.Directory)
                key.Add(source.Link).Add((long)source.DeviceNumber);
            foreach (var (name, value) in source.Attributes)
                key.Add(name).Add(value);
        }
    }

    private void AddContent(string directory, string relative, string target)
    {
        foreach (var name in _tree.List(directory))
            if (_tree.Find(ByteName.Join(directory, name)) is { } file)
                AddTree(file, ByteName.Join(relative, name), ByteName.Join(target, name));
    }

    private void AddTree(SourceFile file, string relative, string target)
    {
        var (planned, depth) = (new PlannedFile(target, file), _pending.Count);
        if (!_isExcluded(relative))
            Add(planned);
        else if (file.Kind == FileKind.Directory)
            _pending.Add(planned with { IsParent = true });
        // A later pattern may include a file of an excluded directory again.
        if (file.Kind == FileKind.Directory)
            AddContent(file.Path, relative, target);
        _pending.RemoveRange(depth, _pending.Count - depth);
    }

    /// <summary>Copies a source with its directories.</summary>
    private void AddWithParents(FoundSource source, string destination)
    {
        var parts = source.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        string Relative(int count) => string.Join('/', parts.Take(count).Skip(source.Skipped));
        for (var count = source.Skipped + 1; count < parts.Length; count++)
            if (_tree.Find(_tree.Resolve(string.Join('/', parts[..count]))!) is { } parent)
                _pending.Add(new(ByteName.Join(destination, Relative(count)), parent) { IsParent = true });
        if (parts.Length > source.Skipped)
            AddTree(source.File, Relative(parts.Length), ByteName.Join(destination, Relative(parts.Length)));
        else
            AddContent(source.File.Path, "", destination);
        _pending.Clear();
    }

    private void Add(PlannedFile file)
    {
        // Leave out sockets, because they are useless without the program that listens on them.
        if (file.Source.Kind == FileKind.Socket)
            return;
        _files.AddRange(_pending.Where(parent => _parents.Add(parent.Target)));
        _files.Add(file);
    }
}
