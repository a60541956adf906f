using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

public static class TokenCheck
{
    /// <summary>
    /// Returns the role that a join token grants, or null if it is no token of this cluster. Hashes are compared in
    /// constant time.
    /// </summary>
    public static Role? RoleOf(string token, Cluster cluster)
    {
        if (!JoinToken.TryParse(token, out var parsed, out _))
            return null;
        var hash = parsed.Hash();
        var expected = parsed.Role == Role.Server ? cluster.ServerTokenHash : cluster.AgentTokenHash;
        return CryptographicOperations.FixedTimeEquals(hash, expected.Span) ? parsed.Role : null;
    }

    /// <summary>
    /// Returns the role that a join token grants, or null if it is no valid token of this cluster. The cluster's
    /// permanent tokens are valid, and so are the tokens in <paramref name="access"/> until they expire.
    /// </summary>
    public static Role? RoleOf(string token, Cluster cluster, AccessRecords access, long nowMs) =>
        RoleOf(token, cluster) ?? (RecordOf(token, access) switch
        {
            null => null,
            { ExpiresMs: > 0 and var end } when end <= nowMs => null,
            { Joins: CredentialKind.CredentialServer } => Role.Server,
            _ => Role.Agent,
        });

    /// <summary>
    /// Returns the record of a token that an administrator has made, or null if there is none, as for permanent tokens.
    /// </summary>
    public static IssuedToken? RecordOf(string token, AccessRecords access)
    {
        if (!JoinToken.TryParse(token, out var parsed, out _))
            return null;
        var hash = parsed.Hash();
        return access.Tokens.Values.FirstOrDefault(t => CryptographicOperations.FixedTimeEquals(hash, t.Hash.Span));
    }

    public static ByteString Hash(JoinToken token) => ByteString.CopyFrom(token.Hash());
}
