using Grpc.Core;
using Orchestrator.Control;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control;

public sealed class FullDiskTests
{
    [Fact]
    public async Task A_server_with_a_full_disk_starts_answers_and_tells_clients_why_it_refuses_changes()
    {
        using var disk = SmallDisk.Mount();
        await using var group = new ServerGroup();
        var options = group.Options() with { DataDirectory = Path.Combine(disk.Path, "data") };
        await group.AddAsync(options);
        disk.Fill("fill");
        await group.StopAsync(group.Servers[0]);
        await group.AddAsync(options);

        using var channel = new ServerChannel([group.Servers[0].ApiAddress], group.Credentials(Role.Admin)) { Patience = TimeSpan.Zero };
        var api = new ApiClient(channel);
        Assert.Empty((await api.ListNodesAsync(new(), cancellationToken: ServerGroup.Deadline)).Nodes);
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await UpdateAsync(api));
        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Contains("the disk is full", refusal.Status.Detail, StringComparison.Ordinal);

        File.Delete(Path.Combine(disk.Path, "fill"));
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => UpdateAsync(api)) is null);
    }

    private static async Task UpdateAsync(ApiClient api) =>
        await api.UpdateClusterAsync(new() { Update = new() { Rebalance = true } }, cancellationToken: ServerGroup.Deadline);
}
