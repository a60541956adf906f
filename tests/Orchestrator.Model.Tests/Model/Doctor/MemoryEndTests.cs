using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class MemoryEndTests
{
    [Theory]
    [InlineData(false, "out of memory at its limit of 256 MiB")]
    [InlineData(true, "out of memory, because its node had none left")]
    public void The_limit_is_blamed_only_if_the_replica_has_met_it(bool nodeLacked, string cause)
    {
        var ended = new Replica
        {
            Spec = new ServiceSpec { Limits = new() { MemoryBytes = 256 << 20 } },
            Observed = new Observed { OomKilled = true, NodeLackedMemory = nodeLacked },
        };

        Assert.Equal(cause, SlotCheck.EndOf(ended));
    }
}
