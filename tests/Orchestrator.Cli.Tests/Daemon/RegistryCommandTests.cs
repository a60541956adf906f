using Orchestrator.Daemon;
using Xunit;

namespace Orchestrator.Tests.Daemon;

public sealed class RegistryCommandTests
{
    [Theory]
    [InlineData("127.0.0.1:5000", "127.0.0.1:5000")]
    [InlineData("localhost:0", "127.0.0.1:0")]
    [InlineData("[::1]:5000", "[::1]:5000")]
    [InlineData("127.0.0.1", null)]
    [InlineData("::1", null)]
    [InlineData("::5000", null)]
    [InlineData("example.org:5000", null)]
    [InlineData("127.0.0.1:99999", null)]
    [InlineData("", null)]
    public void An_address_needs_its_port(string text, string? expected) =>
        Assert.Equal(expected, RegistryCommand.ParseAddress(text)?.ToString());

    [Theory]
    [InlineData("registry --listen 127.0.0.1:5000", "'--data-dir' is required")]
    [InlineData("registry --data-dir x --tls-cert a.pem",
        "--tls-cert and --tls-key can be used only together; add the missing one")]
    [InlineData("registry --data-dir x --listen 5000", "--listen 5000: expected an IP address and a port")]
    public void Wrong_options_are_refused(string arguments, string expected) =>
        Assert.Contains(DaemonCommands.Create().Parse(arguments.Split(' ')).Errors, e => e.Message.Contains(
            expected, StringComparison.Ordinal));
}
