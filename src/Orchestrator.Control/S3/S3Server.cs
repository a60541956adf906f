using Orchestrator.Model.Backups;

namespace Orchestrator.Control.S3;

/// <summary>The address of an S3 server, and the access key for it.</summary>
/// <param name="Endpoint">The URL of the server, or empty for Amazon. See also <see cref="S3Endpoints"/>.</param>
/// <param name="Location">The region, such as "eu-central-1", or empty for the default region.</param>
/// <param name="AccessKey">The id of the key.</param>
/// <param name="SecretKey">The secret part of the key.</param>
public sealed record S3Server(string Endpoint, string Location, string AccessKey, string SecretKey)
{
    private const string UsualRegion = "us-east-1";

    /// <summary>The third part of a temporary key, or empty for a permanent one.</summary>
    public string SessionToken { get; init; } = "";

    public string Region => Location.Length > 0 ? Location : UsualRegion;

    public string Url => Endpoint.Length > 0 ? Endpoint : $"https://s3.{Region}.amazonaws.com";

    public bool HasBucketInHost => S3Endpoints.HasBucketInHost(Endpoint);

    /// <summary>Returns the address of the server, without the name of the bucket.</summary>
    /// <exception cref="InvalidDataException">The URL is wrong, or does not fit the bucket.</exception>
    public Uri AddressFor(string bucket)
    {
        if (Url.Contains('@', StringComparison.Ordinal) && TryParse(Url) is not { UserInfo: "" })
            throw new InvalidDataException("the URL of the S3 server must not contain a key; use --access-key instead");
        if (TryParse(S3Endpoints.WithoutBucket(Url)) is not { } address)
            throw new InvalidDataException($"'{Url}' is no URL of an S3 server; expected https://HOST, http://HOST "
                + $"or https://{S3Endpoints.Bucket}.HOST");
        // The SDK would silently put the bucket into the path.
        if (HasBucketInHost && (address.HostNameType != UriHostNameType.Dns || !IsHostLabel(bucket)))
            throw new InvalidDataException($"{S3Endpoints.Bucket} needs a server with a host name, and a bucket whose "
                + "name has 3 to 63 small letters, digits or hyphens; leave it out of --endpoint");
        return address;
    }

    /// <summary>Without a key, the SDK and restic would look for one at the addresses of cloud providers.</summary>
    /// <exception cref="InvalidDataException">A part of the key is missing.</exception>
    public void CheckKey()
    {
        if (AccessKey.Length == 0 || SecretKey.Length == 0)
            throw new InvalidDataException("an access key and its secret key are needed");
    }

    /// <summary>Returns only the address and not the key, because this text may appear in messages.</summary>
    public override string ToString() => Url;

    private static Uri? TryParse(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var address) && address.Scheme is "http" or "https" ? address : null;

    private static bool IsHostLabel(string bucket) => bucket is [not '-', _, .., not '-'] and { Length: <= 63 }
        && bucket.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');
}
