using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Two machines share a network and run one container each. Stranger is a third machine on the same wire,
/// outside of the cluster.</summary>
public abstract class BalancedPair() : HostPair(s_web)
{
    private protected static readonly IPAddress s_virtualIp = IPAddress.Parse("10.160.0.5");

    private protected LabHost Stranger { get; private set; } = null!;

    private protected EndpointTable TableA { get; private set; } = null!;

    private protected EndpointTable TableB { get; private set; } = null!;

    private protected Attachment One { get; private set; } = null!;

    private protected Attachment Two { get; private set; } = null!;

    /// <summary>Sockets and servers to dispose after the test.</summary>
    private protected List<IDisposable> Open { get; } = [];

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Stranger = AddHost(9);
        (TableA, TableB) = (new EndpointTable(A.Networks, A.Thread), new EndpointTable(B.Networks, B.Thread));
        (One, Two) = (await A.AttachAsync("one", s_web.Id), await B.AttachAsync("two", s_web.Id));
    }

    public override ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        Open.ForEach(o => o.Dispose());
        return base.DisposeAsync();
    }

    private protected static IPAddress Address(Attachment container) => container.Addresses[s_web.Id];

    /// <summary>Returns a service that publishes port 80 of its containers as port 8080.</summary>
    private protected static ServiceEndpoint Service(params Attachment[] backends)
    {
        var network = new EndpointNetwork { NetworkId = s_web.Id, VirtualIp = s_virtualIp.ToString(), Outward = true };
        network.Backends.AddRange(backends.Select(b => new Backend { ReplicaId = b.ContainerId, Address = Address(b).ToString() }));
        return new ServiceEndpoint
        {
            ServiceId = "shop/web", Stack = "shop", Name = "web", Networks = { network },
            Ports =
            {
                new PortSpec { Target = 80, Published = 8080 },
                new PortSpec { Target = 80, Published = 8080, Protocol = Protocol.Udp },
            },
        };
    }

    private protected async Task ApplyAsync(ServiceEndpoint service)
    {
        await TableA.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);
        await TableB.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);
    }
}
