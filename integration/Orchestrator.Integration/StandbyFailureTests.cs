using Xunit;

namespace Orchestrator.Integration;

/// <summary>These tests have a lab of their own, because they leave its agents with other flags.</summary>
[Slow(Part.Data)]
public sealed class StandbyFailureTests : IAsyncLifetime
{
    private readonly Lab _lab = new() { ServerCount = 1 };

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public Task The_last_good_copy_survives_full_pools_cut_streams_and_lost_nodes() => RunAsync("faults.sh");

    [Fact]
    public Task PostgreSQL_survives_twenty_power_losses_cuts_and_drains() => RunAsync("chaos.sh");

    [Fact]
    public Task Data_survives_the_only_server_a_shutdown_an_older_disk_and_a_wrong_restore() => RunAsync("identity.sh");

    private Task RunAsync(string script)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(20));
        return StandbyTests.RunAsync(_lab, script);
    }
}
