using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Orchestrator.Engine;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Daemon;

/// <summary>The code that all long-running commands of <c>orcd</c> share: logging, signals, messages to systemd, and
/// exit codes.</summary>
internal static class DaemonProcess
{
    /// <summary>
    /// Runs a command, and cancels it at SIGTERM or SIGINT. If <paramref name="isRefusal"/> returns true for an
    /// exception, the user sees only its message, and no stack trace.
    /// </summary>
    public static async Task<int> RunAsync(LogLevel level, Func<ILoggerFactory, CancellationToken, Task> run, Func<Exception, bool> isRefusal)
    {
        using var loggers = Loggers(level);
        BackgroundWork.Report = error =>
            loggers.CreateLogger("orcd").LogWarning(error, "work in the background has failed");
        using var memory = IdleMemory.Watch();
        using var stop = new CancellationTokenSource();
        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        try
        {
            await run(loggers, stop.Token);
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }
        catch (Exception e) when (isRefusal(e))
        {
            await Console.Error.WriteLineAsync($"orcd: {e.Message}");
            return ExitCode.Failed;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException
            or ContainerException)
        {
            loggers.CreateLogger("orcd").LogDebug(e, "the command has failed");
            await Console.Error.WriteLineAsync($"orcd: {e.Message}");
            return ExitCode.Failed;
        }
    }

    private static ILoggerFactory Loggers(LogLevel level) => LoggerFactory.Create(logging => logging
        .SetMinimumLevel(level)
        .AddFilter("Microsoft", LogLevel.Warning)
        // Do not log startup errors here, because RunAsync prints them as one sentence.
        .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None)
        .AddFilter("Grpc", LogLevel.Warning)
        .AddFilter("Yarp", LogLevel.Error)
        .AddFilter("DotNext", LogLevel.Error)
        .AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.UseUtcTimestamp = true;
            console.TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z' ";
            console.ColorBehavior = LoggerColorBehavior.Disabled;
        }));
}
