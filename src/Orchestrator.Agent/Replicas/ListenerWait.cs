using System.Globalization;
using System.Net;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Replicas;

/// <summary>Waits until a new replica listens on the ports of its routes. It asks the kernel, so that the program gets
/// no connection that no client has made.</summary>
/// <param name="netnsPath">The network namespace of the replica.</param>
/// <param name="report">Gets the reason if the wait takes long.</param>
/// <param name="time">The clock.</param>
internal sealed class ListenerWait(string netnsPath, Action<string> report, TimeProvider time)
{
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(2);

    /// <summary>Returns when all ports are open, at the limit, or when <paramref name="isOver"/> says so.</summary>
    public async Task RunAsync(IReadOnlyList<int> ports, TimeSpan limit, Func<bool> isOver, CancellationToken stop)
    {
        try
        {
            using var sockets = Namespaces.InNetwork(netnsPath, () => new ListenerSocket());
            await PollAsync(() => FindClosed(sockets, ports), limit, isOver, stop);
        }
        catch (LinuxException)
        {
            // The kernel cannot list sockets. Requests still repeat their connections until the program listens.
        }
    }

    private static int FindClosed(ListenerSocket sockets, IEnumerable<int> ports) => ports
        .Except(sockets.ListTcp().Where(l => !IPAddress.IsLoopback(l.Address)).Select(l => l.Port)).FirstOrDefault();

    private async Task PollAsync(Func<int> findClosed, TimeSpan limit, Func<bool> isOver, CancellationToken stop)
    {
        var (began, reported) = (time.GetTimestamp(), 0);
        while (!isOver() && time.GetElapsedTime(began) < limit && findClosed() is > 0 and var port)
        {
            var waited = time.GetElapsedTime(began);
            if (waited > s_silence && port != reported)
                report(string.Create(
                    CultureInfo.InvariantCulture, $"waits until its program listens on port {reported = port}"));
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 20, 5, 50)), time, stop);
        }
    }
}
