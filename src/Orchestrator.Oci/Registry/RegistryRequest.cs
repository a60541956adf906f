namespace Orchestrator.Oci.Registry;

internal enum RegistryAccess
{
    Pull,
    Push,

    /// <summary>Only checks the credentials.</summary>
    Login,
}

/// <summary>The purpose of a request. It determines the authorization, and error messages name it.</summary>
/// <param name="Blob">The requested blob; null for a manifest.</param>
internal sealed record RegistryPurpose(ImageReference Image, RegistryAccess Access, Digest? Blob = null)
{
    /// <summary>The place at which the request goes on after a redirect; null if it is at the image's registry.
    /// </summary>
    public RedirectTarget? Target { get; init; }

    public string Scope => Access switch
    {
        RegistryAccess.Login => "",
        RegistryAccess.Push => $"repository:{Image.Repository}:pull,push",
        _ => $"repository:{Target?.Repository ?? Image.Repository}:pull",
    };

    /// <summary>The command that stores the login for this request, for messages.</summary>
    public string LoginCommand => $"`orc login {Target?.Registry ?? Image.Registry}`";

    public RegistryException Fail(RegistryFailure failure, string cause, System.Net.HttpStatusCode? status = null, Exception? inner = null) =>
        new(failure, Image, Blob, cause, status, inner);
}
