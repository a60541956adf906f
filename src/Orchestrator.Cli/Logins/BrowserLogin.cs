using System.Net;
using System.Text;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Logins;

/// <summary>Logs in at an OpenID Connect provider, which sends the browser back to a port of this machine.</summary>
internal sealed class BrowserLogin(Session session, Auth.AuthClient auth)
{
    public const int Port = 4604;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(5);

    public async Task<IssuedLogin> RunAsync(long port, CancellationToken cancellation)
    {
        using var listener = Listen(port);
        var redirect = $"http://127.0.0.1:{port}/callback";
        var begun = await auth.BeginOidcAsync(new() { RedirectUri = redirect }, cancellationToken: cancellation);
        session.Error.WriteLine($"Log in at: {Text.OneLine(begun.Url)}");
        Browser.Open(session, begun.Url);
        var code = ReceiveCodeAsync(listener, begun.State);
        await await Task.WhenAny(code, Task.Delay(s_patience, cancellation));
        if (!code.IsCompleted)
            throw new RefusedException(
                $"no browser has come back to {redirect}; does the provider allow this address?");
        var request = new FinishOidcRequest { RedirectUri = redirect, Code = await code, Verifier = begun.Verifier };
        return await auth.FinishOidcAsync(request, cancellationToken: cancellation);
    }

    private static HttpListener Listen(long port)
    {
        try
        {
            var listener = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
            listener.Start();
            return listener;
        }
        catch (HttpListenerException e)
        {
            throw new RefusedException($"port {port} cannot be opened ({e.Message}); choose another one with --port");
        }
    }

    private static async Task<string> ReceiveCodeAsync(HttpListener listener, string state)
    {
        HttpListenerContext call;
        while ((call = await listener.GetContextAsync()).Request.QueryString["state"] != state)
            Answer(call, 400, "This page does not belong to the login that orc has begun.");
        var query = call.Request.QueryString;
        Answer(call, 200, "You can close this page, and return to the terminal.");
        return query["code"] ?? throw new RefusedException(
            Text.OneLine($"the provider has refused the login: {query["error"]} {query["error_description"]}"));
    }

    private static void Answer(HttpListenerContext call, int status, string text)
    {
        (call.Response.StatusCode, call.Response.ContentType) = (status, "text/plain");
        call.Response.Close(Encoding.UTF8.GetBytes(text), willBlock: true);
    }
}
