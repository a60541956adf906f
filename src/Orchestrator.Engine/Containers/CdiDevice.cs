namespace Orchestrator.Engine.Containers;

/// <param name="Name">The name with its kind, such as "nvidia.com/gpu=0".</param>
/// <param name="Common">What the file gives to all of its devices.</param>
public sealed record CdiDevice(string Name, GpuAccess Own, GpuAccess Common)
{
    public string ShortName => Name[(Name.IndexOf('=', StringComparison.Ordinal) + 1)..];

    public bool IsGpu => Name.Contains("/gpu=", StringComparison.Ordinal);
}
