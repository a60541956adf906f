namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Translates between st_mode and Go's file modes, in which clients describe files.</summary>
internal static class GoModes
{
    public const uint TypeMask = 0xF000, Regular = 0x8000, SymbolicLink = 0xA000;

    private const uint Permissions = 0x1FF, Directory = 0x4000;
    private const uint GoDirectory = 1u << 31, GoLink = 1u << 27, GoSpecial = (7u << 24) | (1u << 21) | (1u << 19);

    private static readonly (uint Go, uint Unix)[] s_flags = [(1u << 23, 0x800), (1u << 22, 0x400), (1u << 20, 0x200)];

    /// <returns>Null for a device, a pipe or a socket.</returns>
    public static uint? ToUnix(uint mode) => (mode & GoSpecial) != 0 ? null : s_flags.Aggregate(
        (mode & Permissions)
            | (mode & (GoDirectory | GoLink)) switch { 0 => Regular, GoLink => SymbolicLink, _ => Directory },
        (sum, flag) => (mode & flag.Go) != 0 ? sum | flag.Unix : sum);

    public static uint FromUnix(uint mode) => s_flags.Aggregate(
        (mode & Permissions) | (mode & TypeMask) switch { Directory => GoDirectory, SymbolicLink => GoLink, _ => 0 },
        (sum, flag) => (mode & flag.Unix) != 0 ? sum | flag.Go : sum);
}
