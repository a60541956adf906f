using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Adds the files of an archive to a layer, as if it were unpacked over the image. An entry replaces the
/// image's file. A directory without an entry stays as it is, and is followed if it is a link.</summary>
/// <param name="content">The files of the archive.</param>
/// <param name="listed">The directories that have an entry.</param>
internal sealed class UnpackedArchive(
    SourceTree content, IReadOnlySet<string> listed, LayerDraft draft, CopyDestination below)
{
    /// <summary>Adds all files. `--chmod` does not apply to them.</summary>
    public void AddTo(string destination)
    {
        var settings = draft.Settings;
        draft.Settings = settings with { Mode = null };
        draft.MakeDirectory(destination);
        AddContent("", destination);
        draft.Settings = settings;
    }

    private void AddContent(string directory, string target)
    {
        foreach (var name in content.List(directory))
        {
            var (file, path) = (content.Find(ByteName.Join(directory, name))!, ByteName.Join(target, name));
            if (file.Kind == FileKind.Directory && !listed.Contains(file.Path))
                path = MakeImplied(draft.IsInImage(target) ? below.Resolve(ByteName.ToText(path)) : path);
            else
                draft.Add(new PlannedFile(path, file), content, replaces: true);
            if (file.Kind == FileKind.Directory)
                AddContent(file.Path, path);
        }
    }

    // `--chown` applies only to the entries, so a new directory without one belongs to root.
    private string MakeImplied(string path)
    {
        var settings = draft.Settings;
        draft.Settings = settings with { Owner = null };
        draft.MakeDirectory(path);
        draft.Settings = settings;
        return path;
    }
}
