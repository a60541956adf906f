using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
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
        var maker = new AccessProposals(store, proposals).Record(LoginKind.Registry, request.Name, caller);
        await proposals.CommitAsync(caller.Actor, cancellation, maker.Prepend(new Operation { PutRegistryUser = put }));
        return store.State.Registry.Users.GetValueOrDefault(request.Name) is { } user
            ? new() { User = Shown(user), Password = password }
            : throw Refusals.Precondition($"user {request.Name} was removed at the same time");
    }

    public async Task<DeleteRegistryUserResponse> RemoveAsync(
        string name, Caller caller, CancellationToken cancellation)
    {
        await proposals.CommitAsync(
            caller.Actor, cancellation, new Operation { RemoveRegistryUser = new() { Name = name } });
        return new();
    }

    private static RegistryUser Shown(RegistryUser user)
    {
        var shown = user.Clone();
        (shown.PasswordHash, shown.OldPasswordHash) = (ByteString.Empty, ByteString.Empty);
        return shown;
    }
}
