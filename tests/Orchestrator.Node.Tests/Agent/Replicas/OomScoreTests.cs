using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class OomScoreTests
{
    private const long Mebibyte = 1 << 20;

    [Theory]
    [InlineData(0, 0, 500)]
    [InlineData(200, 0, 400)]
    [InlineData(1500, 0, 1)]
    [InlineData(9000, 0, 1)]
    [InlineData(200, 300, 700)]
    [InlineData(0, 900, 1000)]
    [InlineData(200, -100, -100)]
    public void A_reservation_lowers_the_score(long reservedMiB, int written, int score)
    {
        var spec = new ServiceSpec
        {
            Container = new ContainerSpec { OomScoreAdj = written },
            Reservations = new() { MemoryBytes = reservedMiB * Mebibyte },
        };

        Assert.Equal(score, OomScores.Of(spec, 2000 * Mebibyte));
    }
}
