using System.Text;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>A Git source lists the warnings that its step reports as problems.</summary>
public sealed class HarmlessWarningTests
{
    private const string File = """
        version: "3"
        services:
          web:
            image: nginx
            container_name: site
            volumes: ["data:/data:z"]
            mem_swappiness: 10
        volumes: {data: {}}
        """;

    [Fact]
    public async Task Each_warning_is_printed_but_only_a_lost_meaning_is_reported()
    {
        var reported = new List<string>();
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(File));
        using var error = new MemoryStream();
        var streams = new Streams(input, Stream.Null, error, Terminal: false, () => 80) { Warned = reported.AddRange };
        var shell = new Shell(streams, _ => throw new InvalidOperationException("the command needs no cluster"));

        Assert.Equal(0, await shell.RunAsync(["compose", "config", "-f", "-", "-n", "shop"]));

        Assert.Equal(4, Encoding.UTF8.GetString(error.ToArray()).Split("warning: ").Length - 1);
        Assert.Contains("mem_swappiness", Assert.Single(reported));
    }
}
