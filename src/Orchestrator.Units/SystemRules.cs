namespace Orchestrator.Units;

/// <summary>The rules in which the operating systems of <c>orc</c> differ. They are values, so that tests on Linux can
/// use those of another system.</summary>
public sealed record SystemRules(PathRules Paths)
{
    // This is the build of Windows Server 2022. Those of Windows 11 are higher, and those of Windows 10 are lower.
    private const int FirstBuildWithTls13 = 20348;

    public static SystemRules Linux { get; } = new SystemRules(new UnixPaths());

    public static SystemRules MacOS { get; } =
        Linux with { ImportsKeys = true, TlsSwitch = "System.Net.Security.UseNetworkFramework" };

    public static SystemRules Current { get; } =
        OperatingSystem.IsWindows() ? Windows(Environment.OSVersion.Version.Build)
        : OperatingSystem.IsMacOS() ? MacOS : Linux;

    /// <summary>True if TLS needs a key in the system's store, and cannot use one in memory.</summary>
    public bool ImportsKeys { get; private init; }

    /// <summary>The switch of .NET that chooses a library with TLS 1.3, or null if the default one has it.</summary>
    public string? TlsSwitch { get; private init; }

    /// <summary>The reason why this system cannot connect to a cluster, or null if it can.</summary>
    public string? TlsObstacle { get; private init; }

    public static SystemRules Windows(int build = FirstBuildWithTls13) => new SystemRules(new WindowsPaths())
    {
        ImportsKeys = true,
        TlsObstacle = build >= FirstBuildWithTls13 ? null
            : $"this Windows (build {build}) lacks TLS 1.3, which the servers demand; use Windows 11, Windows Server "
                + "2022 or later, or run the orc for Linux in WSL",
    };
}
