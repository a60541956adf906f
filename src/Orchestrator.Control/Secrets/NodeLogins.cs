using System.Collections.Concurrent;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model.Policies;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Secrets;

/// <summary>Decides which logins of registries a worker gets. These are the ones for its images, and for the calls that
/// the leader is passing on to it.</summary>
/// <param name="registries">The options with which this server itself asks registries.</param>
internal sealed class NodeLogins(ReplicatedStore store, RegistryOptions registries)
{
    // The agent waits five seconds for its answer.
    private static readonly TimeSpan RedirectTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<Loan, bool> _loans = [];

    /// <summary>Lets a node have the logins for these images until the result is disposed.</summary>
    public IDisposable Lend(string nodeId, params IReadOnlyList<string> images)
    {
        var loan = new Loan(_loans, nodeId, images);
        _loans[loan] = true;
        return loan;
    }

    public async Task<bool> IsNeededAsync(string nodeId, string registry, CancellationToken cancellation)
    {
        // Only the leader checks this. If the leader is locked, it forwards the request to another server, which may
        // not know the newest replicas yet.
        if (!store.IsLeader || ImagesOf(nodeId).Any(image => IsSource(registry, image)))
            return true;
        await store.ReadBarrierAsync(cancellation);
        return ImagesOf(nodeId).Any(image => IsSource(registry, image))
            || (HasLogin(registry) && await IsRedirectedAsync(nodeId, registry, cancellation));
    }

    private IEnumerable<ImageReference> ImagesOf(string nodeId) =>
        _loans.Keys.Where(loan => loan.NodeId == nodeId).SelectMany(loan => loan.Images)
            .Concat(NodePulls.ImagesOf(store.State, nodeId)).Distinct()
            .Select(name => ImageReference.TryParse(name, out var image, out _) ? image : null)
            .OfType<ImageReference>();

    private bool IsSource(string registry, ImageReference image) => image.Registry == registry
        || registries.Mirrors.Any(each => each.Registry == image.Registry && each.NameOf(image).Registry == registry);

    private bool HasLogin(string registry) => RegistryLogins.For(store.State, registry).Any();

    // A node could name any registry as the target of a redirect, so the leader follows the redirects itself.
    private async Task<bool> IsRedirectedAsync(string nodeId, string target, CancellationToken cancellation)
    {
        var isAsked = false;
        ValueTask<RegistryCredentials?> FindAsync(string registry, CancellationToken stop)
        {
            isAsked |= registry == target;
            return registries.FindCredentials(registry, stop);
        }
        using var limit = new TimeLimit(RedirectTimeout, cancellation);
        using var client = new RegistryClient(registries with { FindCredentials = FindAsync, AttemptsMax = 1 });
        foreach (var image in ImagesOf(nodeId).Where(image => HasLogin(image.Registry)).TakeWhile(_ => !isAsked))
        {
            try
            {
                await client.FindDigestAsync(image, limit.Token);
            }
            catch (Exception e) when (e is RegistryException or OperationCanceledException)
            {
                // Only the question for the login counts, and the node reports a registry that fails.
            }
        }
        return isAsked;
    }

    private sealed class Loan(ConcurrentDictionary<Loan, bool> all, string nodeId, IReadOnlyList<string> images)
        : IDisposable
    {
        public string NodeId => nodeId;

        public IReadOnlyList<string> Images => images;

        public void Dispose() => all.TryRemove(this, out _);
    }
}
