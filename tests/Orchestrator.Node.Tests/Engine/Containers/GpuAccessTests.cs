using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class GpuAccessTests : IDisposable
{
    private readonly DirectoryInfo _machine = Directory.CreateTempSubdirectory("gpus");

    [Fact]
    public void NVIDIAs_hook_is_told_which_GPUs_are_meant()
    {
        Make("dev/nvidia0", "dev/nvidia1", "dev/nvidiactl", "bin/nvidia-container-runtime-hook");
        var all = Access("all");
        Assert.Equal(["NVIDIA_VISIBLE_DEVICES=all"], all.Environment);
        Assert.Equal(Path("bin/nvidia-container-runtime-hook"), all.Hook!.Path);
        Assert.Equal(["nvidia-container-runtime-hook", "prestart"], all.Hook.Args);
        Assert.Equal(["NVIDIA_VISIBLE_DEVICES=1"], Access("1").Environment);
        Assert.Contains("has no GPU number 2", Refusal("0,2"), StringComparison.Ordinal);
    }

    [Fact]
    public void Other_GPUs_are_given_as_devices()
    {
        Make("dev/dri/renderD128", "dev/dri/card0", "dev/kfd");
        var all = Access("all");
        Assert.Equal([Path("dev/dri/renderD128"), Path("dev/kfd")], all.Devices.Select(d => d.Source));
        Assert.Null(all.Hook);
    }

    [Fact]
    public void What_is_missing_is_named()
    {
        Make("dev/null");
        Assert.Same(GpuAccess.None, Access(""));
        Assert.Contains("this machine has none", Refusal("all"), StringComparison.Ordinal);
        Make("dev/nvidia0");
        Assert.Contains("install nvidia-container-toolkit", Refusal("all"), StringComparison.Ordinal);
    }

    public void Dispose() => _machine.Delete(recursive: true);

    private string Path(string name) => System.IO.Path.Combine(_machine.FullName, name);

    private GpuAccess Access(string gpus) => GpuAccess.Of(gpus, Path("bin"), Path("dev"));

    private string Refusal(string gpus) => Assert.Throws<ContainerException>(() => Access(gpus)).Message;

    private void Make(params string[] files)
    {
        foreach (var file in files)
        {
            Directory.CreateDirectory(System.IO.Path.GetDirectoryName(Path(file))!);
            File.WriteAllText(Path(file), "");
        }
    }
}
