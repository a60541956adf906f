using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Confining;

namespace Orchestrator.Agent.Sources;

/// <summary>Runs isolated programs, each with limits for its memory and its processes.</summary>
internal sealed class Sandbox(string cgroupParent)
{
    public const uint User = 61_104;
    public const long MemoryBytes = 1L << 30;

    private const int ProcessesMost = 512, ErrorBytesMost = 8192, ChunkBytes = 16_384, KilledCode = 137;

    private readonly CgroupLayout _layout = WithLimits(CgroupLayout.Read());

    // Groups are used again, because making and removing one costs the kernel about as much as a poll.
    private readonly ConcurrentStack<Cgroup> _free = [];
    private int _groups;

    private Cgroup All => new Cgroup(_layout, $"/{cgroupParent}/git");

    /// <summary>Runs a program, and keeps its output.</summary>
    /// <exception cref="IOException">The program cannot be started.</exception>
    public async Task<SandboxResult> RunAsync(SandboxJob job, long outputBytesMost, CancellationToken stop)
    {
        using var output = new MemoryStream();
        async Task KeepAsync(Stream stream, CancellationToken limit)
        {
            var chunk = new byte[ChunkBytes];
            while (await stream.ReadAsync(chunk, limit) is > 0 and var count)
            {
                if (output.Length + count > outputBytesMost)
                    throw new OverflowException();
                output.Write(chunk, 0, count);
            }
        }

        try
        {
            var result = await RunAsync(job, KeepAsync, stop);
            return result with { Output = output.ToArray() };
        }
        catch (OverflowException)
        {
            return new SandboxResult(KilledCode, "") { IsTooLong = true };
        }
    }

    /// <summary>Runs a program. All its processes have ended when this method does.</summary>
    /// <param name="read">Reads the output to its end, or throws an exception.</param>
    /// <exception cref="IOException">The program cannot be started.</exception>
    public async Task<SandboxResult> RunAsync(
        SandboxJob job, Func<Stream, CancellationToken, Task> read, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var group = _free.TryPop(out var free) && free.Directories.All(Directory.Exists) ? free : MakeGroup();
        using var limit = new TimeLimit(job.Limit, stop);
        try
        {
            var kills = group.OomKills();
            await using var process = new PipedProcess(CommandOf(job, group), readsErrors: true);
            var errors = ReadErrorsAsync(process.Errors, limit.Token);
            WriteAsync(process.Input, job.Input, limit.Token).Detach();
            await read(process.Output, limit.Token);
            var code = (await process.Ended.WaitAsync(limit.Token)).Code;
            return new SandboxResult(code, await errors) { IsOutOfMemory = code != 0 && group.OomKills() > kills };
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            return new SandboxResult(KilledCode, "") { IsLate = true };
        }
        finally
        {
            _free.Push(group);
        }
    }

    /// <summary>Removes the cgroups, and ends all processes that an earlier agent may have left in them.</summary>
    public void Clean()
    {
        if (!All.Directories.Any(Directory.Exists))
            return;
        All.SignalAll(Signals.Kill);
        All.Remove();
        foreach (var parent in _layout.All.Select(h => h.Directory("/" + cgroupParent)).Where(Cgroup.WasMadeOnTheWay))
            Cgroup.TryRemove(parent);
    }

    private static CgroupLayout WithLimits(CgroupLayout layout) =>
        layout with { V1 = [.. layout.V1.Where(h => h.Controllers.Any(name => name is "memory" or "pids"))] };

    private ConfinedCommand CommandOf(SandboxJob job, Cgroup group) =>
        new ConfinedCommand(job.Program, [job.Program, .. job.Arguments], User)
        {
            Variables = job.Variables, Isolation = job.Isolation, Cgroup = (_layout, group.Path), GivesWay = true,
        };

    private Cgroup MakeGroup()
    {
        var group = new Cgroup(_layout, $"{All.Path}/{Interlocked.Increment(ref _groups)}");
        group.Create();
        Write(group.FilePath("memory", "memory.max"), MemoryBytes);
        Write(group.FilePath("memory", "memory.swap.max"), 0);
        Write(group.FilePath("memory", "memory.limit_in_bytes"), MemoryBytes);
        Write(group.FilePath("memory", "memory.memsw.limit_in_bytes"), MemoryBytes);
        Write(group.FilePath("pids", "pids.max"), ProcessesMost);
        return group;
    }

    private static void Write(string? file, long value)
    {
        if (file is not null && FileSystem.Exists(file))
            FileSystem.WriteText(file, value.ToString(CultureInfo.InvariantCulture));
    }

    private static async Task WriteAsync(Stream input, ReadOnlyMemory<byte> bytes, CancellationToken stop)
    {
        try
        {
            await using (input)
                await input.WriteAsync(bytes, stop);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The process has ended, and its result says why.
        }
    }

    private static async Task<string> ReadErrorsAsync(Stream errors, CancellationToken stop)
    {
        var (kept, chunk) = (new List<byte>(), new byte[1024]);
        while (await errors.ReadAsync(chunk, stop) is > 0 and var count)
        {
            kept.AddRange(chunk[..count]);
            if (kept.Count > ErrorBytesMost)
                kept.RemoveRange(ErrorBytesMost / 2, kept.Count - ErrorBytesMost);
        }
        return Encoding.UTF8.GetString([.. kept]);
    }
}
