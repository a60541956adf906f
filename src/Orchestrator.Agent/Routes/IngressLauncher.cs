using Microsoft.Win32.SafeHandles;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Agent.Routes;

/// <summary>Starts the process that serves HTTP routes.</summary>
/// <param name="logDirectory">The directory for the access log.</param>
/// <param name="cgroupParent">The parent of the process's cgroup.</param>
/// <param name="settings">Settings for the process, as NAME=VALUE.</param>
/// <param name="program">The path of the program orcd, which contains the code of the process.</param>
internal sealed class IngressLauncher(string logDirectory, string cgroupParent, IReadOnlyList<string> settings, string program = "/proc/self/exe")
{
    private const uint User = 61_100;

    private UnprivilegedLauncher? _launcher;

    /// <summary>If true, the process may open ports below 1024. The library for HTTP/3 needs this, because it opens its
    /// port itself and accepts no socket.</summary>
    public bool OpensPorts { get; init; }

    /// <summary>Identifies the program file. If a running process has another value, it runs another version of the
    /// program, and must be replaced.</summary>
    public string Program => Launcher.Program;

    public IReadOnlyList<string> Settings => settings;

    private UnprivilegedLauncher Launcher => _launcher ??= new(
        new UnprivilegedProcess("http", User, IngressSettings.Parse(settings).MemoryBytes) { OpensPorts = OpensPorts },
        cgroupParent, program);

    /// <param name="control">The Unix socket on which the process accepts connections of agents.</param>
    /// <exception cref="LinuxException">The process cannot be started.</exception>
    public ChildProcess Start(SafeFileHandle control)
    {
        using var log = OpenLogDirectory();
        return Launcher.Start(["--program", Program, .. settings.SelectMany(s => new[] { "--http", s })], control, log);
    }

    /// <summary>Removes the cgroup. Call this after the last process has ended.</summary>
    public void Clean() => Launcher.Clean();

    // Opens the directory for the access log. The process may write only to this directory.
    private SafeFileHandle OpenLogDirectory()
    {
        Directory.CreateDirectory(logDirectory);
        foreach (var path in Directory.GetFiles(logDirectory, "access.log*").Prepend(logDirectory))
            FileSystem.ChangeOwner(path, User, User);
        return FileSystem.Open(logDirectory, OpenFlags.Path | OpenFlags.Directory | OpenFlags.CloseOnExec);
    }
}
