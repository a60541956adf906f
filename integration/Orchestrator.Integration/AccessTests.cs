using Xunit;

namespace Orchestrator.Integration;

public sealed class AccessTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task A_revoked_context_is_refused_and_other_contexts_work()
    {
        var context = Path.Combine(lab.Laptop, $"{Name}.json");
        (await lab.OrcAsync("cluster", "context", "create", Name, "--out", context)).Succeeded();
        (await lab.OrcAsync("--context", context, "node", "ls")).Succeeded();

        (await lab.OrcAsync("cluster", "revoke", "admin", Name)).Succeeded();

        await Wait.UntilAsync("the refusal", async () =>
            (await lab.OrcAsync("--context", context, "node", "ls")).Error.Contains("revoked on"));
        (await lab.OrcAsync("node", "ls")).Succeeded();
    }
}
