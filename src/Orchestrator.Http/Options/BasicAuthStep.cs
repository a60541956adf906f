using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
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
    private LoginCookie? _cookie;

    public override async ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        if (edits.Forwarding.Preview is not null)
            return AdmitAs(PreviewRoutes.User, edits);
        if (_users is null && await secrets(auth.Users.Version) is { } content)
        {
            _cookie = auth.Users.Name == PreviewRoutes.Secret ? new LoginCookie(content) : null;
            _users ??= UserTable.ParseForRoute(auth.Users.Name, content);
        }
        if (_users is null)
            return OwnAnswer.Because(503, "the users of the route have not arrived yet", 1);
        try
        {
            var header = Encoding.Latin1.GetString(request.Head.Value("authorization"u8));
            var hasCookie = _cookie?.IsIn(request, edits.Destination.Preview) == true;
            if (await _check.FindUserAsync(_users, header, default) is not { } user)
                return hasCookie ? AdmitAs(PreviewRoutes.User, edits)
                    : PreviewPreflight.Answer(request, edits.Destination.Preview) ?? _prompt;
            _cookie?.Give(request, edits);
            return Admit(user, header, edits);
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
        return AdmitAs(user, edits);
    }

    private OwnAnswer? AdmitAs(string user, RouteEdits edits)
    {
        if (auth.UserHeader.Length > 0)
            edits.RequestHeaders.Add(HeaderEdit.Set(auth.UserHeader, user));
        return null;
    }
}
