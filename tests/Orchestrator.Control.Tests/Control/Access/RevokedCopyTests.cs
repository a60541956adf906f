using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Access;

/// <summary>Tests that the revocation of a certificate ends all that came from the same first one.</summary>
[AfterGate]
public sealed class RevokedCopyTests : IAsyncLifetime
{
    private ServerGroup _group = null!;

    public async ValueTask InitializeAsync() => _group = await ServerGroup.StartAsync(1);

    public ValueTask DisposeAsync() => _group.DisposeAsync();

    [Theory]
    [InlineData(0, true), InlineData(2, false), InlineData(3, true)]
    public async Task Each_copy_ends_all_others_and_no_other_context_of_that_name(int revoked, bool byFile)
    {
        var (first, other) = (await CreateAsync(), await CreateAsync());
        var second = await RenewAsync(first);
        Credentials[] copies = [first, second, await RenewAsync(second), await RenewAsync(first)];

        var answer = await RevokeAsync(copies[revoked], byFile);

        Assert.Equal("its earlier and renewed copies are revoked, too", answer.Note);
        foreach (var copy in copies)
            Assert.False(await WorksAsync(copy));
        Assert.True(await WorksAsync(await RenewAsync(other)));
        Assert.True(await WorksAsync(await CreateAsync()));
    }

    [Fact]
    public async Task The_stream_and_the_session_of_a_renewed_copy_end_and_its_token_rests()
    {
        var first = await CreateAsync();
        var channel = _group.Channel(await RenewAsync(first));
        var auth = new Auth.AuthClient(channel);
        var link = await auth.CreateLinkAsync(new(), cancellationToken: ServerGroup.Deadline);
        var session = await auth.RedeemLinkAsync(link, cancellationToken: ServerGroup.Deadline);
        await new Accounts.AccountsClient(channel).CreateTokenAsync(
            new() { Name = "job", Grants = { new Grant { Stack = "shop", Role = UserRole.Deployer } } },
            cancellationToken: ServerGroup.Deadline);
        using var watch = new Orchestrator.Model.Api.ApiClient(channel)
            .WatchStack(new() { Stack = "none" }, cancellationToken: ServerGroup.Deadline);
        Assert.True(await watch.ResponseStream.MoveNext(ServerGroup.Deadline));

        var answer = await RevokeAsync(first, byFile: false);

        await Assert.ThrowsAsync<RpcException>(
            async () => await watch.ResponseStream.ReadAllAsync(ServerGroup.Deadline).CountAsync(ServerGroup.Deadline));
        var state = _group.Servers[0].Store.State;
        Assert.True(state.Accounts.HasLostOrigin(state.Accounts.Logins[session.Login.Id], state.Access));
        Assert.Contains(answer.Warnings, w => w.Contains("token job rests", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_context_of_an_earlier_release_ends_with_its_old_and_new_renewals()
    {
        await CreateAsync();
        var (first, old) = (SignAsBefore(endsInDays: 10), SignAsBefore(endsInDays: 60));
        var (renewed, later) = (await RenewAsync(old), await CreateAsync());

        await RevokeAsync(first, byFile: true);

        Assert.Equal((false, false, true), (await WorksAsync(old), await WorksAsync(renewed), await WorksAsync(later)));
    }

    [Fact]
    public async Task A_context_that_is_made_after_a_revocation_by_name_outlives_its_renewal()
    {
        var old = await RenewAsync(await CreateAsync());
        await RevocationTests.RevokeAsync(_group, CredentialKind.CredentialAdmin, "alice");

        var later = await RenewAsync(await CreateAsync());

        Assert.Equal((false, true), (await WorksAsync(old), await WorksAsync(later)));
    }

    [Fact]
    public async Task The_renewed_certificate_of_a_node_ends_with_its_first_one()
    {
        var first = CertificateAuthority.Of(_group.Servers[0].Store.State.Cluster!, Role.Agent)
            .Issue(Role.Agent, "node1", DateTimeOffset.UtcNow);
        (await RevocationTests.RegisterAsync(_group, first)).Dispose();
        var renewed = await RenewAsync(first);

        await RevokeAsync(first, byFile: false);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => RevocationTests.RegisterAsync(_group, renewed));
        Assert.Equal(StatusCode.Unauthenticated, refusal.StatusCode);
    }

    [Fact]
    public async Task Nobody_ends_the_own_copy_by_accident()
    {
        var first = await CreateAsync();
        var own = await RenewAsync(first);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => RevokeAsync(first, byFile: true, caller: own));

        Assert.Contains("your context file stops working", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.True(await WorksAsync(own));
    }

    [Fact]
    public async Task A_file_of_another_cluster_ends_nothing_and_says_so()
    {
        await CreateAsync();
        var foreign = CertificateAuthority.Create("other")
            .Issue(Role.Admin, "alice", DateTimeOffset.UtcNow, TimeSpan.FromDays(10));

        var answer = await RevokeAsync(foreign, byFile: true);

        Assert.Equal(["this is no certificate of this cluster, so no access has ended"], answer.Warnings);
        Assert.True(await WorksAsync(SignAsBefore(endsInDays: 60)));
    }

    // The group's own authority writes no lineages.
    // Before format level 7, a serial number was only a random lineage.
    private Credentials SignAsBefore(int endsInDays)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (authority, end) = (_group.Authority, DateTimeOffset.UtcNow.AddDays(endsInDays));
        var serial = RandomNumberGenerator.GetBytes(SerialNumbers.LineageDigits / 2);
        var certificate = authority.Sign(new PublicKey(key), Role.Admin, "alice", end, serial);
        return Credentials.FromPem(
            authority.TrustedPem, certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<Credentials> CreateAsync()
    {
        var pending = new PendingCredentials();
        var request = new SignContextRequest
        {
            Name = "alice", LivesMs = (long)CertificateLife.Whole.TotalMilliseconds, Renews = true,
            CertificateRequest = ByteString.CopyFrom(pending.Request),
        };
        var signed = await new ClusterAccess.ClusterAccessClient(_group.Channel(Role.Admin))
            .SignContextAsync(request, cancellationToken: ServerGroup.Deadline);
        return pending.Complete(signed.CertificatePem, signed.CaCertificatePem);
    }

    private async Task<Credentials> RenewAsync(Credentials credentials)
    {
        var identity = new Identity(credentials);
        await new CertificateRenewal(identity, _group.Channel(credentials), TimeProvider.System)
            .RenewAsync(ServerGroup.Deadline);
        return identity.Current;
    }

    private async Task<RevokeResponse> RevokeAsync(Credentials revoked, bool byFile, Credentials? caller = null)
    {
        var request = new RevokeRequest
        {
            Kind = CredentialKind.CredentialCertificate, Name = revoked.Certificate.SerialNumber,
            Certificate = ByteString.CopyFrom(byFile ? revoked.Certificate.RawData : []),
        };
        return await new ClusterAccess.ClusterAccessClient(_group.Channel(caller ?? _group.Credentials(Role.Admin)))
            .RevokeAsync(request, cancellationToken: ServerGroup.Deadline);
    }

    private async Task<bool> WorksAsync(Credentials credentials)
    {
        var method = RawCalls.Methods.Single(m => m.FullName == "orchestrator.v1.Api.ListStacks");
        var status = await RawCalls.CallAsync(_group.Channel(credentials), method);
        Assert.True(status.StatusCode is StatusCode.OK or StatusCode.Unauthenticated, status.ToString());
        return status.StatusCode == StatusCode.OK;
    }
}
