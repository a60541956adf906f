using System.Collections.Concurrent;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Logs;

/// <summary>Implements the log drivers. It reads the files that containers write anyway, so no receiver can block a
/// container.</summary>
public sealed class LogForwarding(long queueBytes = 32 << 20) : IDisposable
{
    private static readonly TimeSpan FarewellTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new CancellationTokenSource();
    private readonly ConcurrentDictionary<LogReceiver, Lazy<LogQueue>> _queues = [];
    private readonly ConcurrentDictionary<string, (ForwardedLog Log, Task Reading)> _logs = [];

    /// <summary>Tells the name of a receiver, and a number of lines that it will not get.</summary>
    public event Action<string, long>? Lost;

    public IEnumerable<string> Troubles => _queues.Values.Select(queue => queue.Value.Trouble).OfType<string>();

    /// <summary>Begins to send the lines of a container's run. It goes on where the last run has ended.</summary>
    public void Follow(string id, LogDriver driver, string path, Task ended)
    {
        var (log, earlier) = _logs.TryGetValue(id, out var known) ? known
            : (new ForwardedLog(id, driver, path), Task.CompletedTask);
        _logs[id] = (log, Task.Run(() => ReadAsync(log, earlier, ended)));
    }

    /// <summary>Waits until the log of an ended container is read, so that its files may go.</summary>
    public Task AwaitReadAsync(string id) => _logs.TryGetValue(id, out var known) ? known.Reading : Task.CompletedTask;

    public async Task ForgetAsync(string id)
    {
        await AwaitReadAsync(id);
        _logs.TryRemove(id, out _);
    }

    public void Dispose()
    {
        _stop.Cancel();
        var queues = _queues.Values.Select(queue => queue.Value).ToList();
        Task.WaitAll([.. queues.Select(queue => queue.EndAsync())], FarewellTimeout);
        queues.ForEach(queue => queue.Dispose());
    }

    private async Task ReadAsync(ForwardedLog log, Task earlier, Task ended)
    {
        var receiver = log.Driver.Receiver;
        var queue = _queues.GetOrAdd(receiver, _ => new Lazy<LogQueue>(() => Open(receiver))).Value;
        await earlier;
        try
        {
            await log.ReadAsync(ended, queue.Add, _stop.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            if (!_stop.IsCancellationRequested)
                queue.CountLost(1);
        }
    }

    private LogQueue Open(LogReceiver receiver)
    {
        var queue = new LogQueue(receiver, queueBytes, lines => Lost?.Invoke($"{receiver}", lines));
        queue.Sending.Detach();
        return queue;
    }
}
