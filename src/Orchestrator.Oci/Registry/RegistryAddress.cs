namespace Orchestrator.Oci.Registry;

/// <summary>The address of a registry. All its repositories can be below a common path.</summary>
/// <param name="Server">The scheme, the host, and the port.</param>
/// <param name="Prefix">The path before each repository, such as "proxy/"; or empty.</param>
public sealed record RegistryAddress(Uri Server, string Prefix)
{
    /// <summary>The server in the name of an image. A host name without a dot gets its port, because it would otherwise
    /// be a part of a repository at docker.io.</summary>
    public string Registry =>
        Server.Authority.AsSpan().ContainsAny('.', ':') ? Server.Authority : $"{Server.Authority}:{Server.Port}";

    /// <summary>Parses an address such as "https://registry.lan:5000/proxy"; null if it is invalid.</summary>
    public static RegistryAddress? Parse(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https")
            || (address.UserInfo + address.Query + address.Fragment).Length > 0)
            return null;
        var path = address.AbsolutePath.Trim('/');
        // Some programs need the API's path /v2 in this address, so users may write it here, too.
        path = path == "v2" ? "" : path.StartsWith("v2/", StringComparison.Ordinal) ? path[3..] : path;
        if (path.Length > 0 && !ImageReference.IsRepository(path))
            return null;
        var server = new Uri(address.GetLeftPart(UriPartial.Authority));
        return new RegistryAddress(server, path.Length > 0 ? path + "/" : "");
    }
}
