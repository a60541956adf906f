using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Loading;

/// <summary>Decides which relative mounts of a stack show data that other stacks of its repository can mount, too.
/// All others begin at the stack's home.</summary>
internal sealed class RepositoryMounts(ComposeResult project, StackHome known, string home, List<HomeMount> mounts)
{
    public string? PlaceOf(string source) =>
        IsWritten(source) || IsWrittenByOthers(source) ? SharedPlaceOf(source) : AtHome(source);

    /// <summary>Returns the paths whose files are sent. A copy would hide what another stack writes.</summary>
    public IEnumerable<ProjectPath> FindSent() =>
        from path in project.ProjectPaths
        let isCopy = known.Repository is not null && !IsWritten(path.Source)
        where !isCopy || !IsWrittenByOthers(path.Source)
        select path with { SharedPlace = isCopy ? SharedPlaceOf(path.Source) : null };

    private string? AtHome(string source) => HomePaths.Move(source, project.Directory, home);

    private bool IsWritten(string source) =>
        mounts.Exists(mount => mount.IsWritable && DataPaths.Overlap(source, mount.Source));

    private bool IsWrittenByOthers(string source) => SharedPlaceOf(source) is { } place
        && known.Repository?.Written.Any(written => DataPaths.IsWithin(place, written)) == true;

    private string? SharedPlaceOf(string source)
    {
        var own = AtHome(source);
        if (known.Repository is not { } repository || (own is not null && HasData(own)))
            return own;
        var path = project.ProjectPaths.FirstOrDefault(each => each.Source == source)?.InRepository
            ?? HomePaths.Move(source, project.Directory, repository.ProjectDirectory);
        // A mount above the stack's directory must show the data that the stack has at its home.
        return path is null || DataPaths.IsWithin(repository.StackDirectory, path) ? own
            : SharedPaths.FindPlace(repository, path) ?? own;
    }

    private bool HasData(string place) =>
        known.Mounts.Any(mount => mount.IsWritable && DataPaths.Overlap(place, mount.Source));
}
