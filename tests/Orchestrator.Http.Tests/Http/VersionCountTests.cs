using Microsoft.AspNetCore.Http;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Http;

public sealed class VersionCountTests
{
    [Fact]
    public async Task Each_version_is_counted_with_the_answers_of_its_own_replicas()
    {
        await using var node = new TestIngress();
        string[] replicas = [await node.RunAsync(Answer(200)), await node.RunAsync(Answer(500))];
        await node.SetAsync(Web(node, (replicas[0], 7), (replicas[1], 9)));
        var (client, failed) = (node.Client(), 0);

        for (var i = 0; i < 40; i++)
        {
            using var answer = await client.GetAsync(new Uri("http://shop/"), TestIngress.Cancellation);
            failed += answer.IsSuccessStatusCode ? 0 : 1;
        }

        await node.LogAsync(40);
        await node.SetAsync(Web(node, (replicas[0], 7)));
        Assert.Equal(
            [(7UL, 40L - failed, 0L), (9UL, failed, failed)],
            node.Ingress.Versions.Select(version => (version.SpecRevision, version.Requests, version.Errors)).Order());
    }

    [Fact]
    public async Task Counters_end_with_their_versions_and_services()
    {
        await using var node = new TestIngress();

        for (var revision = 1UL; revision <= 20; revision++)
            await node.SetAsync(Web(node, (TestIngress.Nobody, revision)));

        Assert.Equal([18UL, 19UL, 20UL], node.Ingress.Versions.Select(version => version.SpecRevision).Order());
        await node.SetAsync();
        Assert.Empty(node.Ingress.Versions);
    }

    private static RequestDelegate Answer(int status) => context =>
    {
        context.Response.StatusCode = status;
        return Task.CompletedTask;
    };

    private static ServiceEndpoint Web(TestIngress node, params (string Address, ulong Revision)[] replicas)
    {
        var web = node.Service("shop/web", "shop");
        web.Networks[0].Backends.Add(
            replicas.Select(replica => new Backend { Address = replica.Address, SpecRevision = replica.Revision }));
        return web;
    }
}
