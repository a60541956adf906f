using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>The needs of gVisor, which runs the containers of the level sandbox.</summary>
internal static class Gvisor
{
    private const int OwnThreads = 128, ThreadsPerProcessor = 4, ThreadsPerProcess = 4;

    public static string? Find(string searchPath) => searchPath.Split(':').Where(Path.IsPathRooted)
        .Select(directory => Path.Combine(directory, "runsc")).FirstOrDefault(File.Exists);

    /// <exception cref="ContainerException">No directory has runsc.</exception>
    public static string Require(string searchPath) => FileSystem.RealPath(Find(searchPath)
        ?? throw new ContainerException("the program runsc is not on the agent's PATH; install gVisor"));

    /// <summary>Returns the limits for the cgroup, which counts gVisor's threads and not the program's.</summary>
    public static ContainerLimits Widen(ContainerLimits limits, IsolationLevel level)
    {
        if (level != IsolationLevel.Sandbox || limits.Pids <= 0)
            return limits;
        const long kernelsMost = 1 << 22;
        var own = OwnThreads + (ThreadsPerProcessor * Environment.ProcessorCount);
        return limits with { Pids = own + (ThreadsPerProcess * Math.Min(limits.Pids, kernelsMost / 8)) };
    }
}
