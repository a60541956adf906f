using System.ComponentModel;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Web;

/// <summary>Runs the HTTP API of this server as the state demands. It starts anew after a failure, after a change of
/// its settings, and before its certificate expires.</summary>
/// <param name="common">The settings that do not depend on the state.</param>
/// <param name="run">See <c>ServerOptions.RunWeb</c>.</param>
internal sealed class WebUpkeep(
    ReplicatedStore store, ServerMember self, WebSettings common, Func<DataKey> key,
    Func<WebSettings, Action, CancellationToken, Task> run, ILogger logger)
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(2), s_pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_renewal = TimeSpan.FromDays(30);

    private volatile Attempt? _last;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var state = store.State;
            await Together.RunAsync(
                cancellation, stop => ServeAsync(state, stop), stop => AwaitChangeAsync(state, stop),
                stop => Task.Delay(s_renewal, stop));
        }
    }

    public async Task<WebServerStatus> DescribeAsync(ulong revision, CancellationToken cancellation)
    {
        while (store.State.Revision < revision || _last?.Inputs != InputsOf(store.State))
            await Task.Delay(s_pause, cancellation);
        return new() { Problem = _last.Problem };
    }

    private async Task ServeAsync(ClusterState state, CancellationToken cancellation)
    {
        void Succeed() => _last = new(InputsOf(state), "");
        if (state.Cluster?.Web is null)
        {
            Succeed();
            await Task.Delay(Timeout.Infinite, cancellation);
        }
        try
        {
            await run(SettingsOf(state, state.Cluster!), Succeed, cancellation);
        }
        catch (Exception e) when (e is IOException or RpcException or TimeoutException or Win32Exception)
        {
            Fail(new(InputsOf(state), e is RpcException refusal ? refusal.Status.Detail : e.Message));
            await Task.Delay(s_retry, cancellation);
        }
    }

    private void Fail(Attempt attempt)
    {
        if (attempt != _last)
            logger.LogWarning("this server does not offer the HTTP API: {Reason}", attempt.Problem);
        _last = attempt;
    }

    private async Task AwaitChangeAsync(ClusterState state, CancellationToken cancellation)
    {
        for (var used = InputsOf(state); InputsOf(state) == used; await Task.Delay(s_pause, cancellation))
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
    }

    private WebSettings SettingsOf(ClusterState state, Cluster cluster) => new(common)
    {
        Listener = cluster.Web, CaCertificatePem = CertificateAuthority.Of(cluster, Role.Server).TrustedPem,
        CertificatePem = cluster.Web.Certificate is { Length: > 0 } name ? WebCertificate.Read(state, name, key())
            : WebCertificate.Issue(cluster, self, TimeProvider.System.GetUtcNow()),
        Methods = { WebMethods.All },
    };

    private static Inputs InputsOf(ClusterState state) => new(
        state.Cluster?.Web, state.Cluster?.AuthorityStep,
        Lookup.ClusterSecret(state, state.Cluster?.Web?.Certificate)?.Version);

    private sealed record Inputs(WebListener? Listener, int? AuthorityStep, string? Certificate);

    private sealed record Attempt(Inputs Inputs, string Problem);
}
