using Amazon.S3.Model;

namespace Orchestrator.Control.S3;

/// <summary>Lists the files of a bucket, page by page.</summary>
internal static class S3Listing
{
    /// <summary>Returns the sizes of the files whose keys have a beginning.</summary>
    /// <exception cref="InvalidDataException">There are more files than the limit.</exception>
    public static async Task<Dictionary<string, long>> ListAsync(
        this S3Bucket bucket, string start, int limit, CancellationToken cancellation)
    {
        var sizes = new Dictionary<string, long>();
        var request = new ListObjectsV2Request { BucketName = bucket.Name, Prefix = start };
        do
        {
            var page = await bucket.SendAsync(
                s3 => s3.ListObjectsV2Async(request, cancellation), isUpload: false, cancellation);
            foreach (var file in page.S3Objects ?? [])
                if (file.Key?.StartsWith(start, StringComparison.Ordinal) == true)
                    sizes[file.Key] = file.Size ?? 0;
            if (sizes.Count > limit)
                throw new InvalidDataException($"more than {limit} files have names that begin with {start}");
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (!string.IsNullOrEmpty(request.ContinuationToken));
        return sizes;
    }
}
