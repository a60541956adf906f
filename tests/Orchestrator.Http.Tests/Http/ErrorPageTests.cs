using Xunit;

namespace Orchestrator.Tests.Http;

public sealed class ErrorPageTests
{
    private const string Browser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8";

    [Theory, InlineData(1), InlineData(2)]
    public async Task Only_a_browser_gets_the_page_of_the_route(int version)
    {
        await using var stack = await StartAsync(version);
        Assert.Equal(200, (await stack.AskAsync("http://own.test/", Browser)).Status);

        var (page, text) = (await AskDownAsync(stack, Browser), await AskDownAsync(stack, "Accept: */*"));

        Assert.Equal((503, "<h1>Back at noon</h1>"), (page.Status, page.Body));
        Assert.Equal(("text/html; charset=utf-8", "no-store"), (page["content-type"], page["cache-control"]));
        Assert.Equal("1", page["retry-after"]);
        Assert.Equal("503: no replica of the service is ready\n", text.Body);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_route_without_a_page_gets_the_usual_one_and_other_errors_stay_text(int version)
    {
        await using var stack = await StartAsync(version);

        var (page, unknown) =
            (await stack.AskAsync("http://plain.test/", Browser), await stack.AskAsync("http://no.test/", Browser));

        Assert.Contains("<h1>This site is not available at the moment</h1>", page.Body, StringComparison.Ordinal);
        Assert.Equal((503, "404: no route for no.test/\n"), (page.Status, unknown.Body));
    }

    private static Task<Reply> AskDownAsync(RoutedStack stack, string accept) =>
        stack.AskAsync("http://down.test/", accept);

    private static Task<RoutedStack> StartAsync(int version) => RoutedStack.StartAsync(
        """
        services:
          own: { image: a, x-orc-http: { host: own.test, port: 80, error_page: away } }
          down: { image: a, scale: 0, x-orc-http: { host: down.test, port: 80, error_page: away } }
          plain: { image: a, scale: 0, x-orc-http: { host: plain.test, port: 80 } }
        configs:
          away: { content: "<h1>Back at noon</h1>" }
        """,
        version);
}
