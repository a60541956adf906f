using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.History;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.History;

/// <summary>Tests the search for requests, and the copies that a drain makes of them and of other logs.</summary>
public sealed class RequestCopyTests : IDisposable
{
    private const long StartMs = 1_800_000_000_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-requests-").FullName;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_search_agrees_with_a_plain_scan()
    {
        var random = new Random(1);
        var all = Enumerable.Range(0, 30_000).Select(i => (
            Second: i / 7, Status: random.GetItems([200, 404, 502], 1)[0], Service: random.Next(2) == 0 ? "a" : "b",
            Target: $"/{i}")).ToList();
        var lines = all.ConvertAll(each => Line(each.Second, each.Status, $"{each.Service}/web", each.Target));
        var log = Write("n1", ("access.log.1", lines[..20_000]), ("access.log", lines[20_000..]));
        using var archive = Open("n1");

        for (var round = 0; round < 10; round++)
        {
            var (from, to) = (random.Next(2000), 2000 + random.Next(2500));
            var request = new SearchLogsRequest
            {
                Stacks = { "a" }, Statuses = { "4xx" }, Text = $"{round} FROM", Limit = 10_000,
                SinceMs = StartMs + from * 1000, UntilMs = StartMs + to * 1000,
            };

            Assert.Equal(
                all.Where(each => each is { Service: "a", Status: 404 } && each.Second >= from && each.Second <= to
                    && each.Target[^1] == '0' + round).Select(each => each.Target),
                archive.SearchRequests(log, request, Stop).Lines.Select(line => line.Request.Target));
        }
    }

    [Fact]
    public void Failures_outlive_the_access_log_and_count_once()
    {
        string[] failed = [Line(1, 503), Line(9, 500), Line(9, 500)];
        var log = Write("n1", ("failures.log", failed), ("access.log", [Line(8, 200), .. failed[1..]]));
        using var archive = Open("n1");

        Assert.Equal([503, 500, 500], Statuses(archive, log, "5xx"));
    }

    [Fact]
    public void The_writer_of_the_log_reaches_neither_other_files_nor_terminals()
    {
        var log = Write("n1", ("secret", [Line(1, 500)]), ("access.log", [Line(2, 200, target: "/\u001b[2J"), "x"]));
        File.CreateSymbolicLink(Path.Combine(log.Directory, "access.log.1"), Path.Combine(log.Directory, "secret"));
        using var archive = Open("n1");

        Assert.Empty(Statuses(archive, log));
    }

    [Theory, InlineData(100_000, 0, 1), InlineData(5000, 1, 0)]
    public async Task An_heir_keeps_the_logs_for_which_it_has_room(long room, int refused, int found)
    {
        using LogArchive leaving = Open("n1"), heir = Open("n2", room);
        var output = Write("replica", ("log", [$"2027-01-10T00:00:00Z stdout F {new string('x', 9000)}"]));
        var (requests, own) = (Write("n1", ("access.log", [Line(1, 502)])), Write("n2"));
        using LogCopies sender = new LogCopies(leaving), taker = new LogCopies(heir);
        var pieces = sender.Send(
            [new ReplicaLog("shop", "web", "1", "r1", output.Directory)], requests, new() { NodeId = "id" });

        await taker.KeepAsync(pieces.ToAsyncEnumerable(), Stop);
        var again = await taker.KeepAsync(pieces.ToAsyncEnumerable(), Stop);

        Assert.Equal(refused, again.RefusedLogs);
        Assert.Equal(found, heir.Search([], new SearchLogsRequest { Limit = 9 }, Stop).Lines.Count);
        Assert.Equal([502], Statuses(heir, own));
    }

    [Theory, InlineData("../a,b,c,d", "log"), InlineData("a,b,c,d", "../log"), InlineData("a,b,c,d", "agent.key")]
    public async Task An_heir_writes_only_logs(string log, string file)
    {
        using var heir = Open("n2");
        using var taker = new LogCopies(heir);
        LogPiece[] pieces = [new LogPiece { Log = log, File = file, Content = ByteString.CopyFromUtf8("x") }];

        await Assert.ThrowsAsync<InvalidDataException>(() => taker.KeepAsync(pieces.ToAsyncEnumerable(), Stop));
    }

    private static IEnumerable<int> Statuses(LogArchive archive, RequestLog log, params string[] statuses) =>
        archive.SearchRequests(log, new SearchLogsRequest { Statuses = { statuses }, Limit = 9 }, Stop).Lines
            .Select(line => line.Request.Status);

    private static string Line(int second, int status, string service = "shop/web", string target = "/") =>
        $"10.0.0.1 - - [{DateTimeOffset.FromUnixTimeMilliseconds(StartMs).AddSeconds(second):dd/MMM/yyyy:HH:mm:ss} "
        + $"+0000] \"GET {target} HTTP/1.1\" {status} 5 \"\" \"a \\\" b\" shop.test {service} 10.1.0.2:80 0.012";

    private LogArchive Open(string node, long bytes = 1 << 30) =>
        new LogArchive(Path.Combine(_directory, $"{node}-archive"), TimeSpan.FromDays(7), bytes, NullLogger.Instance);

    private RequestLog Write(string node, params (string Name, IEnumerable<string> Lines)[] files)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_directory, node)).FullName;
        foreach (var (name, lines) in files)
            File.WriteAllLines(Path.Combine(directory, name), lines);
        return new RequestLog(node, directory);
    }
}
