using Orchestrator.Engine.Images.Layers;

namespace Orchestrator.Engine.Images;

public sealed record ImageStoreOptions
{
    /// <summary>The number of layers that may be downloaded at the same time, over all pulls.</summary>
    public int ParallelDownloadsMax { get; init; } = 3;

    public UnpackLimits Limits { get; init; } = new();

    /// <summary>Gets blobs from other machines. If it is set, they can also read blobs from this one. Null: all blobs
    /// come from registries.</summary>
    public SharedBlobSource? Share { get; init; }

    /// <summary>Called after each change of an image or a name.</summary>
    public Action Changed { get; init; } = () => { };
}
