namespace Orchestrator.Engine.Containers;

/// <summary>The GPUs and CDI devices that a container asks for.</summary>
public sealed record GpuRequest
{
    public bool TakesAll { get; init; }

    /// <summary>Numbers, UUIDs or names of MIG devices.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Positions in <see cref="MachineGpus.Gpus"/>, which repeats for higher ones.</summary>
    public IReadOnlyList<int> Positions { get; init; } = [];

    /// <summary>Names such as "nvidia.com/gpu=all".</summary>
    public IReadOnlyList<string> CdiDevices { get; init; } = [];

    /// <summary>The parts of NVIDIA's driver for its hook. A CDI file has all parts.</summary>
    public IReadOnlyList<string> Capabilities { get; init; } = [];

    /// <summary>True if the container may start on a machine that finds no GPU, because it has its own way to one.
    /// </summary>
    public bool IsOptional { get; init; }

    public bool WantsGpus => TakesAll || Names.Count + Positions.Count > 0;
}
