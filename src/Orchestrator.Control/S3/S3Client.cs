using Amazon;
using Amazon.Runtime;
using Amazon.S3;

namespace Orchestrator.Control.S3;

/// <summary>Makes clients of the SDK. The SDK looks for each setting that it was not given in the environment, in
/// ~/.aws or at the metadata service of a cloud. So all of them are given, even those that have no effect here.
/// </summary>
internal static class S3Client
{
    static S3Client() => AWSConfigs.CSMConfig.CSMEnabled = false;

    /// <exception cref="InvalidDataException">A setting of the server is wrong.</exception>
    public static AmazonS3Client Create(S3Server server, string bucket, HttpClientFactory connections)
    {
        server.CheckKey();
        AWSCredentials key = server.SessionToken.Length == 0
            ? new BasicAWSCredentials(server.AccessKey, server.SecretKey)
            : new SessionAWSCredentials(server.AccessKey, server.SecretKey, server.SessionToken);
        try
        {
            return new AmazonS3Client(key, ConfigOf(server, bucket, connections));
        }
        catch (AmazonClientException e)
        {
            throw new InvalidDataException($"--endpoint or --region is wrong: {e.Message}");
        }
    }

    private static AmazonS3Config ConfigOf(S3Server server, string bucket, HttpClientFactory connections) =>
        new AmazonS3Config
        {
            ServiceURL = server.AddressFor(bucket).AbsoluteUri, ForcePathStyle = !server.HasBucketInHost,
            AuthenticationRegion = server.Region, HttpClientFactory = connections, HttpClientCacheSize = 1,
            // Several other providers refuse the checksums that Amazon has added.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
            // S3Bucket repeats requests.
            RetryMode = RequestRetryMode.Standard, MaxErrorRetry = 0, MaxStaleConnectionRetries = 0,
            DefaultConfigurationMode = DefaultConfigurationMode.Standard, IgnoreConfiguredEndpointUrls = true,
            UseFIPSEndpoint = false, UseDualstackEndpoint = false, EndpointDiscoveryEnabled = false,
            AccountIdEndpointMode = AccountIdEndpointMode.DISABLED, UseArnRegion = false,
            USEast1RegionalEndpointValue = S3UsEast1RegionalEndpointValue.Regional,
            DisableMultiregionAccessPoints = true, DisableS3ExpressSessionAuth = true,
            DisableRequestCompression = true, RequestMinCompressionSizeBytes = 0, AuthSchemePreference = ["sigv4"],
            SigV4aSigningRegionSet = [], ClientAppId = "orchestrator", DisableLogging = true,
            DisableClockSkewCorrection = true,
        };
}
