using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Images;

/// <summary>
/// Manages the users of the cluster's registry. The server makes their passwords, and the state has only hashes.
/// </summary>
internal sealed class RegistryAccounts(ReplicatedStore store, Proposals proposals)
{
    // A password has so many random bytes that nobody can guess it from its hash. So the hash needs no salt.
    private const int PasswordBytes = 20;

    public static ListRegistryUsersResponse List(ClusterState state) =>
        new() { Users = { state.Registry.Users.Values.Select(Shown) } };

    public async Task<AddRegistryUserResponse> AddAsync(
        AddRegistryUserRequest request, Caller caller, CancellationToken cancellation)
    {
        var password = Base32.Encode(RandomNumberGenerator.GetBytes(PasswordBytes));
        var put = new PutRegistryUser
        {
            Name = request.Name,
            PasswordHash = ByteString.CopyFrom(RegistryAccess.HashOf(password)),
            Right = request.Right,
            LivesMs = request.LivesMs,
            Rotate = request.Rotate,
        };
        var state = await ProposeAsync(new() { PutRegistryUser = put }, caller, cancellation);
        return state.Registry.Users.GetValueOrDefault(request.Name) is { } user
            ? new() { User = Shown(user), Password = password }
            : throw Refusals.Precondition($"user {request.Name} was removed at the same time");
    }

    public async Task<DeleteRegistryUserResponse> RemoveAsync(
        string name, Caller caller, CancellationToken cancellation)
    {
        await ProposeAsync(new() { RemoveRegistryUser = new() { Name = name } }, caller, cancellation);
        return new();
    }

    private async Task<ClusterState> ProposeAsync(Operation operation, Caller caller, CancellationToken cancellation)
    {
        var result = await proposals.ProposeAsync(operation, "", caller.Actor, cancellation);
        return result.Refusal is null ? store.State : throw Refusals.Of(result.Refusal);
    }

    private static RegistryUser Shown(RegistryUser user)
    {
        var shown = user.Clone();
        (shown.PasswordHash, shown.OldPasswordHash) = (ByteString.Empty, ByteString.Empty);
        return shown;
    }
}
