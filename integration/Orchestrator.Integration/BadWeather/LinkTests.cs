using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Integration.BadWeather;

/// <summary>A link that did nothing would let the tests of bad weather pass.</summary>
[Slow(Part.Weather)]
public sealed class LinkTests
{
    [Fact]
    public async Task A_link_delays_limits_and_loses_packets()
    {
        Lab.NeedsRoot();
        await using var lab = new Lab();
        (await lab.ScriptAsync("net", "1", "0")).Succeeded();

        Assert.InRange(await ShortestPingMsAsync(lab, "rtt=200"), 195, double.MaxValue);
        Assert.InRange(await ShortestPingMsAsync(lab, "rtt=0", "up=40"), 195, double.MaxValue);
        Assert.Null(await TryPingAsync(lab, "up=0", "loss=100"));
        Assert.Null(await TryPingAsync(lab, "loss=0", "drop=60000"));
        Assert.NotNull(await TryPingAsync(lab, "drop=0"));
    }

    private static async Task<double> ShortestPingMsAsync(Lab lab, params string[] settings) =>
        Assert.NotNull(await TryPingAsync(lab, settings));

    private static async Task<double?> TryPingAsync(Lab lab, params string[] settings)
    {
        (await lab.ScriptAsync("link", ["server1", .. settings])).Succeeded();
        var ping = await lab.ScriptAsync("run", "client", "ping", "-c2", "-W3", "-s1000", Lab.Address("server1"));
        var shortest = Regex.Match(ping.Output, @"mdev = ([\d.]+)/");
        return shortest.Success ? double.Parse(shortest.Groups[1].Value, CultureInfo.InvariantCulture) : null;
    }
}
