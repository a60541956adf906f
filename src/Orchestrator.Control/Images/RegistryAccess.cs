using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Images;

/// <summary>Checks the passwords and rights of users of the cluster's registry.</summary>
internal static class RegistryAccess
{
    private const int TextMost = 1000;

    private static readonly byte[] s_none = new byte[SHA256.HashSizeInBytes];

    public static byte[] HashOf(string password) => SHA256.HashData(Encoding.UTF8.GetBytes(password));

    /// <summary>
    /// Returns the right of the user. An unknown user has none, and neither has one with a wrong or expired password.
    /// </summary>
    public static RegistryRight RightOf(ClusterState state, RegistryIdentity? identity, long nowMs)
    {
        if (identity is null || identity.Name.Length > TextMost || identity.Password.Length > TextMost)
            return RegistryRight.None;
        // The password is hashed and compared also for an unknown user. Otherwise the time of the answer would show
        // which names exist.
        var user = state.Registry.Users.GetValueOrDefault(identity.Name);
        var hash = HashOf(identity.Password);
        var isCurrent = IsEqual(hash, user?.PasswordHash) & (user?.ExpiresMs is 0 || nowMs < user?.ExpiresMs);
        var isOld = IsEqual(hash, user?.OldPasswordHash) & nowMs < user?.OldExpiresMs;
        var rests = state.Accounts.FindIssued(LoginKind.Registry, identity.Name)?.Rests() == true;
        return user is not null && !rests && (isCurrent | isOld) ? user.Right : RegistryRight.None;
    }

    /// <exception cref="RpcException">The user does not have the right.</exception>
    public static void Demand(ClusterState state, RegistryIdentity? identity, RegistryRight needed, long nowMs)
    {
        var right = RightOf(state, identity, nowMs);
        if (right == RegistryRight.None)
            throw new RpcException(new Status(StatusCode.Unauthenticated,
                "the cluster's registry does not know this user, or the password is wrong or has expired; "
                + "`orc registry user add` makes users and passwords, and `orc token adopt` lists resting ones"));
        if (right < needed)
            throw new RpcException(new Status(StatusCode.PermissionDenied,
                $"user {identity!.Name} may pull from the cluster's registry, but not change it; "
                + $"`orc registry user add {identity.Name} --rotate --push` allows it"));
    }

    private static bool IsEqual(byte[] hash, ByteString? known)
    {
        var expected = known is { Length: SHA256.HashSizeInBytes } ? known.Span : s_none;
        return CryptographicOperations.FixedTimeEquals(hash, expected);
    }
}
