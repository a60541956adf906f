using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Routes;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Http.Serving;
using Orchestrator.Local;
using Orchestrator.Local.Builds;
using Orchestrator.Local.UseCases;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Agent.Routes;
using Orchestrator.Tests.Engine.Building;
using Orchestrator.Tests.Engine.Networks;

namespace Orchestrator.Tests.DockerApi;

/// <summary>The use cases of one machine, with the real runtime, a network namespace and the image busybox:1.</summary>
internal sealed class MachineLab : IAsyncDisposable
{
    private readonly BuilderLab _builder;
    private readonly Lab _network = new Lab();
    private readonly CancellationTokenSource _stopping = new CancellationTokenSource();
    private readonly DnsServer _dns;
    private readonly Ingress _http;
    private readonly Ipv6Ports _ipv6;
    private readonly EndpointTable _endpoints;
    private readonly DataPlane _dataPlane;
    private readonly LocalTable _table;

    private MachineLab(BuilderLab builder, bool hasOutside)
    {
        var (host, logger) = (_network.AddHost(1), NullLogger<DnsServer>.Instance);
        _builder = builder;
        Outside = hasOutside ? _network.AddHost(8) : null;
        File.WriteAllText(Below("resolv.conf"), Outside is null ? "" : $"nameserver {Outside.Address}\n");
        _dns = new DnsServer(host.Networks, host.Thread, logger, Below("resolv.conf"));
        var launcher = new IngressLauncher(Below("http-logs"), Path.GetFileName(Directory), [], IngressNode.Program);
        _http = new Ingress(
            Below("http"), launcher, (_, _) => Task.FromResult<byte[]?>(null),
            (_, _) => Task.FromResult<string?>(null), new OpenPorts(), logger);
        _ipv6 = new Ipv6Ports(host.Thread, _ => false, logger);
        _endpoints = new EndpointTable(host.Networks, host.Thread);
        _dataPlane = new DataPlane(Below("dataplane"), host.Address, host.Networks, _endpoints, _dns, _http, _ipv6);
        builder.Network = hasOutside ? new BuildNetworks(_dataPlane, Engine.Users).AttachAsync : null;
        _table = new LocalTable(new LocalSurroundings(
            Below("local"), builder.Engine.Engine, builder.Images, _dataPlane, host.Thread, logger, _stopping.Token));
        UseCases = new MachineUseCases(
            _table, () => [], new RegistryOptions(), TimeProvider.System, new KeptImages(() => [], () => []),
            Builder.Cache);
    }

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("orc-machine-").FullName;

    public MachineUseCases UseCases { get; }

    /// <summary>A second host, which is the machine's name server. Steps of builds can reach it.</summary>
    public LabHost? Outside { get; }

    public BuilderLab Builds => _builder;

    public NodeNetworks Networks => _dataPlane.Networks;

    public ContainerEngine Engine => _builder.Engine.Engine;

    public ImageBuilder Builder => _builder.Builder;

    /// <summary>Skips the test if root privileges or the needed programs are missing.</summary>
    public static async Task<MachineLab> OpenAsync(bool hasOutside = false)
    {
        var lab = new MachineLab(await BuilderLab.OpenAsync(), hasOutside);
        lab._table.Load();
        await lab._dataPlane.RecoverAsync([]);
        return lab;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _table.Dispose();
        await _builder.DisposeAsync();
        _dataPlane.Dispose();
        _endpoints.Dispose();
        await _ipv6.DisposeAsync();
        await _http.DisposeAsync();
        await _dns.DisposeAsync();
        await _network.DisposeAsync();
        _stopping.Dispose();
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    private string Below(string name) => Path.Combine(Directory, name);
}
