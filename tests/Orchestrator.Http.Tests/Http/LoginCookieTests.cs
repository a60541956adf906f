using Xunit;

namespace Orchestrator.Tests.Http;

public sealed class LoginCookieTests
{
    private const string Preview = "http://preview.test/", Other = "http://web.test/";
    private const string Bearer = "Authorization: Bearer own";
    private const string File = """
        services:
          web:
            image: web
            x-orc-http:
              - {host: preview.test, port: 80, basic_auth: orc-preview-users}
              - {host: web.test, port: 80, basic_auth: users}
        secrets: {users: {file: users.htpasswd}, orc-preview-users: {file: users.htpasswd}}
        """;

    [Theory, InlineData(1), InlineData(2)]
    public async Task After_the_password_of_a_preview_a_page_can_send_its_own_token(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        Assert.Null((await stack.AskAsync(Preview, RoutedStack.WrongLogin))["set-cookie"]);
        Assert.Null((await stack.AskAsync(Other, RoutedStack.Login))["set-cookie"]);
        Assert.Equal(401, (await stack.AskAsync(Preview, Bearer, "Cookie: orc_preview=00")).Status);

        var cookie = "Cookie: a=b; " + (await stack.AskAsync(Preview, RoutedStack.Login))["set-cookie"]!.Split(';')[0];

        Assert.Equal("Bearer own", (await stack.AskAsync(Preview, Bearer, cookie)).Seen("authorization"));
        Assert.Null((await stack.AskAsync(Preview, RoutedStack.Login, cookie)).Seen("authorization"));
        Assert.Equal(401, (await stack.AskAsync(Other, Bearer, cookie)).Status);
    }
}
