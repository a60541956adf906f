using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.History;
using Xunit;

namespace Orchestrator.Tests.Agent.History;

[AfterGate]
public sealed class LogArchiveTests : IDisposable
{
    private static readonly DateTimeOffset s_start = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-logs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_search_agrees_with_a_plain_scan_before_and_after_compression()
    {
        var random = new Random(1);
        string[] lines = [.. Enumerable.Range(0, 30_000).Select(_ => random.GetString("aAbBü 0:F", random.Next(90)))];
        using var archive = Open(1 << 30);
        archive.Keep(Write("web", lines));

        for (var round = 0; round < 60; round++)
        {
            var (text, from, count) = (random.GetString("aBü 0:F", round % 6), random.Next(9000), random.Next(30_000));
            var sinceMs = s_start.ToUnixTimeMilliseconds() + from;
            var found = archive.Search(
                [], new() { Text = text, SinceMs = sinceMs, UntilMs = sinceMs + count, Limit = 500 },
                CancellationToken.None);

            var all = lines.Skip(from).Take(count + 1).Where(l => l.Contains(text, StringComparison.OrdinalIgnoreCase))
                .ToList();
            Assert.Equal(all.TakeLast(500), found.Lines.Select(line => line.Text.ToStringUtf8()));
            Assert.Equal(all.Count > 500, found.HasOlder);
            if (round == 30)
                archive.Tidy(DateTime.UtcNow, CancellationToken.None);
        }
        Assert.All(Files, file => Assert.EndsWith(".zst", file));
    }

    [Fact]
    public void A_loud_service_displaces_only_its_own_logs_and_all_end_with_their_time()
    {
        using var archive = Open(50_000);
        archive.Keep(Write("quiet", ["the cause"]));
        for (var i = 0; i < 20; i++)
            archive.Keep(Write("loud", [new('x', 10_000)]));

        archive.Tidy(DateTime.UtcNow, CancellationToken.None);

        Assert.Equal(5, Files.Length);
        Assert.Single(archive.Search([], new() { Source = "shop/quiet", Limit = 9 }, CancellationToken.None).Lines);
        Assert.Empty(archive.Search(
            [], new() { Source = "quiet", Stacks = { "bank" }, Limit = 9 }, CancellationToken.None).Lines);
        archive.Tidy(DateTime.UtcNow.AddDays(8), CancellationToken.None);
        Assert.Empty(Files);
    }

    [Theory, InlineData(-1, 9001), InlineData(2, 2)]
    public void The_kept_lines_of_a_slot_span_its_starts_also_after_compression(int tail, int count)
    {
        using var archive = Open(1 << 30);
        string[] lines = [.. Enumerable.Range(0, 9001).Select(number => $"line {number}")];
        archive.Keep(Write("web", lines[..^1]));
        archive.Keep(Write("db", ["other"]));
        archive.Tidy(DateTime.UtcNow, CancellationToken.None);
        var (last, known) = (Write("web", lines[^1..]), Write("web", ["known"]));
        Directory.SetLastWriteTimeUtc(last.Directory, DateTime.UtcNow.AddSeconds(1));
        var request = new Orchestrator.Model.KeptLogsRequest
        {
            Stack = "shop", Service = "web", Tail = tail, KnownReplicas = { known.ReplicaId },
        };

        var slot = Assert.Single(archive.Read([last, known], request));

        Assert.Equal(lines.TakeLast(count), slot.Select(line => line.Text.ToStringUtf8()));
    }

    [Fact]
    public void Damaged_files_hide_no_other_lines()
    {
        using var archive = Open(1 << 30);
        archive.Keep(Write("packed", [new('x', 20_000)]));
        archive.Tidy(DateTime.UtcNow, CancellationToken.None);
        archive.Keep(Write("plain", ["x"]));
        var (damaged, random, good) = (Files, new Random(2), Write("good", ["the cause"]));

        for (var round = 0; round < 20; round++)
        {
            foreach (var file in damaged)
                File.WriteAllBytes(
                    file, random.GetItems("\0 e2:T-\n"u8[..(7 + round % 2)], 1 + random.Next(4 << round)));
            var found = archive.Search([good], new() { Text = "e", Limit = 9 }, CancellationToken.None);

            Assert.Equal("shop/good.1", Assert.Single(found.Lines).ReplicaName);
            Assert.Contains("shop/packed.1 cannot be read", Assert.Single(found.Missed));
        }
    }

    private string[] Files => Directory.GetFiles(_directory, "*", SearchOption.AllDirectories);

    private LogArchive Open(long bytes) =>
        new(Path.Combine(_directory, "archive"), TimeSpan.FromDays(7), bytes, NullLogger.Instance);

    private ReplicaLog Write(string service, string[] lines)
    {
        var own = Directory.CreateDirectory(Path.Combine(_directory, $"{Guid.NewGuid():N}"));
        var records = lines.Select((text, i) =>
            $"{s_start.AddMilliseconds(i):yyyy-MM-ddTHH:mm:ss.fff}000000Z stdout F {text}");
        File.WriteAllLines(Path.Combine(own.FullName, "log"), records);
        return new("shop", service, "1", own.Name, own.FullName);
    }
}
