using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Logs;
using Xunit;

namespace Orchestrator.Tests.Engine.Logs;

public sealed class LogForwardingTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-drivers-").FullName;
    private readonly Socket _receiver = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));

    public LogForwardingTests() => _receiver.Bind(new IPEndPoint(IPAddress.Loopback, 0));

    private string LogPath => Path.Combine(_directory, "log");

    public void Dispose()
    {
        _receiver.Dispose();
        _limit.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Each_line_for_an_absent_receiver_is_either_counted_or_sent_later()
    {
        using var forwarding = new LogForwarding(queueBytes: 10_000);
        var lost = 0L;
        forwarding.Lost += (_, lines) => lost += lines;

        await WriteAsync(forwarding, 0, 1000);
        File.Delete(LogPath);

        Assert.InRange(lost, 800, 950);
        Assert.Contains($"{lost} lines", Assert.Single(forwarding.Troubles), StringComparison.Ordinal);
        Assert.Equal(Texts(0, 1000 - (int)lost), await ReceiveAsync(1000 - (int)lost));
    }

    [Fact]
    public async Task A_restarted_agent_goes_on_within_lines_of_the_same_time()
    {
        using (var first = new LogForwarding())
        {
            await WriteAsync(first, 0, 3);
            Assert.Equal(Texts(0, 3), await ReceiveAsync(3));
        }
        using var second = new LogForwarding();

        await WriteAsync(second, 3, 2);

        Assert.Equal(Texts(3, 2), await ReceiveAsync(2));
    }

    [Fact]
    public async Task No_line_goes_into_a_connection_that_the_receiver_has_closed()
    {
        using var forwarding = new LogForwarding();
        await WriteAsync(forwarding, 0, 1);
        await ReceiveAsync(1);

        await WriteAsync(forwarding, 1, 1);

        Assert.Equal(Texts(1, 1), await ReceiveAsync(1));
    }

    private static IEnumerable<string> Texts(int first, int count) =>
        Enumerable.Range(first, count).Select(number => $"{{line}}-{number}");

    private async Task WriteAsync(LogForwarding forwarding, int first, int count)
    {
        await File.AppendAllLinesAsync(
            LogPath, Texts(first, count).Select(text => $"2027-01-10T00:00:00Z stdout F {text}"), _limit.Token);
        var receiver = new LogReceiver(new Uri($"tcp://{_receiver.LocalEndPoint}"));
        var driver = new LogDriver(receiver, "web", "web", Facility: 3, IsRfc3164: false);
        forwarding.Follow("id", driver, LogPath, Task.CompletedTask);
        await forwarding.AwaitReadAsync("id");
    }

    private async Task<List<string>> ReceiveAsync(int count)
    {
        _receiver.Listen();
        using var reader = new StreamReader(new NetworkStream(await _receiver.AcceptAsync(_limit.Token), true));
        var texts = new List<string>();
        while (texts.Count < count)
            texts.Add((await reader.ReadLineAsync(_limit.Token))!.Split(' ')[^1]);
        return texts;
    }
}
