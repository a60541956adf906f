using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Users;
using Orchestrator.Transport;
using OtpNet;
using QRCoder;

namespace Orchestrator.Control.Users;

/// <summary>Invitations, and logins with a password and the code of an authenticator app.</summary>
internal sealed class PasswordLogins(
    ReplicatedStore store, Logins logins, LoginLimits limits, Func<DataKey> key, TimeProvider time)
{
    private readonly PasswordHashes _hashes = new();

    public async Task<IssuedLogin> LogInAsync(LogInRequest request, Caller caller, CancellationToken cancellation)
    {
        var name = ShortText.Line(request.User.Trim().ToLowerInvariant(), AccountRules.NameMost);
        var user = store.State.Accounts.Users.GetValueOrDefault(name);
        // An unknown name is not recorded, because people type their password into the wrong field.
        caller.Actor.Call?.Action = $"{(request.NewPassword.Length > 0 ? "change the password of" : "log in as")} "
            + (user?.Name ?? "an unknown user");
        var dataKey = key();
        limits.Count(caller, name);
        if (!await _hashes.VerifyAsync(user?.Credentials.PasswordHash ?? "", request.Password)
            || !limits.CountCode(name) || FindStep(user!, request.Code, dataKey) is not { } step)
            throw Refusals.Unauthenticated("the user name, the password or the code is wrong");
        var hash = request.NewPassword.Length > 0 ? await HashAsync(request.NewPassword) : "";
        return await BeginSessionAsync(user!, step, hash, caller, cancellation);
    }

    public Task<InvitedUser> ReadInvitationAsync(InvitationRequest request, Caller caller, CancellationToken _)
    {
        var user = FindInvited(request.Invitation, caller);
        var secret = Base32Encoding.ToString(OpenTotp(user, key()));
        var uri = new OtpUri(OtpType.Totp, secret, user.Name, $"Orchestrator {store.State.Cluster!.Id[..6]}");
        using var code = QRCodeGenerator.GenerateQrCode(uri.ToString(), QRCodeGenerator.ECCLevel.L);
        var rows = code.ModuleMatrix.Select(row => string.Concat(row.Cast<bool>().Select(dark => dark ? '1' : '0')));
        limits.NoteSuccess(caller);
        return Task.FromResult(new InvitedUser { Name = user.Name, TotpKey = secret, QrRows = { rows } });
    }

    public async Task<IssuedLogin> AcceptAsync(InvitationRequest request, Caller caller, CancellationToken cancellation)
    {
        var user = FindInvited(request.Invitation, caller);
        var step = FindStep(user, request.Code, key())
            ?? throw Refusals.Unauthenticated("the code is wrong; check the key and the clock of your authenticator");
        return await BeginSessionAsync(user, step, await HashAsync(request.Password), caller, cancellation);
    }

    private Task<string> HashAsync(string password) =>
        AccountRules.PasswordError(password) is { } error ? throw Refusals.Invalid(error) : _hashes.HashAsync(password);

    private async Task<IssuedLogin> BeginSessionAsync(
        User user, long step, string newHash, Caller caller, CancellationToken cancellation)
    {
        if (user.IsUnconfirmed)
            throw Refusals.Denied(RestingRecords.ExplainUser(user.Name));
        if (step <= user.Credentials.UsedStep)
            throw Refusals.Unauthenticated("this code was already used; wait for the next one");
        var use = new UseCode
        {
            User = user.Name, Step = step, InvitationHash = user.Credentials.InvitationHash,
            PasswordHash = user.Credentials.PasswordHash, NewPasswordHash = newHash,
        };
        var session = new Login { Kind = LoginKind.Password, Name = user.Name };
        var issued =
            await logins.BeginSessionAsync(session, caller, cancellation, new ChangeAccounts { UseCode = use });
        limits.NoteSuccess(caller, user.Name);
        return issued;
    }

    private User FindInvited(string invitation, Caller caller)
    {
        limits.Count(caller);
        var (token, nowMs) =
            (AccessToken.Parse(AccessToken.Invitation, invitation), time.GetUtcNow().ToUnixTimeMilliseconds());
        return store.State.Accounts.Users.Values.FirstOrDefault(
                user => user.InvitedUntilMs > nowMs && token?.HasHash(user.Credentials.InvitationHash.Span) == true)
            ?? throw Refusals.Unauthenticated(
                "the invitation is unknown, used or expired; an owner makes a new one with `orc user reset`");
    }

    private long? FindStep(User user, string code, DataKey dataKey) => new Totp(OpenTotp(user, dataKey)).VerifyTotp(
        time.GetUtcNow().UtcDateTime, code.Replace(" ", "", StringComparison.Ordinal), out var step,
        VerificationWindow.RfcSpecifiedNetworkDelay) ? step : null;

    private static byte[] OpenTotp(User user, DataKey dataKey) => dataKey.Open(user.Credentials.Totp)
        ?? throw Refusals.Precondition("the authenticator's key cannot be read; an owner must run `orc user reset`");
}
