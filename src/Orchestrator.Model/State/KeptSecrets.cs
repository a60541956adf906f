using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The contents of secrets and configs while a change is applied, with the number of specs that use each.
/// Contents that no spec uses any more are removed with the change.</summary>
internal sealed class KeptSecrets(ClusterState from)
{
    private readonly ImmutableSortedDictionary<string, Secret>.Builder _all = from.Secrets.ToBuilder();
    private readonly ImmutableSortedDictionary<string, int>.Builder _uses = from.SecretUses.ToBuilder();
    private readonly HashSet<string> _unnamed = new(StringComparer.Ordinal);

    public IEnumerable<Secret> All => _all.Values;

    public Secret? Find(string version) => _all.GetValueOrDefault(version);

    public void Put(Secret secret)
    {
        _all[secret.Version] = secret;
        _unnamed.Add(secret.Version);
    }

    /// <summary>Updates the number of specs that use each secret. This includes the earlier specs to which the service
    /// can be rolled back.</summary>
    public void Follow(Service? before, Service? after) => Follow(NamedBy(before), NamedBy(after));

    public void Follow(Replica? before, Replica? after) => Follow(NamedBy(before), NamedBy(after));

    /// <summary>Makes <see cref="Sweep"/> check the contents that a stack has listed until now.</summary>
    public void Release(Stack? stack) => _unnamed.UnionWith(stack?.Spec.Secrets.Select(s => s.Version) ?? []);

    /// <summary>Removes the contents that no spec uses. It must be called after all operations of the change, because a
    /// later operation may use a content that an earlier one stopped using.</summary>
    public void Sweep(Func<Secret, bool> isListed)
    {
        foreach (var version in _unnamed)
            if (!_uses.ContainsKey(version) && Find(version) is { Newest: false, Lasting: false } secret
                && !isListed(secret))
                _all.Remove(version);
    }

    public ImmutableSortedDictionary<string, Secret> ToImmutable() => _all.ToImmutable();

    public ImmutableSortedDictionary<string, int> UsesToImmutable() => _uses.ToImmutable();

    public void Follow(IEnumerable<string> before, IEnumerable<string> after)
    {
        foreach (var version in before)
            Count(version, -1);
        foreach (var version in after)
            Count(version, 1);
    }

    private void Count(string version, int by)
    {
        var uses = _uses.GetValueOrDefault(version) + by;
        if (uses > 0)
        {
            _uses[version] = uses;
            return;
        }
        _uses.Remove(version);
        _unnamed.Add(version);
    }

    private static IEnumerable<string> NamedBy(Service? service) =>
        service is null ? [] : SecretUsers.VersionsIn(service.Spec).Concat(service.Certificates.Values).Concat(service.History.SelectMany(v => SecretUsers.VersionsIn(v.Spec)));

    private static IEnumerable<string> NamedBy(Replica? replica) => replica?.IsLive() == true ? SecretUsers.VersionsIn(replica.Spec) : [];
}
