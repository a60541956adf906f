using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Local.Health;

/// <summary>Checks the health of a container by a command that runs in it. Exit code 0 means healthy.</summary>
internal sealed class CommandProbe(
    ContainerEngine engine, Container container, IReadOnlyList<string> command, ILogger logger) : IHealthProbe
{
    private const int OutputBytesMax = 4096;

    public string Subject => "the check";

    public int? ExitCode { get; private set; }

    public async Task<(bool Passed, string Output)> AskAsync(CancellationToken cancellationToken)
    {
        ExitCode = null;
        try
        {
            await using var session = engine.Exec(container, new ExecOptions(command));
            session.Input.Close();
            var output = ReadAsync(session.Output, cancellationToken);
            var error = ReadAsync(session.Error, cancellationToken);
            var code = await WaitAsync(session, cancellationToken);
            var text = (await output + await error).Trim();
            ExitCode = code;
            return (code == 0, text.Length > 0 || code == 0 ? text : $"the check ended with {code}");
        }
        catch (ContainerException e)
        {
            logger.LogDebug("replica {Id}: health check: {Message}", container.Id, e.Message);
            return (false, e.Message);
        }
    }

    public void Dispose()
    {
    }

    private static async Task<int> WaitAsync(ExecSession session, CancellationToken cancellationToken)
    {
        try
        {
            return await session.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            await session.KillWithoutZombiesAsync();
            throw;
        }
    }

    // Read all output, so that the check does not block on a full pipe, but keep only the first part.
    private static async Task<string> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var kept = new MemoryStream();
        var buffer = new byte[1024];
        int read;
        while ((read = await stream.ReadAsync(buffer, cancellationToken)) > 0)
            kept.Write(buffer, 0, Math.Min(read, OutputBytesMax - (int)kept.Length));
        return Encoding.UTF8.GetString(kept.GetBuffer(), 0, (int)kept.Length);
    }
}
