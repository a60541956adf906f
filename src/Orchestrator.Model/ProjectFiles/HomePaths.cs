using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides at which directory of the nodes the relative paths of a project begin.</summary>
public static class HomePaths
{
    // A writable path outweighs all read-only ones, because only a writable path has data that a wrong home hides.
    private const int WeightOfData = 10_000;

    /// <summary>Returns the directory that leads to most of the paths which the stack has. That is the recorded home,
    /// unless the compose file has moved within its project.</summary>
    /// <param name="stack">The name of the stack.</param>
    /// <param name="directory">The directory of the compose file.</param>
    /// <param name="mounts">The relative mounts, with their paths below that directory or near it.</param>
    public static string Choose(StackHome known, string stack, string directory, IReadOnlyList<HomeMount> mounts)
    {
        // A copy has needed no permit, so it must not choose the place of data.
        if (mounts.All(mount => !mount.IsWritable))
            known = new StackHome(known) { Mounts = { known.Copies } };
        int Weigh(string home) => known.Mounts
            .Where(each => mounts.Any(mount => Move(mount.Source, directory, home) == each.Source))
            .Sum(each => each.IsWritable ? WeightOfData : 1);
        if (known.Path.Length > 0)
            return new[] { known.Path, directory }.MaxBy(Weigh)!;
        var best = Guess(known, directory, mounts).Prepend(directory).MaxBy(Weigh)!;
        return Weigh(best) < WeightOfData && LosesData(best, directory, mounts)
            ? LastingHome(stack, directory, mounts) : best;
    }

    /// <summary>Returns the path that lies to another directory as this one lies to its own, or null if there is none.
    /// </summary>
    public static string? Move(string path, string from, string to)
    {
        var (ups, below) = Split(path, from);
        var home = NamesOf(to);
        var moved = ups > home.Length ? null : Join([.. home[..^ups], .. below]);
        return moved is not null && DataPaths.MayHoldData(moved) ? moved : null;
    }

    public static IEnumerable<HomeMount> MountsOf(IEnumerable<ServiceSpec> services) =>
        from mount in services.SelectMany(service => service.Container.Mounts)
        let source = SourceOf(mount)
        where source is not null
        select new HomeMount
        {
            Source = source, Target = mount.Target, IsWritable = !mount.ReadOnly,
            MayBeRelative = mount.Files is not null,
        };

    /// <summary>Returns the directory of the nodes that a mount shows, or null if it is no place for a project.
    /// </summary>
    public static string? SourceOf(MountSpec mount) =>
        (mount.Type == MountType.Bind ? mount.Source : mount.DriverOptions.GetValueOrDefault("device", ""))
            is ['/', not '/', ..] path && DataPaths.Normalize(path) is var normal && DataPaths.MayHoldData(normal)
            ? normal : null;

    private static bool LosesData(string home, string directory, IReadOnlyList<HomeMount> mounts) => mounts.Any(mount =>
        mount.IsWritable && Move(mount.Source, directory, home) is { } path
        && FleetingPaths.DirectoryOf(path) is not null);

    // A path such as ../data must stay within the stack's directory, because another stack could have the same one.
    private static string LastingHome(string stack, string directory, IReadOnlyList<HomeMount> mounts)
    {
        var ups = mounts.Max(mount => Split(mount.Source, directory).Ups);
        return Join([.. NamesOf(DataPaths.TextRoot), stack, .. NamesOf(directory)[^ups..]]);
    }

    // Earlier releases stored only absolute paths. One that ends as a relative path does tells where that began.
    private static IEnumerable<string> Guess(StackHome known, string directory, IReadOnlyList<HomeMount> mounts) =>
        from old in known.Mounts.Any(each => DataPaths.IsWithin(each.Source, directory)) ? [] : known.Mounts
        from mount in mounts
        where old.MayBeRelative && DataPaths.Normalize(old.Target) == DataPaths.Normalize(mount.Target)
        let way = Split(mount.Source, directory)
        let names = NamesOf(old.Source)
        where names.Length > way.Names.Length && names.AsSpan().EndsWith(way.Names)
        select Join([.. names[..^way.Names.Length], .. NamesOf(directory)[^way.Ups..]]);

    private static (int Ups, string[] Names) Split(string path, string directory)
    {
        var (names, from) = (NamesOf(path), NamesOf(directory));
        var common = names.AsSpan().CommonPrefixLength(from);
        return (from.Length - common, names[common..]);
    }

    private static string[] NamesOf(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    private static string Join(string[] names) => "/" + string.Join('/', names);
}
