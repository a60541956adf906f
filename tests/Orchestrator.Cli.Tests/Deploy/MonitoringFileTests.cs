using System.Diagnostics;
using System.Text.RegularExpressions;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>Checks that the alerts and the dashboard in deploy/monitoring use metrics that the programs have.</summary>
public sealed partial class MonitoringFileTests
{
    private const string Promtool = "/usr/bin/promtool";

    private static readonly string s_directory = Path.Combine(SourceTree.Root, "deploy/monitoring");

    public static TheoryData<string> Files { get; } =
        [.. Directory.GetFiles(s_directory).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void All_metrics_and_their_labels_exist(string file)
    {
        var text = File.ReadAllText(Path.Combine(s_directory, file)).Replace("\\\"", "\"", StringComparison.Ordinal);
        var page = Manual.Read("docs/reference/metrics.md");
        Assert.All(
            Metric().Matches(text).Select(m => $"`{m.Groups["name"].Value}`"),
            name => Assert.Contains(name, page, StringComparison.Ordinal));
        Assert.All(Status().Matches(text), m => Assert.Contains(m.Groups["value"].Value, Enum.GetNames<NodeStatus>()));
        Assert.All(State().Matches(text), m => Assert.Contains(m.Groups["value"].Value, Enum.GetNames<ReplicaState>()));
    }

    [Theory]
    [InlineData("check", "config", "deploy/monitoring/prometheus.yml")]
    [InlineData("test", "rules", "tests/Orchestrator.Cli.Tests/Deploy/alerts-test.yml")]
    public async Task Prometheus_accepts(params string[] arguments)
    {
        Assert.SkipUnless(File.Exists(Promtool), $"{Promtool} is missing: install prometheus");
        var start = new ProcessStartInfo(Promtool, arguments)
        {
            WorkingDirectory = SourceTree.Root, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode == 0, output + await errors);
    }

    [GeneratedRegex(@"\b(?<name>orchestrator_\w+?)(_bucket|_sum|_count)?\b")]
    private static partial Regex Metric();

    [GeneratedRegex("orchestrator_nodes\\{status=\"(?<value>\\w+)\"")]
    private static partial Regex Status();

    [GeneratedRegex("orchestrator_replicas\\{state=\"(?<value>\\w+)\"")]
    private static partial Regex State();
}
