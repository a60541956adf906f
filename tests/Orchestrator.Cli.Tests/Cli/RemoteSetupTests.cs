using Orchestrator.Cli.Setup;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class RemoteSetupTests
{
    private const string Good = "Welcome! user=7\nuser=7\nsystem=Linux x86_64\nuser=0\nroot=yes\nsystemd=yes\n";

    [Theory]
    [InlineData("x86_64", "armv7l", "the system is Linux armv7l")]
    [InlineData("systemd=yes", "", "no systemd")]
    [InlineData("root=yes", "", "has no sudo")]
    [InlineData("root=yes", "root=yes\norcd=0.6.0+26a03c41", "the release 0.6.0")]
    public void A_machine_that_cannot_be_set_up_gets_its_reason(string part, string other, string reason)
    {
        var facts = RemoteSetup.ReadFacts(Good.Replace(part, other, StringComparison.Ordinal));
        Assert.Contains(reason, RemoteSetup.FindObstacle(facts), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Linux x86_64", "apt=yes\ndnf=yes", "amd64 Debian Archive")]
    [InlineData("Linux aarch64", "dnf=yes", "arm64 Rpm Archive")]
    [InlineData("Linux aarch64", "", "arm64 Archive")]
    public void The_processor_and_the_package_manager_choose_the_files(string system, string manager, string choice)
    {
        var facts = RemoteSetup.ReadFacts($"{Good}system={system}\n{manager}\n");
        Assert.Null(RemoteSetup.FindObstacle(facts));
        Assert.Equal(choice, $"{RemoteSetup.FindArchitecture(facts)} {string.Join(' ', RemoteSetup.KindsOf(facts))}");
    }

    [Fact]
    public void A_user_whose_sudo_needs_a_password_is_no_obstacle() => Assert.Null(RemoteSetup.FindObstacle(
        RemoteSetup.ReadFacts(Good.Replace("root=yes", "sudo=yes", StringComparison.Ordinal))));

    [Fact]
    public void A_failed_command_shows_the_last_words_of_the_machine() => Assert.EndsWith(
        "exit code 142, and says: Please login as the user \"debian\".",
        new SshMachine("root@host", _ => { }).Failure(142, null, "Please login as the user \"debian\".\n\n").Message,
        StringComparison.Ordinal);

    [Fact]
    public void The_output_of_login_scripts_is_ignored()
    {
        var facts = RemoteSetup.ReadFacts(Good + "orcd=0.10.0\n");
        Assert.Equal(("0", null), (facts["user"], RemoteSetup.FindObstacle(facts)));
    }
}
