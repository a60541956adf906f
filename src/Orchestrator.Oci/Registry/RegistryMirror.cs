namespace Orchestrator.Oci.Registry;

/// <summary>A server that has copies of a registry's images.</summary>
/// <param name="Registry">The registry, named as in <see cref="ImageReference.Registry"/>.</param>
public sealed record RegistryMirror(string Registry, RegistryAddress Address)
{
    public const string Accepted = "REGISTRY=http[s]://HOST[:PORT][/PATH], as in docker.io=https://mirror.lan";

    /// <summary>Parses "docker.io=https://mirror.lan"; null if it is invalid. Without a registry, the mirror is for
    /// docker.io.</summary>
    public static RegistryMirror? Parse(string text)
    {
        var scheme = text.IndexOf("://", StringComparison.Ordinal);
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var (registry, address) = equals >= 0 && equals < scheme
            ? (text[..equals], text[(equals + 1)..]) : (ImageReference.DefaultRegistry, text);
        return !registry.Contains('/', StringComparison.Ordinal)
            && ImageReference.TryParse($"{registry}/x", out var image, out _) && image.Repository is "x" or "library/x"
            && RegistryAddress.Parse(address) is { } parsed ? new RegistryMirror(image.Registry, parsed) : null;
    }

    /// <summary>Returns the name that an image of the registry has at the mirror.</summary>
    public ImageReference NameOf(ImageReference image) => image.At(Address.Server.Authority, Address.Prefix);
}
