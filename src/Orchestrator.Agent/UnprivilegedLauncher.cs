using System.Collections;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Confining;
using Orchestrator.Linux.Tapes;

namespace Orchestrator.Agent;

/// <summary>Starts orcd as a separate process that serves clients on other machines. Because these could attack it, it
/// runs as its own user without privileges, in its own session and cgroup.</summary>
/// <param name="process">The name, user and limits of the process.</param>
/// <param name="cgroupParent">The parent of the process's cgroup.</param>
/// <param name="program">The path of the program orcd.</param>
internal sealed class UnprivilegedLauncher(
    UnprivilegedProcess process, string cgroupParent, string program = "/proc/self/exe")
{
    private const int FirstDescriptor = 3;
    private const int CpuWeight = 50, CpuWeightNormal = 100, CpuSharesNormal = 1024;

    private readonly CgroupLayout _cgroups = CgroupLayout.Read();

    /// <summary>Identifies the program file. If a running process has another value, it runs another version of the
    /// program, and must be replaced.</summary>
    public string Program { get; } = ProcessImage.Identity(program);

    private Cgroup Group => new(_cgroups, $"/{cgroupParent}/{process.Name}");

    /// <param name="arguments">The arguments after the name of the command.</param>
    /// <param name="descriptors">The process gets them as its descriptors 3, 4 and so on.</param>
    /// <exception cref="LinuxException">The process cannot be started.</exception>
    public ChildProcess Start(IReadOnlyList<string> arguments, params IReadOnlyList<SafeFileHandle> descriptors)
    {
        PrepareGroup();
        return ConfinedStart.Run(new ConfinedCommand(program, ["orcd", process.Name, .. arguments], process.User)
        {
            Variables = [.. Environment()], OpensPorts = process.OpensPorts, IsOpenedFirst = true,
            Cgroup = (_cgroups, Group.Path),
            Descriptors = descriptors.Index().ToDictionary(d => FirstDescriptor + d.Index, SafeHandle (d) => d.Item),
        });
    }

    /// <summary>Removes the cgroup. Call this after the last process has ended.</summary>
    public void Clean()
    {
        if (!Group.Remove())
            return;
        foreach (var parent in _cgroups.All.Select(h => h.Directory("/" + cgroupParent)).Where(Cgroup.WasMadeOnTheWay))
            Cgroup.TryRemove(parent);
    }

    // Pass only these environment variables, because others may contain credentials. HOME must be set, because .NET
    // looks for certificates in the home directory.
    private static IEnumerable<string> Environment() =>
        System.Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .Where(v => ((string)v.Key).StartsWith("DOTNET_", StringComparison.Ordinal))
            .Select(v => $"{v.Key}={v.Value}").Append("DOTNET_EnableDiagnostics=0").Append("HOME=/")
            .Append(IdleMemory.SmallStart);

    // Limit the process, so that a flood of requests cannot take the memory or processor time that the agent needs for
    // its heartbeats.
    private void PrepareGroup()
    {
        Group.Create();
        Write("memory", IsUnified("memory") ? "memory.max" : "memory.limit_in_bytes", process.MemoryBytes);
        if (IsUnified("cpu"))
            Write("cpu", "cpu.weight", CpuWeight);
        else
            Write("cpu", "cpu.shares", CpuSharesNormal * CpuWeight / CpuWeightNormal);
    }

    private bool IsUnified(string controller) => _cgroups.Find(controller)?.IsUnified == true;

    private void Write(string controller, string file, long value)
    {
        if (Group.FilePath(controller, file) is { } path && FileSystem.Exists(path))
            FileSystem.WriteText(path, $"{value}");
    }
}
