namespace Orchestrator.Model.Backups;

/// <summary>Reads the form of an endpoint that has the bucket in its host name: "https://{bucket}.HOST". Some providers
/// accept only that form. With all other endpoints, the bucket is in the path.</summary>
public static class S3Endpoints
{
    public const string Bucket = "{bucket}";

    private const string Start = $"://{Bucket}.";

    public static bool HasBucketInHost(string endpoint) => endpoint.Contains(Start, StringComparison.Ordinal);

    public static string WithoutBucket(string endpoint) => endpoint.Replace(Start, "://", StringComparison.Ordinal);
}
