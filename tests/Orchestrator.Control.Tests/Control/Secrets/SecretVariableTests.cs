using System.Text;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Secrets;

[AfterGate]
public sealed class SecretVariableTests
{
    private const string Uses = """secrets: [db], x-orc-secret-environment: {URL: 'pg://a:{{secret "db"}}@db'}""";
    private const string Declares = "secrets: {db: {environment: DB} }";

    [Fact]
    public async Task No_answer_of_any_call_has_the_value()
    {
        const string Marker = "marker-of-the-password";
        await using var cluster = await TeamCluster.StartAsync();
        var shop = cluster.Shop($"{Uses}, environment: {{URL: 'pg://a:${{DB}}@db'}}", Declares);
        shop.Environment["DB"] = Marker;
        var answers = new StringBuilder($"{await cluster.Owner.AskAsync("Api/PlanCompose", shop)}");
        answers.Append(await cluster.Owner.AskAsync("Api/ApplyCompose", shop));

        foreach (var (method, request, _, _) in MethodCases.All.Where(IsReading))
            answers.Append((await cluster.Owner.TryAsync(method, request)).Text);
        answers.Append(await cluster.Owner.AskAsync("Api/ExportStack", "'stack':'shop','withText':true"));

        Assert.Contains("secretEnvironment", $"{answers}");
        Assert.DoesNotContain(Marker, $"{answers}");
        Assert.DoesNotContain(Convert.ToBase64String(Encoding.UTF8.GetBytes(Marker)), $"{answers}");
    }

    [Theory]
    [InlineData("a\0b", "is no text")]
    [InlineData(null, "longer than a variable can be")]
    public async Task A_content_that_no_variable_can_hold_is_refused(string? content, string reason)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var shop = cluster.Shop(Uses, "secrets: {db: {file: db} }");
        shop.Files["db"] = content ?? new string('x', 200_000);

        var refusal = await cluster.Owner.RefusedAsync("Api/ApplyCompose", shop, StatusCode.InvalidArgument);

        Assert.StartsWith("service web: x-orc-secret-environment.URL: ", refusal);
        Assert.Contains(reason, refusal);
        Assert.Empty(cluster.State.Stacks);
    }

    private static bool IsReading((string Method, string Request, string Least, string Place) call) =>
        call.Method.Split('/')[^1] is var name && name != "Logs"
        && Array.Exists(["List", "Get", "Watch", "Read", "Export", "Why", "Examine", "Search"], name.StartsWith);
}
