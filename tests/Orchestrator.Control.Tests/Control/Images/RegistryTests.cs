using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;
using ApiClient = Orchestrator.Model.Api.ApiClient;

namespace Orchestrator.Tests.Control.Images;

/// <summary>Tests the calls by which agents serve the cluster's registry.</summary>
[AfterGate]
public sealed class RegistryTests : IAsyncLifetime
{
    private ServerGroup _group = null!;
    private FakeAgent _first = null!;

    private ApiClient Admin => new(_group.Channel(Role.Admin));

    private static CallOptions Options => new(cancellationToken: ServerGroup.Deadline);

    private ClusterState State => _group.Servers[0].Store.State;

    public async ValueTask InitializeAsync()
    {
        _group = await ServerGroup.StartAsync(1);
        _first = await RegisterAsync("a");
    }

    public async ValueTask DisposeAsync()
    {
        _first.Dispose();
        await _group.DisposeAsync();
    }

    [Fact]
    public async Task The_users_right_decides_each_call()
    {
        var agent = Agent("a");
        Assert.False((await agent.CheckRegistryUserAsync(new() { User = new() }, Options)).HasUsers);
        var (puller, pusher) = (await AddUserAsync("ann"), await AddUserAsync("ci", push: true));
        var put = new PutManifestRequest { Manifest = Image(1), Tags = { "latest" } };
        Assert.Equal(StatusCode.Unauthenticated, await StatusAsync(put, new() { Name = "ann", Password = "guess" }));
        Assert.Equal(StatusCode.Unauthenticated, await StatusAsync(put, new(puller) { Name = "nobody" }));
        Assert.Equal(StatusCode.PermissionDenied, await StatusAsync(put, puller));
        Assert.Equal(StatusCode.OK, await StatusAsync(put, pusher));
        var known = await agent.GetRepositoryAsync(new() { User = puller, Name = "shop/web" }, Options);
        Assert.Equal(("latest", Digest(1)), (known.Tags.Single().Name, known.Manifests.Single().Digest));
        var again = await agent.GetRepositoryAsync(
            new() { User = puller, Name = "shop/web", KnownRevision = known.Revision }, Options);
        Assert.Equal((true, 0), (again.Unchanged, again.Manifests.Count));
        Assert.Equal(["shop/web"], (await agent.ListRepositoriesAsync(new() { User = puller }, Options)).Names);
        Assert.DoesNotContain(pusher.Password, State.ToSnapshot().ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_gets_the_pushed_digest_and_the_volumes_of_its_image()
    {
        var pusher = await AddUserAsync("ci", push: true);
        var image = Image(1);
        image.Platform = "linux/amd64";
        image.Volumes.Add("/data");
        await Agent("a").PutManifestAsync(new() { User = pusher, Manifest = image, Tags = { "7" } }, Options);
        var spec = Specs.Stack("shop", Specs.Service("web", 1, "localhost:4602/shop/web:7"));
        await Admin.ApplyStackAsync(new() { Spec = spec }, Options);
        var container = State.Services["shop/web"].Spec.Container;
        Assert.Equal((Digest(1), "/data"), (container.ImageDigest, Assert.Single(container.UnnamedVolumes)));
        spec.Services[0].Container.Image = "localhost:4602/shop/web:8";
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => Admin.ApplyStackAsync(new() { Spec = spec }, Options).ResponseAsync);
        Assert.Contains("the cluster's registry has no image", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_old_password_works_after_a_rotation_and_none_after_the_removal()
    {
        var old = await AddUserAsync("ci", push: true);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => AddUserAsync("ci"));
        Assert.Contains("--rotate", refusal.Status.Detail, StringComparison.Ordinal);
        var made = await AddUserAsync("ci", rotate: true);
        Assert.Equal((RegistryRight.Push, RegistryRight.Push), (await RightAsync(old), await RightAsync(made)));
        await Admin.DeleteRegistryUserAsync(new() { Name = "ci" }, Options);
        Assert.Equal((RegistryRight.None, RegistryRight.None), (await RightAsync(old), await RightAsync(made)));
    }

    [Fact]
    public async Task A_push_is_copied_to_a_second_node()
    {
        var user = await AddUserAsync("ci", push: true);
        using var second = await RegisterAsync("b");
        var push = Agent("a").PutManifestAsync(
            new() { User = user, Manifest = Image(1), Tags = { "latest" } }, Options).ResponseAsync;
        await second.UntilAsync(m => m.Assignments is { KeptManifestsSet: true, KeptManifests.Count: > 0 });
        Assert.Equal(Digest(1), second.Last.Assignments.KeptManifests.Single().Digest);
        await second.KeepAsync(new KeptManifestReport { Digest = Digest(1) });
        Assert.Empty((await push).Missing);
        Assert.Equal(["a", "b"], State.Registry.Find("shop/web", Digest(1))!.NodeIds);
        var image = (await Admin.ListRegistryAsync(new() { Repository = "shop/web" }, Options)).Images.Single();
        Assert.Equal(["host-a", "host-b"], image.Nodes);
    }

    [Fact]
    public async Task Missing_and_needed_manifests_are_named()
    {
        var (agent, user) = (Agent("a"), await AddUserAsync("ci", push: true));
        var index = new PutManifestRequest { User = user, Manifest = Index(9, 1, 2), Tags = { "latest" } };
        Assert.Equal([Digest(1), Digest(2)], (await agent.PutManifestAsync(index, Options)).Missing);
        foreach (var number in new[] { 1, 2 })
            await agent.PutManifestAsync(new() { User = user, Manifest = Image(number) }, Options);
        Assert.Empty((await agent.PutManifestAsync(index, Options)).Missing);
        var remove = new RemoveManifestRequest { User = user, Repository = "shop/web", Digest = Digest(1) };
        Assert.Equal(Digest(9), (await agent.RemoveManifestAsync(remove, Options)).NeededBy);
        var untag = new RemoveTagRequest { User = user, Repository = "shop/web", Name = "latest" };
        Assert.True((await agent.RemoveTagAsync(untag, Options)).Removed);
        Assert.False((await agent.RemoveTagAsync(untag, Options)).Removed);
    }

    [Fact]
    public async Task The_certificate_is_for_the_nodes_own_names_and_gives_no_role()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=admin, OU=admin", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("bank.example");
        request.CertificateExtensions.Add(names.Build());
        var signed = await Agent("a").SignRegistryCertificateAsync(
            new() { SigningRequest = ByteString.CopyFrom(request.CreateSigningRequest()) }, Options);
        using var certificate = X509Certificate2.CreateFromPem(signed.Certificate);
        using var authority = X509Certificate2.CreateFromPem(signed.Authority);
        Assert.Null(PeerVerification.Verify(certificate, new([authority])));
        Assert.Equal("a certificate without a role", PeerVerification.Refusal(certificate, new([authority])));
        Assert.True(certificate.MatchesHostname("host-a") && certificate.MatchesHostname("localhost"));
        Assert.False(certificate.MatchesHostname("bank.example"));
        Assert.True(certificate.NotAfter < DateTime.Now + CertificateLife.Whole + TimeSpan.FromDays(1));
        var garbage = new SignRegistryCertificateRequest { SigningRequest = ByteString.CopyFromUtf8("x") };
        var malformed = await Assert.ThrowsAsync<RpcException>(
            async () => await Agent("a").SignRegistryCertificateAsync(garbage, Options));
        Assert.Equal(StatusCode.InvalidArgument, malformed.StatusCode);
    }

    private ClusterRegistry.ClusterRegistryClient Agent(string id) => new(_group.Channel(Role.Agent, id));

    private async Task<FakeAgent> RegisterAsync(string id)
    {
        var description = Specs.Node(4, 4096);
        var agent = await FakeAgent.RegisterAsync(_group.Channel(Role.Agent, id), id, description);
        await agent.UntilAsync(m => m.Assignments is not null);
        return agent;
    }

    private async Task<RegistryIdentity> AddUserAsync(string name, bool push = false, bool rotate = false)
    {
        var request = new AddRegistryUserRequest
        {
            Name = name, Right = push ? RegistryRight.Push : RegistryRight.None, Rotate = rotate,
        };
        var made = await Admin.AddRegistryUserAsync(request, Options);
        return new() { Name = name, Password = made.Password };
    }

    private async Task<RegistryRight> RightAsync(RegistryIdentity user) =>
        (await Agent("a").CheckRegistryUserAsync(new() { User = user }, Options)).Right;

    private async Task<StatusCode> StatusAsync(PutManifestRequest request, RegistryIdentity user)
    {
        try
        {
            await Agent("a").PutManifestAsync(new(request) { User = user }, Options);
            return StatusCode.OK;
        }
        catch (RpcException e)
        {
            return e.StatusCode;
        }
    }
}
