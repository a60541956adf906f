using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Gives each path of a repository one place on the nodes, so that its stacks can share files. A path keeps
/// the place at which a stack writes already.</summary>
public static class SharedPaths
{
    public const string Top = "/repository";

    /// <summary>Returns the place of the paths that are in the directory of no stack.</summary>
    public static string RootOf(GitSource source) => SourceLayout.RootOf($"_{source.Name}");

    public static RepositoryPlaces? Find(ClusterState state, string stack)
    {
        var source = state.Sources.Values.FirstOrDefault(each => each.FindStack(stack)?.Owned == true);
        if (source is null || !SourceLayout.IsPattern(source.Settings))
            return null;
        var (own, others) = (source.FindStack(stack)!, OthersOf(source, stack).ToList());
        var places = others.Prepend(own).SelectMany(each => DataOf(state, source, each))
            .Concat(others.Where(other => !other.Vanished).Select(other => DirectoryOf(state, source, other)))
            .Append((Path: Top, Place: RootOf(source)));
        return new RepositoryPlaces
        {
            StackDirectory = $"{Top}/{own.Directory}", ProjectDirectory = ProjectOf(source, own),
            Places = { places.DistinctBy(each => each.Path).ToDictionary() },
            Written = { WrittenByOthers(state, source, stack) },
        };
    }

    /// <summary>Returns the place of a path outside the stack's own directory, or null.</summary>
    public static string? FindPlace(RepositoryPlaces repository, string path)
    {
        var outer = repository.Places.Keys.Where(key => DataPaths.IsWithin(path, key)).MaxBy(key => key.Length);
        return outer is null || DataPaths.IsWithin(path, repository.StackDirectory) ? null
            : repository.Places[outer] + path[outer.Length..];
    }

    /// <summary>A path counts once a node has it, because its readers must run there.</summary>
    public static List<string> WrittenByOthers(ClusterState state, GitSource source, string stack) =>
    [
        .. OthersOf(source, stack).SelectMany(other => WrittenBy(state, other.Name)).Distinct()
            .Where(path => DataPaths.IsWithin(path, DataPaths.GitRoot))
            .Where(path => state.Volumes.GetValueOrDefault(path)?.Copies.Any(copy => copy.Filled) == true),
    ];

    /// <summary>True if one source deploys both stacks.</summary>
    public static bool AreSiblings(ClusterState state, string one, string other) => state.Sources.Values.Any(source =>
        source.FindStack(one)?.IsDeployable() == true && source.FindStack(other)?.IsDeployable() == true);

    /// <summary>Returns the paths for which stacks have different directories, as earlier releases gave them.</summary>
    public static IEnumerable<(string Stack, string Path, string Place)> FindSplit(
        ClusterState state, GitSource source) =>
        from stack in source.Stacks.Where(each => each.IsDeployable())
        from data in DataOf(state, source, stack)
        group (stack.Name, data.Place) by data.Path into users
        where users.DistinctBy(user => user.Place).Count() > 1
        from user in users
        select (user.Name, "." + users.Key[Top.Length..], user.Place);

    private static IEnumerable<GitStack> OthersOf(GitSource source, string stack) =>
        source.Stacks.Where(other => other.Owned && other.Name != stack);

    private static IEnumerable<string> WrittenBy(ClusterState state, string stack) =>
        HomePaths.MountsOf(state.Stacks.GetValueOrDefault(stack)?.Spec.Services ?? [])
            .Where(mount => mount.IsWritable).Select(mount => mount.Source).Distinct();

    private static IEnumerable<(string Path, string Place)> DataOf(
        ClusterState state, GitSource source, GitStack stack) =>
        from place in WrittenBy(state, stack.Name)
        let path = PathOf(place, HomeOf(state, source, stack), ProjectOf(source, stack))
        where path is not null
        select (path, place);

    private static string? PathOf(string place, string home, string project)
    {
        if (HomePaths.Move(place, home, project) is { } path && DataPaths.IsWithin(path, Top))
            return path;
        return DataPaths.IsWithin(place, DataPaths.GitRoot)
            ? string.Join('/', place[DataPaths.GitRoot.Length..].Split('/').Skip(2).Prepend(Top)) : null;
    }

    private static (string Path, string Place) DirectoryOf(ClusterState state, GitSource source, GitStack stack)
    {
        var (path, home) = ($"{Top}/{stack.Directory}", HomeOf(state, source, stack));
        return (path, HomePaths.Move(path, ProjectOf(source, stack), home) ?? home);
    }

    private static string HomeOf(ClusterState state, GitSource source, GitStack stack) =>
        state.Stacks.GetValueOrDefault(stack.Name)?.Project?.Home is { Length: > 0 } home ? home
            : SourceLayout.RootOf(stack.Name) + ProjectOf(source, stack)[Top.Length..];

    private static string ProjectOf(GitSource source, GitStack stack)
    {
        List<string> names = [];
        foreach (var name in $"{stack.Directory}/{source.Settings.Files.FirstOrDefault()}".Split('/').SkipLast(1))
            if (name == ".." && names.Count > 0)
                names.RemoveAt(names.Count - 1);
            else if (name is not ("" or "." or ".."))
                names.Add(name);
        return string.Join('/', names.Prepend(Top));
    }
}
