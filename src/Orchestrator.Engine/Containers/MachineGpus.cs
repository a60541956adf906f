using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>Finds the GPUs of this machine, and gives them to containers. CDI files come first, then NVIDIA's hook, and
/// then the plain device files.</summary>
public sealed class MachineGpus
{
    private const string HookName = "nvidia-container-runtime-hook", Nvidia = "nvidia.com/gpu=", All = "all";

    private readonly string _root;
    private readonly string? _hook;
    private readonly Dictionary<string, CdiDevice> _cdi = [];
    private readonly List<string> _errors = [];

    /// <param name="searchPath">The directories of programs, between colons.</param>
    public MachineGpus(string searchPath, string root = "/")
    {
        _root = root;
        _hook = searchPath.Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(directory => Path.Combine(directory, HookName)).FirstOrDefault(File.Exists);
        // The later directory wins. A bad file must not hide the devices of the others.
        foreach (var file in List("etc/cdi").Concat(List("var/run/cdi")).Where(IsCdiFile))
            try
            {
                CdiFile.Read(file).ForEach(device => _cdi[device.Name] = device);
            }
            catch (ContainerException e)
            {
                _errors.Add(e.Message);
            }
    }

    public static MachineGpus Find() => new MachineGpus(Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin");

    /// <summary>One name for each GPU. A CDI file lists it under several, with the same device files.</summary>
    public IReadOnlyList<string> Gpus => CdiGpus.Count == 0 ? [.. HookGpus.Select((_, index) => Nvidia + index)] :
    [
        .. CdiGpus.Where(gpu => gpu.ShortName != All).DefaultIfEmpty(CdiGpus[0])
            .DistinctBy(gpu => string.Join(' ', gpu.Own.Devices.Select(file => file.Source).DefaultIfEmpty(gpu.Name)))
            .Select(gpu => gpu.Name),
    ];

    /// <summary>All names by which a container can ask for a device.</summary>
    public IEnumerable<string> Names => _cdi.Keys.Concat(
        CdiGpus.Count > 0 || HookGpus.Count == 0 ? [] : [.. Gpus, .. HookGpus.Append(All).Select(id => Nvidia + id)]);

    /// <summary>Says what to do for a GPU that containers cannot get, or is empty.</summary>
    public string Obstacle => Gpus.Count > 0 ? ""
        : _errors.Count > 0 ? $"correct {_errors[0]}"
        : HasNvidiaDriver ? "install nvidia-container-toolkit, run `nvidia-ctk cdi generate`, and restart the agent"
        : HasCard("0x10de") ? "install NVIDIA's driver and nvidia-container-toolkit, and restart the machine"
        : Rendering.Any() ? "write a CDI file for its GPU, or start the agent with --resource gpu=1" : "";

    private List<CdiDevice> CdiGpus => [.. _cdi.Values.Where(device => device.IsGpu)];

    private bool HasNvidiaDriver => Path.Exists(At("proc/driver/nvidia")) || Path.Exists(At("dev/nvidiactl"));

    // The UUIDs in the order of the PCI bus, which is that of NVIDIA's numbers. Device files have other numbers.
    private List<string> HookGpus => _hook is null ? [] :
    [
        .. from gpu in List("proc/driver/nvidia/gpus")
           let lines = Read(gpu, "information").Split('\n')
           select lines.FirstOrDefault(line => line.StartsWith("GPU UUID:", StringComparison.Ordinal), "")
               .Split(':')[^1].Trim(),
    ];

    private IEnumerable<string> Rendering =>
        List("dev/dri").Where(file => Path.GetFileName(file).StartsWith("renderD", StringComparison.Ordinal));

    /// <exception cref="ContainerException">The machine lacks a device, or software that it needs.</exception>
    public GpuAccess Give(GpuRequest request)
    {
        // Docker's manual names GPUs as CDI devices, so these names also work with the hook.
        var byHook = request.CdiDevices.Where(name => !_cdi.ContainsKey(name) && Names.Contains(name)).ToList();
        request = request with { Names = [.. request.Names, .. byHook.Select(name => name[Nvidia.Length..])] };
        var devices = request.CdiDevices.Except(byHook).Select(FindDevice)
            .Concat(CdiGpus.Count > 0 ? FindGpus(request) : []).Distinct().ToList();
        return GpuAccess.Join(
        [
            .. request.TakesAll ? [GiveFiles(Rendering)] : Array.Empty<GpuAccess>(),
            .. request.WantsGpus && CdiGpus.Count == 0 ? [GiveWithoutCdi(request)] : Array.Empty<GpuAccess>(),
            .. devices.Select(device => device.Common).Distinct(), .. devices.Select(device => device.Own),
        ]);
    }

    private IEnumerable<CdiDevice> FindGpus(GpuRequest request) =>
        request.TakesAll || request.Names.Contains(All) ? Gpus.Select(FindDevice) :
        [
            .. request.Positions.Select(position => FindDevice(Gpus[position % Gpus.Count])),
            .. request.Names.Select(name => CdiGpus.Find(gpu => gpu.ShortName == name) ?? throw Lacks($"GPU {name}")),
        ];

    private CdiDevice FindDevice(string name) => _cdi.GetValueOrDefault(name) ?? throw Lacks($"CDI device {name}");

    private GpuAccess GiveWithoutCdi(GpuRequest request)
    {
        if (_hook is not null && HasNvidiaDriver)
            return GiveByHook(request, _hook);
        var files = Rendering.ToList();
        if (request.IsOptional)
            return GpuAccess.None;
        if (HasNvidiaDriver || files.Count == 0 || request.Names.Count > 0)
            throw new ContainerException(
                $"this machine has no GPU that containers can use{(Obstacle.Length > 0 ? $"; {Obstacle}" : "")}");
        return GiveFiles(request.Positions.Select(position => files[position % files.Count]));
    }

    // Only the hook knows all names, such as those of MIG devices, so it judges them.
    private GpuAccess GiveByHook(GpuRequest request, string hook)
    {
        var chosen = request.Positions.Select(position => $"{(Gpus.Count > 0 ? position % Gpus.Count : position)}");
        var names = request.TakesAll || request.Names.Contains(All) ? [All] : request.Names.Union(chosen);
        string[] parts = [$"NVIDIA_DRIVER_CAPABILITIES={string.Join(',', request.Capabilities)}"];
        return new GpuAccess
        {
            Environment =
                [$"NVIDIA_VISIBLE_DEVICES={string.Join(',', names)}", .. request.Capabilities.Count > 0 ? parts : []],
            Hooks = [("prestart", new HookConfig { Path = hook, Args = [HookName, "prestart"] })],
        };
    }

    // AMD's GPUs also need the compute device, which is not in /dev/dri like the others.
    private GpuAccess GiveFiles(IEnumerable<string> files) => new GpuAccess
    {
        Devices = [.. files.Append(At("dev/kfd")).Where(File.Exists)
            .Select(file => new DeviceMapping(file, file, "rw"))],
    };

    private ContainerException Lacks(string device) => new ContainerException(
        $"this machine has no {device}; " + (_errors.Count > 0 ? $"correct {_errors[0]}"
            : $"/etc/cdi and /var/run/cdi list {string.Join(", ", _cdi.Keys.Take(10).DefaultIfEmpty("none"))}"));

    private bool HasCard(string vendor) => List("sys/bus/pci/devices").Any(device =>
        Read(device, "vendor").Trim() == vendor && Read(device, "class").StartsWith("0x03", StringComparison.Ordinal));

    // A broken card must not keep the agent from connecting.
    private static string Read(string directory, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(directory, file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private static bool IsCdiFile(string path) => Path.GetExtension(path) is ".json" or ".yaml";

    private string At(string path) => Path.Combine(_root, path);

    private IEnumerable<string> List(string directory) => Directory.Exists(At(directory))
        ? Directory.EnumerateFileSystemEntries(At(directory)).Order(StringComparer.Ordinal) : [];
}
