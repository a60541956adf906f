using Orchestrator.Compose.Loading;
using Orchestrator.Model.Policies;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class LogDriverKeyTests
{
    [Theory]
    [InlineData("driver: journald", "path /run/systemd/journal/socket")]
    [InlineData("driver: syslog", "path /dev/log")]
    [InlineData("driver: syslog, options: { syslog-address: 'unix:///run/docker.sock' }", "path /run/docker.sock")]
    [InlineData("driver: syslog, options: { syslog-address: 'tcp://logs.lan', max-file: 2 }", "url logs.lan")]
    [InlineData("driver: json-file, options: { tag: a }", "")]
    public void A_receiver_needs_a_permit(string logging, string need)
    {
        var service = Load(logging).Spec!.Services.Single();

        Assert.Equal(need, string.Concat(NodeNeeds.Of("shop", service).Select(each => $"{each.Kind} {each.Value}")));
    }

    [Theory]
    [InlineData("driver: gelf", "docs/recipes/telemetry.md")]
    [InlineData("driver: syslog, options: { syslog-address: 'logs.lan:514' }", "tcp://HOST:514")]
    [InlineData("driver: syslog, options: { syslog-facility: kitchen }", "local0")]
    [InlineData("driver: syslog, options: { tag: '{{.Secret}}' }", "{{.Name}}")]
    [InlineData("driver: journald, options: { syslog-address: 'udp://a' }", "the options are tag, max-size")]
    public void A_misuse_is_refused_with_its_line(string logging, string words)
    {
        var error = Assert.Single(Load(logging).Errors).ToString();

        Assert.StartsWith("compose.yaml:4:", error, StringComparison.Ordinal);
        Assert.Contains(words, error, StringComparison.Ordinal);
    }

    private static ComposeResult Load(string logging) => ComposeFiles.Of(("compose.yaml", $$"""
        services:
          web:
            image: web
            logging: { {{logging}} }
        """)).Load();
}
