using Orchestrator.Engine.Building;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Local.Builds;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Agent.Endpoints;
using Orchestrator.Tests.DockerApi;
using Orchestrator.Tests.Engine.Building;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

[Collection(nameof(DnsServerTests))]
[AfterGate]
public sealed class BuildEgressTests
{
    [Fact]
    public async Task A_step_reaches_only_listed_names_and_no_other_container_of_the_machine()
    {
        await using var lab = await MachineLab.OpenAsync(hasOutside: true);
        await using var names = new OutsideNames(lab.Outside!) { Addresses = [lab.Outside!.Address] };
        var near = await lab.Networks.AttachAsync(
            "near", [new NetworkJoin(LocalNetworks.IdOf(""))], null, TestContext.Current.CancellationToken);
        using var outside = new NamedServer(lab.Outside.NetnsPath, "far");
        using var neighbour = new NamedServer(near.NetnsPath, "near");
        string[] addresses = [$"{lab.Outside.Address}", $"{near.Outward}"];

        Assert.Equal("yes yes", await ReachAsync(lab, null, addresses));
        Assert.Equal("no no", await ReachAsync(lab, ["a.test"], addresses));
        Assert.Equal("yes no", await ReachAsync(lab, [addresses[0]], addresses));
        Assert.Equal("no yes", await ReachAsync(lab, ["a.test:80"], "b.test", "a.test"));
    }

    [Fact]
    public async Task A_step_without_a_list_looks_up_any_name()
    {
        await using var lab = await MachineLab.OpenAsync(hasOutside: true);
        await using var names = new OutsideNames(lab.Outside!) { Addresses = [lab.Outside!.Address] };
        using var outside = new NamedServer(lab.Outside.NetnsPath, "far");

        Assert.Equal("yes", await ReachAsync(lab, null, "b.test"));
    }

    [Fact]
    public async Task A_step_with_a_list_cannot_have_the_network_of_the_machine()
    {
        await using var lab = await MachineLab.OpenAsync(hasOutside: true);

        var failure = await lab.Builds.FailureAsync("RUN --network=host true", with: request => With(request, []));

        Assert.Contains("egress list", failure, StringComparison.Ordinal);
    }

    private static async Task<string> ReachAsync(MachineLab lab, string[]? list, params string[] hosts)
    {
        var calls = hosts.Select(host => $"$(nc {host} 80 </dev/null >/dev/null && echo yes || echo no)");
        var image = await lab.Builds.BuildAsync(
            $"RUN echo {string.Join(' ', calls)} >/reached", with: request => With(request, list));
        return BuilderLab.Read(image, "/reached").Trim();
    }

    private static BuildRequest With(BuildRequest request, string[]? list)
    {
        var egress = list is null ? null : new EgressList { Allowed = { list } };
        var options = new BuildOptions { Dockerfile = request.Dockerfile, Egress = egress };
        return new RequestedBuild(options, new RegistryOptions()).ToRequest();
    }
}
