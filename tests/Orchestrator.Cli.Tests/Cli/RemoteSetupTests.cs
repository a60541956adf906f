using Orchestrator.Cli.Setup;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class RemoteSetupTests
{
    private const string Good = "Welcome! user=7\nuser=7\nsystem=Linux x86_64\nuser=0\nroot=yes\nsystemd=yes\n";

    [Theory]
    [InlineData("x86_64", "aarch64", "the system is Linux aarch64")]
    [InlineData("systemd=yes", "", "no systemd")]
    [InlineData("root=yes", "", "sudo without a password")]
    [InlineData("root=yes", "root=yes\norcd=0.2.0+cd175a1b", "the release 0.2.0")]
    public void A_machine_that_cannot_be_set_up_gets_its_reason(string part, string other, string reason)
    {
        var facts = RemoteSetup.ReadFacts(Good.Replace(part, other, StringComparison.Ordinal));
        Assert.Contains(reason, RemoteSetup.FindObstacle(facts), StringComparison.Ordinal);
    }

    [Fact]
    public void The_output_of_login_scripts_is_ignored()
    {
        var facts = RemoteSetup.ReadFacts(Good + "orcd=0.10.0\n");
        Assert.Equal(("0", null), (facts["user"], RemoteSetup.FindObstacle(facts)));
    }
}
