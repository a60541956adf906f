using System.Globalization;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Knows all uses of the data of all hosts, and so gives each piece one place, whichever stack asks.</summary>
internal sealed class HostData(ReviewFacts facts)
{
    private const string EachSlot = "{{.Task.Slot}}";

    public IReadOnlyList<DataUse> Uses { get; } =
        [.. facts.Stacks.SelectMany(stack => stack.Workloads.SelectMany(workload => Find(facts, stack, workload)))];

    public IEnumerable<DataUse> UsesBy(Workload workload) => Uses.Where(use => ReferenceEquals(use.Workload, workload));

    /// <summary>Returns the uses of the same data, of its parts and of its parents by all that can move.</summary>
    public IEnumerable<DataUse> FindSharers(DataMount mount) =>
        Uses.Where(use => use.Mount.Overlaps(mount.Machine.Name, mount.Source) && use.Stack.Moves(use.Workload));

    /// <summary>Returns the outermost directory around a path that a chosen stack mounts, or null.</summary>
    public DataUse? FindOuter(DataMount mount) => FindSharers(mount)
        .Where(use => facts.IsChosen(use.Stack) && !DataPaths.IsWithin(use.Mount.Source, mount.Source))
        .MinBy(use => use.Mount.Source.Length);

    /// <summary>Names a volume that has no name in Docker, because the cluster may start a replica without those.
    /// </summary>
    /// <returns>The name for the compose file, which may have a placeholder, and the name on the node.</returns>
    public (string Written, string Name) NameUnnamed(DataUse use, string stack)
    {
        var users = FindSharers(use.Mount).ToList();
        var owner = users.Find(each => each.IsOfSlot) ?? users.FirstOrDefault(use);
        var target = owner.Mount.Target;
        var last = string.Concat(target.Split('/').Last().Where(char.IsAsciiLetterOrDigit).Take(12));
        var name = $"{PrefixOf(owner, stack)}_{owner.Workload.Name}-{last}-{DockerHost.Hash(target)[..4]}";
        var whole = owner.IsOfSlot ? string.Create(CultureInfo.InvariantCulture, $"{name}-{owner.Slot}") : name;
        return (use.IsOfSlot ? $"{name}-{EachSlot}" : whole, whole);
    }

    /// <summary>Names the volume that holds a single file.</summary>
    public string NameFileVolume(DataUse use, string stack) =>
        $"{PrefixOf(FindSharers(use.Mount).First(each => each.Mount.Source == use.Mount.Source), stack)}"
        + $"_file-{DockerHost.Hash(use.Mount.Source)[..8]}";

    /// <summary>Tells whether several stacks mount this very source.</summary>
    private bool IsOfSeveral(DataMount mount) => FindSharers(mount).Where(use => use.Mount.Source == mount.Source)
        .DistinctBy(use => use.Stack.Origin).Count() > 1;

    /// <summary>Names the volumes and paths that no stack takes along.</summary>
    /// <param name="planned">The data of the stacks that are written already. They may have moved and stopped.</param>
    public IEnumerable<string> DescribeLeft(params IReadOnlyList<PlannedData> planned) =>
        from machine in facts.Survey.Machines
        from source in machine.Volumes.Where(volume => !volume["Options"].Map.ContainsKey("device"))
            .Select(volume => volume["Name"].Text)
            .Union(Uses.Where(use => use.Mount.Machine.Name == machine.Name).Select(use => use.Mount.Source))
        where !FindSharers(new DataMount(machine, source, "", IsWritable: false))
            .Any(use => DataPaths.IsWithin(source, use.Mount.Source))
        where !planned.Any(data => data.Machine == machine.Name && DataPaths.IsWithin(source, data.Source))
        select $"nothing that runs uses {(DataPaths.IsPath(source) ? "" : "the volume ")}{source} on {machine.Name}, "
            + "so it is not copied";

    // Stacks may be written at different times, so a common name must not depend on a rename.
    private string PrefixOf(DataUse owner, string stack) => IsOfSeveral(owner.Mount) ? owner.Stack.Origin : stack;

    private static IEnumerable<DataUse> Find(ReviewFacts facts, DockerStack stack, Workload workload) =>
        workload.Present.Count > 0
            ? workload.Present.SelectMany((container, index) =>
                DataMount.Of(container).Select(mount => new DataUse(stack, workload, mount, index + 1)))
            : from machine in facts.Survey.Machines
              from mount in DataMount.Of(workload.Service!, machine)
              where !mount.IsPath || facts.Examine(machine, mount.Source).Kind != HostPathKind.Missing
              select new DataUse(stack, workload, mount, 1);
}
