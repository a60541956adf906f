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

    public IReadOnlyList<PlannedData> Planned => _planned;

    private HostData Host => draft.Facts.Data;

    /// <summary>Plans the data of a workload.</summary>
    /// <param name="ignored">The paths in the container at which Compose has mounted secrets and configs.</param>
    public ServiceData Add(Workload workload, IReadOnlyCollection<string> ignored)
    {
        var service = new ServiceData();
        // Its ports, devices and sockets are those of its machine.
        if (workload.Service is null
            && draft.Facts.Nodes[workload.Present[0].Machine.Name] is { IsSameMachine: true } own)
            service.Nodes.Add(own.Node);
        foreach (var same in Host.UsesBy(workload).GroupBy(use => use.Mount.Target))
            foreach (var use in same)
            {
                var isInDoubt = workload.Present.Count == 0 && same.Count() > 1;
                if (ignored.Contains(use.Mount.Target))
                    AddSecretFile(workload, use.Mount);
                else if (use.Mount.IsPath)
                    AddPath(use, service, isInDoubt);
                else
                    AddVolume(use, service, isInDoubt);
                DescribeSharers(use.Mount);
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

    private void DescribeSharers(DataMount mount)
    {
        var sharers = Host.FindSharers(mount).ToList();
        var others = sharers.Select(use => use.Stack.Origin).Except([draft.Stack.Origin]).ToList();
        if (others.Count > 0 && sharers.Exists(use => use.Mount.IsWritable))
            draft.Notes.Add($"{mount.Source} is shared with {string.Join(", ", others)}; move these stacks together");
    }

    private void AddVolume(DataUse use, ServiceData service, bool isInDoubt)
    {
        var (workload, mount) = (use.Workload, use.Mount);
        var name = draft.NameVolume(mount.Source);
        if (mount.IsUnnamed)
        {
            (var written, name) = Host.NameUnnamed(use, draft.Stack.Name);
            service.Mounts[mount.Target] = WriteMount("volume", draft.AddNewVolume(written), mount);
        }
        else if (mount.Written != mount.Source)
            service.Mounts[mount.Target] = WriteMount("volume", draft.AddVolume(mount.Source), mount);
        var planned = Plan(workload, mount, name, isInDoubt ? null : true);
        if (!HasOneUser(workload, mount))
            service.Nodes.Add(planned.Node);
    }

    // Only a single replica follows its volume by itself. Others would get empty volumes on other nodes.
    private bool HasOneUser(Workload workload, DataMount mount) => workload.Present.Count == 1
        && !workload.Spec["Mode"]["Global"].Exists && workload.Spec["Mode"]["Replicated"]["Replicas"].Number <= 1
        && draft.Facts.Survey.Machines.Count(machine => machine.FindVolume(mount.Source) is not null) == 1
        && Host.Uses.Count(other => other.Mount.Source == mount.Source) == 1;

    // The loader reads these files from the project, so the move must bring their newest content.
    private void AddSecretFile(Workload workload, DataMount mount)
    {
        var name = NameFile(mount);
        if ((draft.Facts.Examine(mount.Machine, mount.Source).Mode & OthersRead) == 0)
            draft.Notes.Add($"service {workload.Name}: {mount.Target} gets the owner and the mode that the compose "
                + "file names; without them, each user of the container can read it");
        if (draft.Files.GetValueOrDefault(name) is { } file)
            Plan(workload, mount, name, copy: true, DockerHost.Hash(file.Content));
        else
            Plan(workload, mount, mount.Source, copy: false);
    }

    private void AddPath(DataUse use, ServiceData service, bool isInDoubt)
    {
        var (workload, mount) = (use.Workload, use.Mount);
        if (draft.Facts.Nodes[mount.Machine.Name].IsSameMachine)
        {
            Bind(use, mount.Written, service, copy: false);
            return;
        }
        DescribeLink(mount);
        var found = draft.Facts.Examine(mount.Machine, mount.Source);
        if (found.Kind is HostPathKind.Missing or HostPathKind.Special)
        {
            draft.Notes.Add($"service {workload.Name}: {mount.Source} is no file or directory, so it is not copied");
            Bind(use, mount.Source, service, copy: false);
        }
        else if (Host.FindOuter(mount) is { } outer)
            AddPart(use, outer, service, isInDoubt);
        else if (found.Kind == HostPathKind.Directory)
            Bind(use, mount.Source, service, isInDoubt ? null : true);
        else if (found.Content is { } content && !NeedsVolume(mount, found))
            AddProjectFile(workload, mount, new StackFile(content, found.Mode), service);
        else
            AddFileInVolume(use, service, isInDoubt);
    }

    private void DescribeLink(DataMount mount)
    {
        if (mount.Written != mount.Source)
            draft.Notes.Add($"{mount.Written} leads to {mount.Source}, which is mounted in place of the link");
        else if (!mount.Machine.RealPaths.ContainsKey(mount.Written))
            draft.Notes.Add($"your user cannot resolve {mount.Written}; if it is a link, it gets a copy of its own");
    }

    // Each of the stacks lists the whole directory, so the first one that moves makes the only copy.
    private void AddPart(DataUse use, DataUse outer, ServiceData service, bool isInDoubt)
    {
        var whole = outer.Mount.Source;
        Bind(use, use.Mount.Source, service, copy: false);
        Plan(use.Workload, use.Mount with { Source = whole }, whole, isInDoubt ? null : true);
        if (outer.Stack.Origin != draft.Stack.Origin)
            draft.Notes.Add($"{use.Mount.Source} is copied as a part of {whole}, which {outer.Stack.Origin} mounts");
    }

    private void Bind(DataUse use, string path, ServiceData service, bool? copy)
    {
        var mount = use.Mount;
        service.Nodes.Add(Plan(use.Workload, mount, path, copy).Node);
        service.Mounts[mount.Target] = WriteMount("bind", Escape(path), mount).With(Section(
            ("x-orc-send", false),
            ("bind", mount.Propagation.Length > 0 ? Json.One("propagation", mount.Propagation) : null))!);
    }

    // A project file belongs to the user who applies it, and the next apply replaces it. So it cannot have the files
    // that a container may have written.
    private bool NeedsVolume(DataMount mount, HostPath file) =>
        (file.Mode & OthersRead) == 0 || !LinuxPaths.Here.CanStore(NameFile(mount), file.Mode)
        || Host.FindSharers(mount).Any(use => use.Mount.Source == mount.Source && use.Mount.IsWritable);

    private void AddFileInVolume(DataUse use, ServiceData service, bool isInDoubt)
    {
        var (workload, mount, name) = (use.Workload, use.Mount, Host.NameFileVolume(use, draft.Stack.Name));
        service.Mounts[mount.Target] = WriteMount("volume", draft.AddNewVolume(name), mount)
            .With(Json.One("volume", Section(("subpath", HostFiles.FileName), ("nocopy", true))));
        service.Nodes.Add(Plan(workload, mount, name, isInDoubt ? null : true).Node);
        draft.Notes.Add($"{mount.Source} goes into a volume, which keeps its owner; `orc cp` reads and changes it");
    }

    private string NameFile(DataMount mount) =>
        projectDirectory is not null && DataPaths.IsWithin(mount.Written, projectDirectory)
            ? mount.Written[projectDirectory.Length..].TrimStart('/') : $"files{mount.Written}";

    private void AddProjectFile(Workload workload, DataMount mount, StackFile file, ServiceData service)
    {
        var known = _planned.Find(data => data.Source == mount.Source && data.FileHash is not null);
        var (name, hash) = (known?.Target ?? NameFile(mount), DockerHost.Hash(file.Content));
        // The move adds lines to the project's own variables, so the container gets a copy without them.
        if (name == OwnProject.VariablesFile)
            name = $"files{mount.Written}";
        service.Mounts[mount.Target] = WriteMount("bind", Escape($"./{name}"), mount);
        if (_planned.Find(data => data.Target == name && data.Machine != mount.Machine.Name) is { } first)
        {
            Plan(workload, mount, mount.Source, copy: false);
            if (first.FileHash != hash)
                draft.Notes.Add($"{mount.Source} differs on {mount.Machine.Name}; {name} is from {first.Machine}");
            return;
        }
        draft.Files[name] = file;
        draft.Notes.Add($"{mount.Source} becomes a project file, which keeps its mode but not its owner");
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
        ("read_only", mount.IsWritable ? null : true),
        ("volume", mount.Subpath.Length > 0 ? Json.One("subpath", Escape(mount.Subpath)) : null))!;
}
