using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class MachineGpusTests : IDisposable
{
    private const string Cdi = """
        cdiVersion: 0.7.0
        kind: nvidia.com/gpu
        containerEdits:
          env: [NVIDIA_VISIBLE_DEVICES=void]
          deviceNodes: [{ path: /dev/nvidiactl }]
          mounts: [{ hostPath: /lib/libcuda.so.1, containerPath: /usr/lib/libcuda.so.1, options: [ro, bind] }]
          hooks: [{ hookName: createContainer, path: /bin/nvidia-cdi-hook, args: [nvidia-cdi-hook, update-ldcache] }]
        devices:
          - { name: "0", containerEdits: { deviceNodes: [{ path: /dev/nvidia3 }] } }
          - { name: GPU-aa, containerEdits: { deviceNodes: [{ path: /dev/nvidia3 }] } }
          - { name: "1:0", containerEdits: { deviceNodes: [{ path: /dev/nvidia1 }, { path: /dev/cap5 }] } }
          - { name: "1:1", containerEdits: { deviceNodes: [{ path: /dev/nvidia1 }, { path: /dev/cap6 }] } }
          - { name: all, containerEdits: { deviceNodes: [{ path: /dev/nvidia1 }, { path: /dev/nvidia3 }] } }
        """;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("gpus");

    private MachineGpus Machine => new MachineGpus(Path.Combine(_root.FullName, "bin"), _root.FullName);

    [Fact]
    public void A_CDI_file_lists_each_GPU_once_and_gives_its_common_parts_once()
    {
        Write("etc/cdi/nvidia.yaml", Cdi);

        var access = Machine.Give(new GpuRequest { Positions = [2], Names = ["GPU-aa"] });

        Assert.Equal(["nvidia.com/gpu=0", "nvidia.com/gpu=1:0", "nvidia.com/gpu=1:1"], Machine.Gpus);
        Assert.Equal(["nvidiactl", "nvidia1", "cap6", "nvidia3"], FilesOf(access));
        Assert.Equal("/usr/lib/libcuda.so.1", access.Mounts.Single().Destination);
        Assert.Equal("update-ldcache", access.ToHooks()!.CreateContainer.Single().Args[1]);
        Assert.StartsWith("this machine has no GPU 7", Refusal(new GpuRequest { Names = ["7"] }));
    }

    [Fact]
    public void A_generated_JSON_file_wins_and_a_bad_file_hides_no_other()
    {
        Write("etc/cdi/bad.yaml", "kind: a.com/b\ndevices:\n  - containerEdits: {}");
        Write("etc/cdi/nvidia.yaml", Cdi);
        Write("var/run/cdi/nvidia.json", "{\r\n\t\"kind\": \"nvidia.com/gpu\",\r\n\t\"devices\": [{\"name\": \"all\", "
            + "\"containerEdits\": {\"deviceNodes\": [{\"path\": \"/dev/new\", \"major\": 195}], \"env\": null}}]}");

        var access = Machine.Give(new GpuRequest { CdiDevices = ["nvidia.com/gpu=all"] });

        Assert.Equal(("/dev/new", 195L), access.Devices.Select(each => (each.Source, each.Described!.Major)).Single());
        Assert.EndsWith("bad.yaml:3: name is missing", Refusal(new GpuRequest { CdiDevices = ["a.com/b=c"] }));
    }

    [Fact]
    public void Without_CDI_files_the_hook_is_told_the_GPUs_and_all_capabilities()
    {
        Write("bin/nvidia-container-runtime-hook");
        Write("proc/driver/nvidia/gpus/0000:01:00.0/information", "Model: \t A\nGPU UUID: \t GPU-aa\n");
        Write("proc/driver/nvidia/gpus/0000:02:00.0/information", "Model: \t A\nGPU UUID: \t GPU-bb\n");

        var access = Machine.Give(new GpuRequest
        {
            Positions = [1], CdiDevices = ["nvidia.com/gpu=GPU-aa"], Capabilities = ["compute", "video"],
        });

        Assert.Equal(2, Machine.Gpus.Count);
        Assert.Equal(
            ["NVIDIA_VISIBLE_DEVICES=GPU-aa,1", "NVIDIA_DRIVER_CAPABILITIES=compute,video"], access.Environment);
        Assert.Equal(["nvidia-container-runtime-hook", "prestart"], access.ToHooks()!.Prestart.Single().Args);
    }

    [Fact]
    public void Other_GPUs_are_given_as_device_files()
    {
        foreach (var file in (string[])["dev/dri/renderD128", "dev/dri/renderD129", "dev/dri/card0", "dev/kfd"])
            Write(file);

        Assert.Equal(["renderD128", "renderD129", "kfd"], FilesOf(Machine.Give(new GpuRequest { TakesAll = true })));
        Assert.Equal(["renderD129", "kfd"], FilesOf(Machine.Give(new GpuRequest { Positions = [1] })));
    }

    [Fact]
    public void A_machine_says_what_it_lacks()
    {
        var one = new GpuRequest { Positions = [0] };
        Assert.Equal("this machine has no GPU that containers can use", Refusal(one));
        Assert.True(Machine.Give(one with { IsOptional = true }).IsEmpty);

        Write("sys/bus/pci/devices/0000:01:00.0/vendor", "0x10de\n");
        Write("sys/bus/pci/devices/0000:01:00.0/class", "0x030200\n");
        Assert.StartsWith("install NVIDIA's driver", Machine.Obstacle);

        Write("dev/nvidiactl");
        Write("dev/dri/renderD128");
        Assert.Contains("install nvidia-container-toolkit", Refusal(new GpuRequest { TakesAll = true }));
    }

    public void Dispose() => _root.Delete(recursive: true);

    private static IEnumerable<string> FilesOf(GpuAccess access) =>
        access.Devices.Select(device => Path.GetFileName(device.Source));

    private string Refusal(GpuRequest request) =>
        Assert.Throws<ContainerException>(() => Machine.Give(request)).Message;

    private void Write(string file, string text = "")
    {
        var path = Path.Combine(_root.FullName, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
