using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Hosting;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Access;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Trust;

/// <summary>
/// Tests which calls a server aborts after a revocation. The tests call the middleware directly, so that they can
/// choose the moment at which the server looks for revoked calls.
/// </summary>
[AfterGate]
public sealed class OpenCallsTests : IAsyncLifetime
{
    private const string Join = "/orchestrator.v1.Joining/Join", Revoke = "/orchestrator.v1.ClusterAccess/Revoke";
    private const string List = "/orchestrator.v1.Api/ListStacks";

    private readonly LinesLog _refusals = new();
    private readonly ManualTime _time = new();
    private ServerGroup _group = null!;
    private OpenCalls _calls = null!;
    private Authorization _authorization = null!;
    private Credentials _node = null!;

    public async ValueTask InitializeAsync()
    {
        var heartbeat = new HeartbeatRule(TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(300));
        _group = await ServerGroup.StartAsync(1, heartbeat);
        _node = _group.Credentials(Role.Agent, "node1");
        (await RevocationTests.RegisterAsync(_group, _node)).Dispose();
        var (identity, store) = (new Identity(_group.Credentials(Role.Server)), _group.Servers[0].Store);
        var revocations = new RevocationCheck(identity) { Store = store };
        _calls = new OpenCalls(_time);
        _authorization = new Authorization(
            identity, new RefusalLog(_refusals, TimeProvider.System), revocations, _calls,
            new OwnAdmission(store, identity, new LinesLog()));
    }

    public ValueTask DisposeAsync() => _group.DisposeAsync();

    [Fact]
    public async Task The_join_of_a_removed_node_is_not_aborted()
    {
        await RevocationTests.RemoveNodeAsync(_group, "node1");

        Assert.Equal(Outcome.Answered, await CallAsync(Join, _node, EndRevokedAsync));
    }

    [Fact]
    public async Task The_join_of_a_node_is_aborted_if_an_administrator_revokes_the_node_meanwhile()
    {
        var expired = _group.Authority.Issue(Role.Agent, "node1", DateTimeOffset.UtcNow, TimeSpan.FromDays(-1));

        var outcome = await CallAsync(Join, expired, async () =>
        {
            await RevocationTests.RevokeAsync(_group, CredentialKind.CredentialAgent, "node1");
            await EndRevokedAsync();
        });

        Assert.Equal(Outcome.Aborted, outcome);
    }

    [Fact]
    public async Task A_revoked_caller_gets_the_reason_instead_of_an_abort()
    {
        await RevocationTests.RemoveNodeAsync(_group, "node1");
        Task? ending = null;
        _refusals.AfterLine = () => ending = EndRevokedAsync();

        Assert.Equal(Outcome.Refused, await CallAsync(List, _node, () => Task.CompletedTask));

        await (ending ?? throw new InvalidOperationException("the refusal was not logged"));
    }

    [Fact]
    public async Task A_call_that_revokes_its_own_certificate_has_the_whole_time_to_answer()
    {
        var admin = _group.Credentials(Role.Admin, "alice");
        var (context, connection) = Request(Revoke, admin);
        var earlier = _calls.EndRevokedAsync(ServerGroup.Deadline);

        await _authorization.InvokeAsync(context, async _ =>
        {
            await RevokeAsync(admin);
            await ElapseAsync(earlier);
            var ending = _calls.EndRevokedAsync(ServerGroup.Deadline);
            Assert.False(connection.IsAborted);
            await ElapseAsync(ending);
        });

        Assert.True(connection.IsAborted);
    }

    [Fact]
    public async Task A_call_is_not_answered_if_its_certificate_is_revoked_right_after_the_check()
    {
        var admin = _group.Credentials(Role.Admin, "alice");
        var (context, connection) = Request(List, admin);
        // The middleware stores the caller in the items between its check and the addition to the open calls.
        connection.BeforeItems = () => Task.Run(() => RevokeAsync(admin)).Wait(ServerGroup.Deadline);

        await _authorization.InvokeAsync(context, _ => throw new InvalidOperationException("the call was answered"));

        Assert.True(connection.IsAborted);
    }

    private Task RevokeAsync(Credentials credentials) => RevocationTests.RevokeAsync(
        _group, CredentialKind.CredentialCertificate, credentials.Certificate.SerialNumber);

    private Task EndRevokedAsync() => ElapseAsync(_calls.EndRevokedAsync(ServerGroup.Deadline));

    private Task ElapseAsync(Task waiting)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        return waiting;
    }

    private async Task<Outcome> CallAsync(string path, Credentials caller, Func<Task> answer)
    {
        var (context, connection) = Request(path, caller);
        await _authorization.InvokeAsync(context, _ => answer());
        return connection.IsAborted ? Outcome.Aborted
            : context.Response.Headers.ContainsKey("grpc-message") ? Outcome.Refused : Outcome.Answered;
    }

    private static (HttpContext Context, Connection Connection) Request(string path, Credentials caller)
    {
        var context = new DefaultHttpContext { Request = { Path = path } };
        context.Connection.ClientCertificate = caller.Certificate;
        var connection = new Connection();
        context.Features.Set<IHttpRequestLifetimeFeature>(connection);
        context.Features.Set<IItemsFeature>(connection);
        return (context, connection);
    }

    private enum Outcome
    {
        Answered,
        Refused,
        Aborted,
    }

    private sealed class Connection : IHttpRequestLifetimeFeature, IItemsFeature
    {
        public Action? BeforeItems { get; set; }

        public IDictionary<object, object?> Items
        {
            get
            {
                BeforeItems?.Invoke();
                return field;
            }
            set;
        } = new Dictionary<object, object?>();

        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }
}
