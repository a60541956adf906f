using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>A client learns from the headers how a stream can go on, with a token as with a certificate.</summary>
[AfterGate]
public sealed class BrokenStreamTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_followed_log_says_that_it_has_begun_and_stays_open(bool hasToken)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await RoleTests.DeployWithVolumeAsync(cluster);
        using var channel = await ConnectAsync(cluster, hasToken);

        using var call = new Orchestrator.Model.Api.ApiClient(channel).Logs(
            new LogsRequest { Service = "shop/web", Follow = true }, cancellationToken: ServerGroup.Deadline);
        await call.ResponseHeadersAsync;

        Assert.True(CallFailures.HadBegun(call.ResponseHeadersAsync));
        var reading = call.ResponseStream.MoveNext(ServerGroup.Deadline);
        await cluster.Group.StopAsync(cluster.Group.Servers[0]);
        Assert.True(ServerChannel.IsServersFault(await Assert.ThrowsAsync<RpcException>(() => reading)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_server_keeps_the_beginning_of_a_broken_upload(bool hasToken)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await RoleTests.DeployWithVolumeAsync(cluster);
        using var channel = await ConnectAsync(cluster, hasToken);

        await Wait.UntilAsync(async () => await SendPartAndBreakAsync(channel) > 0);
    }

    /// <returns>The number of bytes that the server had kept from earlier attempts.</returns>
    private static async Task<int> SendPartAndBreakAsync(ServerChannel channel)
    {
        var stop = ServerGroup.Deadline;
        using var call = new ProjectUploads.ProjectUploadsClient(channel).Upload(cancellationToken: stop);
        var digest = ByteString.CopyFrom(new byte[32]);
        await call.RequestStream.WriteAsync(new() { Stack = "shop", Path = "site", Digest = digest }, stop);
        var kept = int.Parse((await call.ResponseHeadersAsync).GetValue(FileLimits.KeptHeader)!);
        await call.RequestStream.WriteAsync(new() { Skipped = kept }, stop);
        // These parts exceed the stream's window, so the server has read some of them.
        for (var parts = 0; parts < 8 && kept == 0; parts++)
            await call.RequestStream.WriteAsync(new() { Part = ByteString.CopyFrom(new byte[256 << 10]) }, stop);
        return kept;
    }

    private static async Task<ServerChannel> ConnectAsync(TeamCluster cluster, bool hasToken)
    {
        if (!hasToken)
            return cluster.Group.Channel(Role.Admin, "admin");
        var trusted = TrustedAuthorities.Parse(cluster.State.Cluster!.CaCertificatePem);
        return new([cluster.Group.Servers[0].ApiAddress], trusted, await cluster.CreateTokenAsync("owner"));
    }
}
