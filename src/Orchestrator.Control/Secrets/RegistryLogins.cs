using System.Collections.Concurrent;
using System.Text;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Secrets;

/// <summary>
/// The logins for image registries, which servers and agents use to pull images. They do not belong to a stack. So a
/// new password needs no new deployment, and the next pull uses it.
/// </summary>
internal sealed class RegistryLogins(ReplicatedStore store, Func<DataKey> key, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, (string Version, RenewedLogin Helper)> _helpers = [];

    /// <summary>Returns the login for a registry, or null if there is none.</summary>
    /// <exception cref="Grpc.Core.RpcException">The login cannot be decrypted now.</exception>
    public async ValueTask<RegistryCredentials?> FindAsync(string registry, CancellationToken cancellation)
    {
        var secret = For(store.State, registry).MaxBy(s => s.CreatedMs);
        if (secret is null)
            return null;
        if (secret.Labels.TryGetValue(SecretRules.Helper, out var helper))
            return await HelperOf(secret, helper).FindAsync(cancellation);
        var password = key().Open(secret) ?? throw Refusals.Precondition(
            $"the login for {registry} cannot be read, because it was encrypted with a key that this server does not "
            + $"have; run `orc login {registry}` again");
        return new(secret.Labels[SecretRules.Username], Encoding.UTF8.GetString(password));
    }

    /// <summary>Returns the logins for a registry. Earlier releases saved them under each name of Docker Hub.</summary>
    public static IEnumerable<Secret> For(ClusterState state, string registry) => state.Secrets.Values.Where(s =>
        s is { Kind: SecretKind.Login, Newest: true }
        && ImageReference.NormalRegistry(s.Name) == ImageReference.NormalRegistry(registry));

    /// <summary>Checks a login at the registry before it is saved.</summary>
    /// <exception cref="Grpc.Core.RpcException">The registry refuses the login or cannot be reached.</exception>
    public static async Task CheckAsync(RegistryOptions options, CreateSecretRequest login, CancellationToken cancellation)
    {
        if (!login.Labels.TryGetValue(SecretRules.Username, out var username) || username.Length == 0 || username.Contains(':', StringComparison.Ordinal))
            throw Refusals.Invalid($"the login for {login.Name} needs a user name, which must have no colon");
        var credentials = login.Labels.TryGetValue(SecretRules.Helper, out var helper)
            ? await AskHelperAsync(helper, login.Name, cancellation)
            : new RegistryCredentials(username, login.Content.ToStringUtf8());
        using var registry = new RegistryClient(options with { FindCredentials = (_, _) => new(credentials) });
        try
        {
            if (!await registry.IsKnownAtAsync(login.Name, cancellation))
                throw Refusals.Precondition($"registry {login.Name} does not accept user {username} with this password");
        }
        catch (RegistryException e)
        {
            throw Refusals.Precondition(
                $"the login was not saved, because registry {login.Name} could not check it: {e.Message}");
        }
    }

    private static Task<RegistryCredentials> AskHelperAsync(string name, string registry, CancellationToken stop) =>
        RenewedLogin.IsName(name) ? new RenewedLogin(name, registry, TimeProvider.System).FindAsync(stop)
            : throw Refusals.Invalid(
                $"helper \"{ShortText.Line(name, 80)}\": expected the end of a program's name, such as ecr-login");

    // A new version of the login gets a new helper, so that `orc login` also drops the kept answer.
    private RenewedLogin HelperOf(Secret login, string name)
    {
        var made = (login.Version, new RenewedLogin(name, ImageReference.NormalRegistry(login.Name), time));
        return _helpers.AddOrUpdate(login.Name, made, (_, old) => old.Version == login.Version ? old : made).Helper;
    }
}
