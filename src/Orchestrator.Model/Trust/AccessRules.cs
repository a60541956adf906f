using Orchestrator.Model.State;

namespace Orchestrator.Model.Trust;

/// <summary>
/// Checks the names of join tokens, administrators and revocations, and limits their sizes and numbers.
/// </summary>
public static class AccessRules
{
    public const int TokensMost = 100, AdministratorsMost = 1000;

    public const string ServersAdministrator = AccessRecords.ServersAdministrator;

    private const int NameMost = 64, NoteMost = 200, HashBytes = 32;

    internal static string? Error(ChangeAccess change) => change.KindCase switch
    {
        ChangeAccess.KindOneofCase.AddToken => Error(change.AddToken),
        ChangeAccess.KindOneofCase.SetPermanentToken => Error(change.SetPermanentToken),
        ChangeAccess.KindOneofCase.PutAdministrator => NameError(change.PutAdministrator.Name),
        ChangeAccess.KindOneofCase.Revoke => Error(change.Revoke),
        _ => null,
    };

    private static string? Error(IssuedToken token) =>
        token.Id.Length is 0 or > NameMost || token.Hash.Length != HashBytes ? "the join token has no id or no hash"
        : token.Note.Length > NoteMost || token.Note != ShortText.Line(token.Note, NoteMost)
            ? $"the note of a join token must be one line of at most {NoteMost} characters"
        : JoinsError(token.Joins);

    private static string? Error(PermanentToken change) =>
        change.Token.Length > 0 != (change.Hash.Length == HashBytes) ? "the join token has no hash"
        : JoinsError(change.Joins);

    private static string? JoinsError(CredentialKind joins) =>
        joins is CredentialKind.CredentialAgent or CredentialKind.CredentialServer
            ? null : "a join token must be for agents or for servers";

    private static string? NameError(string name) =>
        name == ServersAdministrator
            ? $"the name {ServersAdministrator} belongs to the contexts that servers write; choose another one"
        : name.Length is 0 or > NameMost || !name.All(c => char.IsAsciiLetterOrDigit(c) || "_.-@".Contains(c))
            ? $"administrator '{ShortText.Line(name, NameMost)}': the name must be 1 to {NameMost} letters, digits, "
                + "'_', '.', '-' or '@'"
        : null;

    private static string? Error(Revocation revocation) => revocation.Kind switch
    {
        CredentialKind.CredentialCertificate =>
            SerialNumbers.IsValid(revocation.Name) ? null
                : "a serial number of this cluster has up to 32 hexadecimal digits, or 40 that begin with 11 or 12",
        CredentialKind.CredentialAdmin or CredentialKind.CredentialAgent or CredentialKind.CredentialServer =>
            revocation.Name.Length is > 0 and <= NameMost ? null : "the revoked holder has no valid name",
        _ => "the change revokes a certificate of an unknown kind",
    };
}
