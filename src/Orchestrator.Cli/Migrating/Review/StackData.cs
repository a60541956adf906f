using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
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
        .. _planned.Select(data =>
            data.FileHash is null && _planned.Exists(outer => outer.Copy == true && IsAround(outer, data))
            ? data with { Copy = false } : data),
    ];

    /// <summary>Plans the data of a workload.</summary>
    /// <param name="ignored">The paths in the container at which Compose has mounted secrets and configs.</param>
    public ServiceData Add(Workload workload, IReadOnlyCollection<string> ignored)
    {
        var service = new ServiceData();
        // Its ports, devices and sockets are those of its machine.
        if (workload.Service is null
            && draft.Facts.Nodes[workload.Present[0].Machine.Name] is { IsSameMachine: true } own)
            service.Nodes.Add(own.Node);
        foreach (var same in FindMounts(workload).GroupBy(use => use.Mount.Target))
            foreach (var (mount, slot) in same)
            {
                var isInDoubt = workload.Present.Count == 0 && same.Count() > 1;
                if (ignored.Contains(mount.Target))
                    AddSecretFile(workload, mount);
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

    /// <summary>Names the stack's volumes that none of its present containers mounts.</summary>
    public IEnumerable<string> DescribeUnused() =>
        from machine in draft.Facts.Survey.Machines
        from volume in machine.Volumes
        let label = draft.Stack.IsSwarm ? SwarmNames.StackLabel : DockerStack.ProjectLabel
        where volume["Labels"].Map.GetValueOrDefault(label) == draft.Stack.Prefix && !volume["Options"].Exists
            && !_planned.Exists(data => data.Source == volume["Name"].Text)
        select $"no container uses the volume {volume["Name"].Text} on {machine.Name}, so it is not copied";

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
        var name = mount.IsUnnamed ? NameVolume(workload, mount, service, slot) : draft.NameVolume(mount.Source);
        var planned = Plan(workload, mount, name, isInDoubt ? null : true);
        if (!HasOneUser(workload, mount))
            service.Nodes.Add(planned.Node);
    }

    // Only a single replica follows its volume by itself. Others would get empty volumes on other nodes.
    private bool HasOneUser(Workload workload, DataMount mount) => workload.Present.Count == 1
        && !workload.Spec["Mode"]["Global"].Exists && workload.Spec["Mode"]["Replicated"]["Replicas"].Number <= 1
        && draft.Facts.Survey.Machines.Count(machine => machine.FindVolume(mount.Source) is not null) == 1
        && draft.Facts.Stacks.SelectMany(stack => stack.Workloads).SelectMany(FindMounts)
            .Count(other => other.Mount.Source == mount.Source) == 1;

    // The loader reads these files from the project, so the move must bring their newest content.
    private void AddSecretFile(Workload workload, DataMount mount)
    {
        var name = NameFile(mount);
        if (draft.Files.GetValueOrDefault(name) is { } file)
            Plan(workload, mount, name, copy: true, DockerHost.Hash(file.Content));
        else
            Plan(workload, mount, mount.Source, copy: false);
    }

    // The cluster may start a replica without its unnamed volumes, so they get names.
    private string NameVolume(Workload workload, DataMount mount, ServiceData service, int? slot)
    {
        const string eachSlot = "{{.Task.Slot}}";
        var last = string.Concat(mount.Target.Split('/').Last().Where(char.IsAsciiLetterOrDigit).Take(12));
        var name = $"{draft.Stack.Name}_{workload.Name}-{last}-{DockerHost.Hash(mount.Target)[..4]}";
        if (slot is not null && !workload.Spec["Mode"]["Global"].Exists)
            name += $"-{eachSlot}";
        service.Mounts[mount.Target] = WriteMount("volume", draft.AddNewVolume(name), mount);
        return name.Replace(eachSlot, slot?.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }

    private void AddPath(Workload workload, DataMount mount, ServiceData service, bool isInDoubt)
    {
        var found = draft.Facts.Examine(mount.Machine, mount.Source);
        var isInPlace = draft.Facts.Nodes[mount.Machine.Name].IsSameMachine;
        if (found.Kind == HostPathKind.File && !isInPlace && !IsInDirectory(mount))
        {
            if (found.Content is { } content && !NeedsOwner(mount, found))
                AddProjectFile(workload, mount, new StackFile(content, found.Mode), service);
            else
                AddFileInVolume(workload, mount, service, isInDoubt);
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

    // A project file belongs to the user who applies it.
    private bool NeedsOwner(DataMount mount, HostPath file) => (file.Mode & OthersRead) == 0
        || (file.Uid != 0 && draft.Stack.Workloads.SelectMany(FindMounts)
            .Any(other => other.Mount.Source == mount.Source && other.Mount.IsWritable));

    private void AddFileInVolume(Workload workload, DataMount mount, ServiceData service, bool isInDoubt)
    {
        var name = $"{draft.Stack.Name}_file-{DockerHost.Hash(mount.Source)[..8]}";
        service.Mounts[mount.Target] = WriteMount("volume", draft.AddNewVolume(name), mount)
            .With(Json.One("volume", Section(("subpath", HostFiles.FileName), ("nocopy", true))));
        service.Nodes.Add(Plan(workload, mount, name, isInDoubt ? null : true).Node);
        draft.Notes.Add($"{mount.Source} goes into a volume, which keeps its owner; `orc cp` reads and changes it");
    }

    private string NameFile(DataMount mount) =>
        projectDirectory is not null && DataPaths.IsWithin(mount.Source, projectDirectory)
            ? mount.Source[projectDirectory.Length..].TrimStart('/') : $"files{mount.Source}";

    private void AddProjectFile(Workload workload, DataMount mount, StackFile file, ServiceData service)
    {
        var (name, hash) = (NameFile(mount), DockerHost.Hash(file.Content));
        service.Mounts[mount.Target] = WriteMount("bind", Escape($"./{name}"), mount);
        if (_planned.Find(data => data.Target == name && data.Machine != mount.Machine.Name) is { } first)
        {
            Plan(workload, mount, mount.Source, copy: false);
            if (first.FileHash != hash)
                draft.Notes.Add($"{mount.Source} differs on {mount.Machine.Name}; {name} is from {first.Machine}");
            return;
        }
        draft.Files[name] = file;
        Plan(workload, mount, name, copy: true, hash);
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
