using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Registries;

/// <summary>Finds the login that `docker login` has stored for this user.</summary>
internal static class UserLogin
{
    /// <returns>The login, or null if the user has none for the image's registry.</returns>
    public static async Task<RegistryLogin?> FindAsync(
        Session session, ImageReference image, CancellationToken cancellation)
    {
        var login = await DockerCredentials.Of(session).FindAsync(image.Registry, cancellation);
        return login is null ? null : new RegistryLogin
        {
            Username = login.Username,
            Password = login.Password,
            IdentityToken = login.IdentityToken ?? "",
            RegistryToken = login.RegistryToken ?? "",
        };
    }
}
