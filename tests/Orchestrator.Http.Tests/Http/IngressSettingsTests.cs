using System.Net;
using Orchestrator.Http.Serving;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Parses the settings of HTTP routes.</summary>
public sealed class IngressSettingsTests
{
    [Fact]
    public void Settings_are_read_with_their_units()
    {
        var settings = IngressSettings.Parse(["max-url=2K", "max-headers=1M", "idle-timeout=5m", "trusted-proxies=10.0.0.0/8, 192.0.2.1", "proxy-protocol=on", "memory=512M"]);

        Assert.Equal((2048, 1 << 20, TimeSpan.FromMinutes(5), true, 512L << 20),
            (settings.Http.TargetMax, settings.Http.HeadMax, settings.Http.IdleTimeout, settings.Http.ProxyProtocol, settings.MemoryBytes));
        Assert.True(settings.Http.IsTrusted(IPAddress.Parse("10.1.2.3")) && settings.Http.IsTrusted(IPAddress.Parse("192.0.2.1")));
        Assert.False(settings.Http.IsTrusted(IPAddress.Parse("192.0.2.2")));
    }

    [Theory]
    [InlineData("max-url", "max-url: expected NAME=VALUE, where NAME is one of max-connections, max-url,")]
    [InlineData("size=1", "size=1: expected NAME=VALUE, where NAME is one of")]
    [InlineData("max-url=2G", "max-url=2G: expected 1K to 1M")]
    [InlineData("max-connections=-1", "max-connections=-1: expected a number from 10 to 1000000")]
    [InlineData("header-timeout=30", "header-timeout=30: expected 1s to 1h")]
    [InlineData("trusted-proxies=10.0.0.0/33", "trusted-proxies=10.0.0.0/33: expected addresses or networks")]
    [InlineData("memory=99999999999G", "memory=99999999999G: expected 64M or more")]
    [InlineData("proxy-protocol=on", "proxy-protocol=on also needs trusted-proxies")]
    public void A_wrong_setting_is_named_with_what_is_expected(string setting, string message) =>
        Assert.StartsWith(message, Assert.Throws<FormatException>(() => IngressSettings.Parse([setting])).Message, StringComparison.Ordinal);
}
