using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

[AfterGate]
public sealed class ServerChannelTests
{
    [Fact]
    public void A_new_list_of_servers_keeps_the_one_in_use_first()
    {
        var credentials = CertificateAuthority.Create("cluster1").Issue(Role.Agent, "node1", DateTimeOffset.UtcNow);
        using var channel = new ServerChannel(["a:1", "b:1", "c:1"], credentials);
        channel.MoveOn();
        channel.Addresses = ["a:1", "c:1", "b:1"];
        Assert.Equal(["b:1", "a:1", "c:1"], channel.Addresses);
        channel.MoveOn();
        Assert.Equal(["a:1", "c:1", "b:1"], channel.Addresses);
    }

    [Fact]
    public async Task A_server_of_another_cluster_is_named_as_such()
    {
        var (mine, theirs) = (CertificateAuthority.Create("mine"), CertificateAuthority.Create("theirs"));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ShakeHandsAsync(listener, theirs.Issue(Role.Server, "s", DateTimeOffset.UtcNow));
        var address = listener.LocalEndpoint.ToString()!;
        var options = Tls.ToServer(mine.Issue(Role.Agent, "a", DateTimeOffset.UtcNow));
        var error = await Assert.ThrowsAsync<IOException>(() => Tls.ConnectAsync(address, options, TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken));
        Assert.Equal($"{address}: it shows a certificate of another cluster", error.Message);
        await serving;
    }

    [Fact]
    public async Task A_server_that_takes_connections_and_is_silent_is_told_from_one_that_is_not_there()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = listener.LocalEndpoint.ToString()!;
        var options = Tls.ToServer(CertificateAuthority.Create("mine").Issue(Role.Agent, "a", DateTimeOffset.UtcNow));
        Task<Stream> ConnectAsync(TimeSpan timeout, TimeSpan? busy) => Tls.ConnectAsync(address, options, timeout, TestContext.Current.CancellationToken, busy);
        var soon = TimeSpan.FromMilliseconds(100);
        Assert.Equal($"{address}: it accepts connections, but did not answer for 0.1 s",
            (await Assert.ThrowsAsync<IOException>(() => ConnectAsync(TimeSpan.FromSeconds(10), soon))).Message);
        Assert.Equal($"{address}: no answer within 0.1 s", (await Assert.ThrowsAsync<IOException>(() => ConnectAsync(soon, null))).Message);
    }

    [Fact]
    public async Task A_certificate_that_ran_out_is_told_with_what_the_clock_says()
    {
        var authority = CertificateAuthority.Create("mine");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = ShakeHandsAsync(listener, authority.Issue(Role.Server, "s", DateTimeOffset.UtcNow, TimeSpan.FromHours(-2)));
        var options = Tls.ToServer(authority.Issue(Role.Agent, "a", DateTimeOffset.UtcNow));
        var error = await Assert.ThrowsAsync<IOException>(
            () => Tls.ConnectAsync(listener.LocalEndpoint.ToString()!, options, TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken));
        Assert.Contains("it shows a certificate that expired on", error.Message, StringComparison.Ordinal);
        Assert.Contains("(this machine's clock says", error.Message, StringComparison.Ordinal);
        await serving;
    }

    [Fact]
    public async Task A_call_uses_its_early_connection_and_reports_its_failure()
    {
        var credentials = CertificateAuthority.Create("mine").Issue(Role.Admin, "a", DateTimeOffset.UtcNow);
        var attempts = 0;
        using var channel = new ServerChannel(["a:1"], credentials)
        {
            Patience = TimeSpan.Zero,
            Detour = (_, _, _) => throw new IOException($"attempt {Interlocked.Increment(ref attempts)}"),
        };
        channel.ConnectEarly();
        Task<Grpc.Core.RpcException> FailAsync() => Assert.ThrowsAsync<Grpc.Core.RpcException>(() =>
            new Orchestrator.Model.Api.ApiClient(channel)
                .ListReplicasAsync(new Orchestrator.Model.ListReplicasRequest()).ResponseAsync);

        Assert.Contains("attempt 1", (await FailAsync()).Message, StringComparison.Ordinal);
        Assert.Contains("attempt 2", (await FailAsync()).Message, StringComparison.Ordinal);
    }

    private static async Task ShakeHandsAsync(TcpListener listener, Credentials credentials)
    {
        using var client = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(client.GetStream());
        var options = Tls.ServerOptions(SslStreamCertificateContext.Create(credentials.Certificate, null), _ => true);
        await Record.ExceptionAsync(() => stream.AuthenticateAsServerAsync(options));
    }
}
