using System.Text.RegularExpressions;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Chooses the format of streams by the programs of this machine.</summary>
public static partial class SendFormats
{
    // Earlier releases of btrfs-progs lack the second format, or fail at some of its commands.
    private static readonly Version s_progs = new(6, 2), s_kernel = new(6, 17);
    private static readonly Lazy<bool> s_readsHoles = new(
        () => IsRecent(PoolTool.Run("btrfs", "--version")), LazyThreadSafetyMode.PublicationOnly);

    /// <exception cref="IOException">The machine has no btrfs-progs.</exception>
    public static bool ReadsHoles => s_readsHoles.Value;

    public static SendFormat For(bool peerReadsHoles)
    {
        if (!peerReadsHoles)
            return SendFormat.Plain;
        // btrfs-progs reads this file to learn the kernel's formats, and a machine that is a container may lack it.
        var isKnown = File.Exists("/sys/fs/btrfs/features/send_stream_version");
        return ReadsHoles && isKnown && Environment.OSVersion.Version >= s_kernel
            ? SendFormat.Second : SendFormat.Filtered;
    }

    internal static bool IsRecent(string version) =>
        Version.TryParse(VersionPattern().Match(version).Groups[1].Value, out var found) && found >= s_progs;

    [GeneratedRegex(@"\bv([0-9]+\.[0-9]+)")]
    private static partial Regex VersionPattern();
}
