using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Upgrading;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Upgrading;

/// <summary>Tests the upload of a release, and the calls of `orc upgrade`, with real servers.</summary>
[AfterGate]
public sealed class ReleaseTests
{
    private static readonly byte[] s_release = PackedRelease.Of("2.0");

    [Fact]
    public async Task An_uploaded_release_can_be_read_at_every_server_and_staged_on_each()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var digest = PackedRelease.Digest(s_release);
        await UploadAsync(group, digest);
        foreach (var server in group.Servers)
        {
            using var call = new Releases.ReleasesClient(group.Channel(Role.Agent, "n1", server)).Read(
                new() { Digest = digest }, cancellationToken: ServerGroup.Deadline);
            var pieces = await call.ResponseStream.ReadAllAsync(ServerGroup.Deadline).ToListAsync(ServerGroup.Deadline);
            Assert.Equal(s_release, pieces.SelectMany(p => p.Data));
        }
        var upgrades = new Upgrades.UpgradesClient(group.Channel(Role.Admin));
        foreach (var server in group.Servers)
        {
            var staged = await upgrades.CallAsync(
                new() { Machine = server.Id, Stage = new() { Digest = digest } },
                cancellationToken: ServerGroup.Deadline);
            Assert.Equal(("", "2.0"), (staged.Error, staged.Programs?.StagedVersion));
        }
    }

    [Fact]
    public async Task Other_content_and_unknown_machines_are_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => UploadAsync(group, new string('0', 64)));
        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
        var upgrades = new Upgrades.UpgradesClient(group.Channel(Role.Admin));
        refusal = await Assert.ThrowsAsync<RpcException>(async () => await upgrades.CallAsync(
            new() { Machine = "nobody", Describe = new() }, cancellationToken: ServerGroup.Deadline));
        Assert.Equal(StatusCode.NotFound, refusal.StatusCode);
    }

    // The server in this test process cannot be restarted. It does not run in a systemd unit, and has no program for
    // restarts.
    [Fact]
    public async Task A_server_that_nobody_could_restart_replaces_nothing()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var digest = PackedRelease.Digest(s_release);
        await UploadAsync(group, digest);
        var upgrades = new Upgrades.UpgradesClient(group.Channel(Role.Admin));
        var answer = await upgrades.CallAsync(
            new() { Machine = group.Servers[0].Id, Replace = new() { Digest = digest, TrialMs = 10_000 } },
            cancellationToken: ServerGroup.Deadline);
        Assert.NotEqual("", answer.Error);
    }

    private static async Task UploadAsync(ServerGroup group, string digest)
    {
        using var call = new Upgrades.UpgradesClient(group.Channel(Role.Admin)).Upload(
            cancellationToken: ServerGroup.Deadline);
        await call.RequestStream.WriteAsync(new ReleaseData { Digest = digest }, ServerGroup.Deadline);
        await call.RequestStream.WriteAsync(
            new ReleaseData { Data = ByteString.CopyFrom(s_release) }, ServerGroup.Deadline);
        await call.RequestStream.CompleteAsync();
        await call;
    }
}
