using Orchestrator.Compose;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class SchemaFileTests
{
    [Fact]
    public async Task The_schema_of_compose_files_needs_no_login()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();

        using var answer =
            await cluster.Http(null).GetAsync(new Uri("/compose.schema.json", UriKind.Relative), ServerGroup.Deadline);

        Assert.Equal("application/json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(ComposeSchema.Read(), await answer.Content.ReadAsStringAsync(ServerGroup.Deadline));
    }
}
