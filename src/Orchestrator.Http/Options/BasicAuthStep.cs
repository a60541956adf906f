using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Passwords;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>basic_auth</c>.</summary>
internal sealed class BasicAuthStep(BasicAuth auth, Func<string, Task<byte[]?>> secrets) : RouteStep
{
    private static readonly HeaderEdit s_removal = HeaderEdit.Set("Authorization", "");

    private readonly PasswordCheck _check = new();

    private readonly OwnAnswer _prompt = OwnAnswer.Text(
        401, "401: a name and a password are needed\n",
        HeaderEdit.Set("WWW-Authenticate", $"Basic realm=\"{(auth.Realm.Length > 0 ? auth.Realm : "restricted")}\""));

    private UserTable? _users;

    public override async ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        if (_users is null && await secrets(auth.Users.Version) is { } content)
            _users ??= UserTable.ParseForRoute(auth.Users.Name, content);
        if (_users is null)
            return OwnAnswer.Because(503, "the users of the route have not arrived yet", 1);
        try
        {
            var header = Encoding.Latin1.GetString(request.Head.Value("authorization"u8));
            return await _check.FindUserAsync(_users, header, default) is { } user ? Admit(user, header, edits)
                : _prompt;
        }
        catch (TimeoutException e)
        {
            return OwnAnswer.Because(429, e.Message, 1);
        }
    }

    private OwnAnswer? Admit(string user, string header, RouteEdits edits)
    {
        // A kept header is written anew, so that the service gets no second one with an unchecked name.
        edits.RequestHeaders.Add(auth.KeepHeader ? HeaderEdit.Set("Authorization", header) : s_removal);
        if (auth.UserHeader.Length > 0)
            edits.RequestHeaders.Add(HeaderEdit.Set(auth.UserHeader, user));
        return null;
    }
}
