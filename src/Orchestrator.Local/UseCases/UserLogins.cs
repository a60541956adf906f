using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Local.UseCases;

/// <summary>Makes pulls and pushes use the login that the user gives, and not that of the cluster.</summary>
internal static class UserLogins
{
    /// <param name="registries">The settings of this machine.</param>
    /// <param name="image">The image. The login is sent only to its registry.</param>
    /// <param name="login">The login of the user; null: the cluster's login is used.</param>
    public static RegistryOptions With(this RegistryOptions registries, ImageReference image, RegistryLogin? login) =>
        login is null ? registries : registries with
        {
            // Give the user's login only to the image's own registry. Other registries are mirrors, which have logins
            // of their own.
            FindCredentials = (registry, cancellation) => registry == image.Registry
                ? new(Read(login)) : registries.FindCredentials(registry, cancellation),
            LendsLogins = false,
        };

    private static RegistryCredentials Read(RegistryLogin login) => new(login.Username, login.Password)
    {
        IdentityToken = login.IdentityToken.Length > 0 ? login.IdentityToken : null,
        RegistryToken = login.RegistryToken.Length > 0 ? login.RegistryToken : null,
    };
}
