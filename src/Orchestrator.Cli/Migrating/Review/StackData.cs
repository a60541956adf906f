using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Decides where the volumes, directories and files of a stack go, and how its services mount them.</summary>
/// <param name="projectDirectory">The directory of the project's own files on the Docker host, or null.</param>
internal sealed class StackData(StackDraft draft, string? projectDirectory)
{
    private const uint OthersRead = 0x4;
    private readonly List<PlannedData> _planned = [];

    /// <summary>The planned data. A directory takes the paths in it along, so these are not copied again.</summary>
    public IReadOnlyList<PlannedData> Planned =>
    [
        .. _planned.Select(data => _planned.Exists(outer => outer.Copy == true && IsAround(outer, data))
            ? data with { Copy = false } : data),
    ];

    /// <summary>Plans the data of a workload.</summary>
    /// <param name="ignored">The paths in the container at which Compose has mounted secrets and configs.</param>
    public ServiceData Add(Workload workload, IReadOnlyCollection<string> ignored)
    {
        var service = new ServiceData();
        foreach (var same in FindMounts(workload).GroupBy(use => use.Mount.Target))
            foreach (var (mount, slot) in same)
            {
                var isInDoubt = workload.Present.Count == 0 && same.Count() > 1;
                if (ignored.Contains(mount.Target))
                    Plan(workload, mount, mount.Source, copy: false);
                else if (mount.IsPath)
                    AddPath(workload, mount, service, isInDoubt);
                else
                    AddVolume(workload, mount, service, isInDoubt, same.Count() > 1 ? slot : null);
            }
        return service;
    }

    /// <summary>Names the volumes that other machines have under the same names, and that stay behind.</summary>
    public IEnumerable<string> DescribeLeft() =>
        from source in _planned.Select(data => data.Source).Distinct()
        from machine in draft.Facts.Survey.Machines
        where machine.FindVolume(source) is not null
            && !_planned.Exists(data => (data.Machine, data.Source) == (machine.Name, source))
        select $"{machine.Name} has another volume {source}, which this stack does not use now; it is not copied";

    private static bool IsAround(PlannedData outer, PlannedData inner) => outer.Machine == inner.Machine
        && outer.Source != inner.Source && DataPaths.IsPath(outer.Source)
        && DataPaths.IsWithin(inner.Source, outer.Source);

    private IEnumerable<(DataMount Mount, int Slot)> FindMounts(Workload workload) => workload.Present.Count > 0
        ? workload.Present.SelectMany((container, index) => DataMount.Of(container).Select(mount => (mount, index + 1)))
        : from machine in draft.Facts.Survey.Machines
          from mount in DataMount.Of(workload.Service!, machine)
          where !mount.IsPath || draft.Facts.Examine(machine, mount.Source).Kind != HostPathKind.Missing
          select (mount, 1);

    private void AddVolume(Workload workload, DataMount mount, ServiceData service, bool isInDoubt, int? slot)
    {
        var name = mount.IsUnnamed ? NameVolume(workload, mount, service, slot) : mount.Source;
        var planned = Plan(workload, mount, name, isInDoubt ? null : true);
        // The cluster would not know which of the copies belongs to this service.
        if (draft.Facts.Survey.Machines.Count(machine => machine.FindVolume(mount.Source) is not null) > 1)
            service.Nodes.Add(planned.Node);
    }

    // The cluster may start a replica without its unnamed volumes, so they get names.
    private string NameVolume(Workload workload, DataMount mount, ServiceData service, int? slot)
    {
        const string eachSlot = "{{.Task.Slot}}";
        var last = string.Concat(mount.Target.Split('/').Last().Where(char.IsAsciiLetterOrDigit).Take(12));
        var name = $"{draft.Stack.Name}_{workload.Name}-{last}-{DockerHost.Hash(mount.Target)[..4]}";
        if (slot is not null && !workload.Spec["Mode"]["Global"].Exists)
            name += $"-{eachSlot}";
        service.Mounts[mount.Target] = WriteMount("volume", draft.AddVolume(name), mount);
        return name.Replace(eachSlot, slot?.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }

    private void AddPath(Workload workload, DataMount mount, ServiceData service, bool isInDoubt)
    {
        var found = draft.Facts.Examine(mount.Machine, mount.Source);
        var isInPlace = draft.Facts.Nodes[mount.Machine.Name].IsSameMachine;
        if (found.Kind == HostPathKind.File && !isInPlace && !IsInDirectory(mount))
        {
            AddFile(workload, mount, found, service);
            return;
        }
        bool? copy = !isInPlace && found.Kind == HostPathKind.Directory;
        if (!isInPlace && found.Kind is HostPathKind.Missing or HostPathKind.Special)
            draft.Notes.Add($"service {workload.Name}: {mount.Source} is no file or directory, so it is not copied");
        service.Nodes.Add(Plan(workload, mount, mount.Source, isInDoubt && copy.Value ? null : copy).Node);
        service.Mounts[mount.Target] =
            WriteMount("bind", Escape(mount.Source), mount).With(Json.One("x-orc-send", false));
    }

    private bool IsInDirectory(DataMount file) => draft.Stack.Workloads.SelectMany(FindMounts).Any(other =>
        other.Mount.Source != file.Source && other.Mount.Overlaps(file.Machine.Name, file.Source));

    private void AddFile(Workload workload, DataMount mount, HostPath file, ServiceData service)
    {
        var content = file.Content ?? throw new RefusedException(
            $"the mounted file {Text.OneLine(mount.Source)} has more than {Amount.Bytes(FileLimits.BytesMost)}; "
            + "mount its directory in Docker instead");
        var name = projectDirectory is not null && DataPaths.IsWithin(mount.Source, projectDirectory)
            ? mount.Source[projectDirectory.Length..].TrimStart('/') : $"files{mount.Source}";
        service.Mounts[mount.Target] = WriteMount("bind", Escape($"./{name}"), mount);
        if (_planned.Find(data => data.Target == name && data.Machine != mount.Machine.Name) is { } first)
        {
            Plan(workload, mount, mount.Source, copy: false);
            if (first.FileHash != DockerHost.Hash(content))
                draft.Notes.Add($"{mount.Source} differs on {mount.Machine.Name}; {name} is from {first.Machine}");
            return;
        }
        draft.Files[name] = new StackFile(content, file.Mode);
        Plan(workload, mount, name, copy: true, DockerHost.Hash(content));
        if ((file.Mode & OthersRead) == 0 || (file.Uid != 0 && mount.IsWritable))
            draft.Notes.Add(string.Create(CultureInfo.InvariantCulture,
                $"{name} had the owner {file.Uid}, and now belongs to you; check that {workload.Name} may use it"));
    }

    private PlannedData Plan(Workload workload, DataMount mount, string target, bool? copy, string? fileHash = null)
    {
        var (machine, node) = (mount.Machine.Name, draft.Facts.Nodes[mount.Machine.Name].Node);
        var known = _planned.Find(data => (data.Machine, data.Source, data.Target) == (machine, mount.Source, target));
        _planned.RemoveAll(data => ReferenceEquals(data, known));
        _planned.Add(new PlannedData(
            machine, mount.Source, node, target, known?.Copy == true ? true : copy,
            mount.IsWritable || known?.IsWritable == true, [.. (known?.Services ?? []).Union([workload.Name])])
        {
            FileHash = fileHash,
        });
        return _planned[^1];
    }

    private static JsonObject WriteMount(string type, string source, DataMount mount) => Section(
        ("type", type), ("source", source), ("target", Escape(mount.Target)),
        ("read_only", mount.IsWritable ? null : true))!;
}

/// <summary>What a service needs in order to find its data in the cluster.</summary>
internal sealed class ServiceData
{
    /// <summary>The mounts that differ from Docker's, by their paths in the container.</summary>
    public Dictionary<string, JsonObject> Mounts { get; } = [];

    /// <summary>The only nodes that have its files. If it is empty, the cluster finds them by itself.</summary>
    public SortedSet<string> Nodes { get; } = new SortedSet<string>(StringComparer.Ordinal);

    public IEnumerable<string> Constraints => Nodes.Count == 0 ? []
        : [$"node.hostname {(Nodes.Count == 1 ? "==" : "in")} {string.Join(',', Nodes)}"];
}
