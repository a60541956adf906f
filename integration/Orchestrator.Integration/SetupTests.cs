using Xunit;

namespace Orchestrator.Integration;

/// <summary>Sets up machines with systemd and sshd from a laptop, and repairs them.</summary>
[Slow(Part.Release)]
public sealed class SetupTests
{
    [Fact]
    public Task Three_commands_make_a_cluster_of_new_machines_and_a_fourth_deploys_a_project() =>
        RunAsync("machines.sh", "all machines are set up");

    [Fact]
    public Task A_laptop_that_reaches_only_ssh_makes_and_uses_a_cluster() =>
        RunAsync("ssh-only.sh", "the laptop needs only ssh");

    [Fact]
    public Task Public_machines_and_workers_at_home_reach_each_other_through_WireGuard() =>
        RunAsync("providers.sh", "all workers reach each other");

    [Theory]
    [InlineData("ufw firewalld")]
    [InlineData("firewalld ufw --server")]
    public Task The_printed_firewall_rules_are_enough_and_missing_ones_raise_an_alert(string arguments) =>
        RunAsync("firewalls.sh", "enough for both firewalls", arguments.Split(' '));

    [Fact]
    public Task Each_recipe_for_a_failure_keeps_the_files_of_a_volume() =>
        RunAsync("recover.sh", "all recipes keep the files");

    [Fact]
    public Task The_commands_of_the_tutorial_work_as_shown() => RunAsync("tutorial.sh", "the tutorial works as shown");

    [Fact]
    public Task Four_commands_bring_everything_back_after_the_loss_of_all_machines() =>
        RunAsync("total-loss.sh", "everything has come back");

    [Fact]
    public Task A_minimal_machine_installs_a_release_by_its_script_and_by_apt() =>
        RunAsync("from-release.sh", "the release reaches a stack");

    [Fact]
    public Task A_machine_with_dnf_installs_and_upgrades_a_release() =>
        RunAsync("from-rpm.sh", "the RPM packages work");

    private static async Task RunAsync(string name, string success, params string[] arguments)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(16));
        var directory = $"/tmp/orc-machines-{Guid.NewGuid():N}"[..26];
        var script = Path.Combine(SourceTree.Root, "integration", name);
        var result = await TestCommands.RunAsync("timeout", ["900", script, directory, .. arguments]);
        Assert.Contains(success, result.Succeeded(), StringComparison.Ordinal);
    }
}
