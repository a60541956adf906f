using System.Net;
using Orchestrator.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Creates two machines with the given networks for each test. They are the nodes 16 and 17.</summary>
public abstract class HostPair(params ClusterNetwork[] networks) : IAsyncLifetime
{
    private protected static readonly ClusterNetwork s_web = new("shop_default", 100, IPNetwork.Parse("10.160.0.0/16"), false);
    private protected static readonly ClusterNetwork s_back = new("shop_back", 101, IPNetwork.Parse("10.161.0.0/16"), true);
    private Lab? _lab;

    private protected LabHost A { get; private set; } = null!;

    private protected LabHost B { get; private set; } = null!;

    public virtual async ValueTask InitializeAsync()
    {
        Lab.RequireRoot();
        _lab = new Lab();
        (A, B) = await _lab.AddPairAsync(networks);
    }

    public virtual async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_lab is not null)
            await _lab.DisposeAsync();
    }

    /// <summary>Adds a machine on the same wire that is not a node yet. Its number must be at least 3.</summary>
    private protected LabHost AddHost(int number) => _lab!.AddHost(number);
}
