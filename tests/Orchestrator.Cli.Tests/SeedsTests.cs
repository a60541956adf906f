using System.Collections.Concurrent;
using CsCheck;
using Xunit;

namespace Orchestrator.Tests;

public sealed class SeedsTests
{
    private const int Inputs = 200;

    [Fact]
    public void A_property_gets_the_same_distinct_inputs_on_any_number_of_threads()
    {
        Assert.Equal(Draw(threads: 1), Draw(threads: 4));
        Assert.Equal(Inputs, Draw(threads: 1).Distinct().Count());
    }

    private static List<Guid> Draw(int threads)
    {
        var drawn = new ConcurrentBag<Guid>();
        Gen.Guid.Seeded().Sample(drawn.Add, iter: Inputs, threads: threads);
        return [.. drawn.Order()];
    }
}
