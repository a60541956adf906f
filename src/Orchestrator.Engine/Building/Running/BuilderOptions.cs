using Orchestrator.Engine.Images;

namespace Orchestrator.Engine.Building.Running;

/// <summary>The settings of a builder, and the services that it needs from the agent.</summary>
public sealed record BuilderOptions
{
    /// <summary>A directory whose files are only in memory.</summary>
    public required string SecretDirectory { get; init; }

    public required BuildNetworkSource Network { get; init; }

    /// <summary>
    /// The path of the program orcd, which packs large layers and preempts builds in processes with low priority. If it
    /// is null, this process packs the layers, and builds are not preempted.
    /// </summary>
    public string? HelperProgram { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>The space for results of earlier builds.</summary>
    public long CacheBytesMax { get; init; } = 20L << 30;

    /// <summary>Limits of one step. A build can have smaller ones.</summary>
    public BuildLimits Limits { get; init; } = new();

    /// <summary>The directory for the files of all builds. It is in the image store, because hard links and renames
    /// need the same file system.</summary>
    internal static string DirectoryIn(ImageStore images) => Path.Combine(images.Content.Root, "build");
}
