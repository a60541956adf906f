using System.Net;
using Orchestrator.Agent.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

public sealed class ConnectionLookTests
{
    [Fact]
    public async Task Many_who_ask_together_share_one_reading()
    {
        var readings = 0;
        var busy = IPAddress.Parse("10.160.16.5");
        var look = new ConnectionLook(asked =>
        {
            Interlocked.Increment(ref readings);
            return Task.FromResult<IReadOnlySet<IPAddress>>(asked.Where(busy.Equals).ToHashSet());
        });
        var answers = await Task.WhenAll(Enumerable.Range(2, 100).Select(i => look.IsConnectedAsync(IPAddress.Parse($"10.160.16.{i}"))));
        Assert.Equal([3], answers.Index().Where(a => a.Item).Select(a => a.Index));
        Assert.InRange(readings, 1, 10);
        Assert.True(await look.IsConnectedAsync(busy));
    }
}
