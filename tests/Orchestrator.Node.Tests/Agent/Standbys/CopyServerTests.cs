using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Standbys;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>Only the owner can send a copy, and only the standby can get one.</summary>
[AfterGate]
public sealed class CopyServerTests
{
    private readonly CertificateAuthority _authority = CertificateAuthority.Create("c");

    [Theory]
    [InlineData("standby", 7, "the data of volume data should be on this machine")]
    [InlineData("standby", 6, "does not know this node")]
    [InlineData("other", 7, "does not know this node")]
    public async Task The_owner_looks_for_the_volume_only_for_the_standby_of_its_epoch(
        string caller, ulong epoch, string answer) => Assert.Contains(answer, await AskAsync("owner", caller, epoch));

    [Fact]
    public Task A_standby_refuses_a_node_that_is_not_the_owner() =>
        Assert.ThrowsAsync<System.Security.Authentication.AuthenticationException>(
            () => AskAsync("other", "standby", 7));

    [Fact]
    public async Task Both_nodes_know_why_a_stream_has_failed()
    {
        await using var lab = await PoolLab.OpenAsync();
        lab.Engine.Volumes.CreatePooled("data");
        SendStreamTests.MakeLongPath(lab.Engine.Volumes, "data");

        await AskAsync(lab, "owner", "standby", 7, async (owner, owned) =>
        {
            var stop = TestContext.Current.CancellationToken;
            var failure = await Assert.ThrowsAsync<IOException>(
                async () => await owner.ReadStreamAsync(_ => { }, stop).CountAsync(stop));
            Assert.EndsWith("File name too long", failure.Message);
            await Wait.UntilAsync(() => owned.Problem?.Contains("File name too long") == true);
        });
    }

    private Credentials Node(string id) => _authority.Issue(Role.Agent, id, DateTimeOffset.UtcNow);

    private async Task<string> AskAsync(string answering, string caller, ulong epoch)
    {
        await using var lab = await EngineLab.OpenAsync();
        return await AskAsync(lab, answering, caller, epoch, (_, _) => Task.CompletedTask);
    }

    private async Task<string> AskAsync(
        EngineLab lab, string answering, string caller, ulong epoch, Func<CopyConnection, OwnedGroup, Task> goOn)
    {
        using var stop = new CancellationTokenSource(Wait.Limit);
        var parts = new StandbyParts(lab.Engine, TimeProvider.System, NullLogger.Instance)
        {
            Identity = () => Node(answering), Now = () => default, Pull = (_, _) => Task.CompletedTask,
        };
        var order =
            new StandbyOrder { PeerId = "standby", Volumes = { new OrderedVolume { Name = "data", Epoch = 7 } } };
        await using var owned = new OwnedGroup(parts, order);
        owned.Start();
        var path = Path.Combine(lab.Options.RunDirectory, "copies.sock");
        _ = new CopyServer(parts, () => [owned]).RunAsync(path, 0, stop.Token);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), stop.Token);
            using var owner = await CopyConnection.ConnectAsync(
                new NetworkStream(socket), Node(caller), "owner", stop.Token);
            var known = new KnownSnapshots { Name = "data", Epoch = epoch };
            await owner.WriteAsync(new CopyRequest { Volumes = { known }, ReadsFailures = true }, stop.Token);
            var answer = await owner.ReadAsync(CopyAnswer.Parser, stop.Token);
            await goOn(owner, owned);
            return answer.Error;
        }
        finally
        {
            await stop.CancelAsync();
        }
    }
}
