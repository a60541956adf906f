namespace Orchestrator.Control.Backups;

/// <summary>The address of an S3 server, and the access key for it.</summary>
/// <param name="Endpoint">The URL of the server, or empty for Amazon.</param>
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

    /// <summary>Returns only the address and not the key, because this text may appear in messages.</summary>
    public override string ToString() => Url;
}
