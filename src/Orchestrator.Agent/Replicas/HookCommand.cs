using System.Text;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Runs one hook in a container. As with Docker, programs that it leaves in the background go on.</summary>
internal static class HookCommand
{
    private const int OutputMost = 300;

    // A program in the background may keep the output open.
    private static readonly TimeSpan s_lastOutput = TimeSpan.FromMilliseconds(200);

    /// <returns>The reason of a failure, or null.</returns>
    public static async Task<string?> RunAsync(
        ContainerEngine engine, Container container, Hook hook, TimeProvider time, CancellationToken cancellation)
    {
        var options = new ExecOptions(hook.Command)
        {
            User = hook.User, WorkingDirectory = hook.WorkingDir, Environment = hook.Environment,
            IsPrivileged = hook.Privileged, IsDetached = true, KeepsChildren = true,
        };
        try
        {
            await using var session = engine.Exec(container, options);
            return await AwaitEndAsync(session, time, cancellation);
        }
        catch (ContainerException e)
        {
            return $"could not start: {e.Message}";
        }
    }

    private static async Task<string?> AwaitEndAsync(
        ExecSession session, TimeProvider time, CancellationToken cancellation)
    {
        session.Input.Close();
        var last = new StringBuilder();
        var reading = Task.WhenAll(ReadAsync(session.Output, last), ReadAsync(session.Error, last));
        try
        {
            var code = await session.WaitAsync(cancellation);
            if (code == 0)
                return null;
            await Task.WhenAny(reading, Task.Delay(s_lastOutput, time, cancellation));
            lock (last)
                return $"ended with {code}: {last.ToString().ReplaceLineEndings(" ").Trim()}".TrimEnd(' ', ':');
        }
        catch (OperationCanceledException)
        {
            await session.KillRemainingAsync();
            throw;
        }
    }

    private static async Task ReadAsync(Stream stream, StringBuilder last)
    {
        var buffer = new byte[4096];
        try
        {
            while (await stream.ReadAsync(buffer) is > 0 and var count)
                lock (last)
                    last.Append(Encoding.UTF8.GetString(buffer, 0, count))
                        .Remove(0, Math.Max(0, last.Length - OutputMost));
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The session has ended.
        }
    }
}
