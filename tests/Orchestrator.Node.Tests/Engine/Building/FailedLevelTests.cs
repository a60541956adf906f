using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

public sealed class FailedLevelTests
{
    [Fact]
    public async Task A_failed_step_names_its_level()
    {
        await using var lab = await BuilderLab.OpenAsync();

        var failure = await lab.FailureAsync("RUN exit 3", with: each => each with { Isolation = IsolationLevel.User });

        Assert.Contains("ended with exit code 3 under the isolation user", failure, StringComparison.Ordinal);
    }
}
