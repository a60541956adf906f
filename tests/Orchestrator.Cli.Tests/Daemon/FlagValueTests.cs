using System.CommandLine;
using Orchestrator.Daemon;
using Xunit;

namespace Orchestrator.Tests.Daemon;

/// <summary>Tests the options of <c>orcd</c> that take a number or a time.</summary>
public sealed class FlagValueTests
{
    private static readonly Dictionary<string, (string[] Good, string[] Bad, string Expected)> s_flags = new()
    {
        ["server --api-port"] = (["1", "65535"], ["x", "0", "65536", "-1", "4600.5"], "a number from 1 to 65535"),
        ["server --raft-port"] = (["4601"], ["x", "99999"], "a number from 1 to 65535"),
        ["server --heartbeat-period"] = (["500ms", "1.5s", "0.01m"], ["x", "1", "0s", "-1s", "25h", "1e300m",
            "99999m"], "a time up to a day"),
        ["server --node-down-after"] = (["1001ms", "10m", "1h", "1m30s"], ["x", "3", "0.1ms"], "a time up to a day"),
        ["server --election-timeout"] = (["500ms", "4s"], ["x", "499ms", "5s"], "a time from 0.5s to 4s"),
        ["dev --api-port"] = (["4600"], ["x"], "a number from 1 to 65535"),
        ["dev --raft-port"] = (["4601"], ["x"], "a number from 1 to 65535"),
        ["agent --data-port"] = (["4790"], ["x", "0", "70000", "4788"], "a number from 1 to 65535, and not 4788"),
        ["agent --data-path-port"] = (["4790"], ["x"], "a number from 1 to 65535, and not 4788"),
        ["agent --image-port"] = (["0", "4602"], ["x", "70000", "-1"], "a number from 0 to 65535"),
        ["agent --cpus"] = (["1", "0.5", "100000"], ["x", "0", "-1", "1,5", "100001", "1e9"],
            "a number above 0 and at most 100000"),
        ["agent --reserve-cpus"] = (["0", "0.5"], ["x", "-1", "100001"], "a number from 0 to 100000"),
        ["agent --memory"] = (["1", "512M", "16g", "1.5G", "2GiB"], ["x", "0", "-1", "1,5G", "M", "99999999T"],
            "1 or more bytes, or a number with K, M, G or T"),
        ["agent --reserve-memory"] = (["0", "1G"], ["x", "-1"], "0 or more bytes, or a number with K, M, G or T"),
        ["agent --log-history-size"] = (["0", "1G"], ["x", "-1"], "0 or more bytes"),
        ["agent --pool-size"] = (["256M", "1T"], ["x", "0", "255M"], "268435456 or more bytes"),
        ["agent --log-history-days"] = (["1", "30"], ["x", "0", "7d"], "a number from 1 to 65535"),
        ["agent --resource"] = (["gpu=2"], ["gpu", "gpu=x", "gpu=-1"], "NAME=N"),
        ["registry --cache-size"] = (["100M", "2T"], ["x", "99M"],
            "104857600 or more bytes, or a number with K, M, G or T"),
        ["agent --http"] = (["max-connections=10"], ["max-connections=x", "idle-timeout=x"], ""),
    };

    public static TheoryData<string, string, string> Bad =>
        [.. s_flags.SelectMany(f => f.Value.Bad.Select(v => (f.Key, v, f.Value.Expected)))];

    public static TheoryData<string, string> Good => [.. s_flags.SelectMany(f => f.Value.Good.Select(v => (f.Key, v)))];

    [Theory, MemberData(nameof(Bad))]
    public void A_wrong_value_is_refused_by_name_with_what_is_accepted(string flag, string value, string expected)
    {
        var error = Assert.Single(Errors($"{flag}={value}"));
        Assert.StartsWith($"{flag.Split(' ')[1]} {value}: expected {expected}", error, StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Good))]
    public void A_good_value_is_accepted(string flag, string value) => Assert.Empty(Errors($"{flag}={value}"));

    [Fact]
    public void Every_flag_with_a_number_or_a_time_is_tested()
    {
        string[] numbers = ["PORT", "DURATION", "N", "NAME=N", "BYTES|512M|16G"];
        var all =
            from command in DaemonCommands.Create().Subcommands
            from option in command.Options
            where numbers.Contains(option.HelpName)
            select $"{command.Name} {option.Name}";
        Assert.Empty(all.Except(s_flags.Keys));
    }

    [Fact]
    public void A_server_refuses_to_expect_more_heartbeats_than_agents_send()
    {
        Assert.Null(ServerCommand.Refusal(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3)));
        Assert.Equal(
            "--node-down-after 3s: expected more than --heartbeat-period, which is 5s",
            ServerCommand.Refusal(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3)));
    }

    private static IEnumerable<string> Errors(string line)
    {
        string[] needed = !line.StartsWith("registry", StringComparison.Ordinal) ? []
            : line.Contains("--cache-of", StringComparison.Ordinal) ? ["--data-dir=x"]
            : ["--data-dir=x", "--cache-of=https://registry.test"];
        return DaemonCommands.Create().Parse([.. line.Split(' '), .. needed]).Errors.Select(e => e.Message);
    }

    [Theory]
    [InlineData("agent --registry-mirror=mirror.lan", "--registry-mirror mirror.lan: expected REGISTRY=http[s]://")]
    [InlineData("registry --cache-of=registry.lan", "--cache-of registry.lan: expected http[s]://")]
    [InlineData("agent --registry-mirror=https://ann:s@e@lan", "--registry-mirror https://***@lan: expected REGISTRY=")]
    [InlineData("registry --cache-of=https://ann:secret@lan", "--cache-of https://***@lan: expected http[s]://")]
    public void A_wrong_address_is_refused(string line, string expected) =>
        Assert.Contains(Errors(line), e => e.StartsWith(expected, StringComparison.Ordinal));
}
