using Orchestrator.Control.S3;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Tells restic where a repository is. Secrets go into variables, because all users see arguments.</summary>
/// <param name="Plan">Names the place.</param>
/// <param name="Secrets">The password, and the key for S3.</param>
/// <param name="Repository">The path of the repository within the place.</param>
internal sealed record ResticSettings(BackupPlan Plan, BackupSecrets Secrets, string Repository)
{
    // Other variables of the server could give restic another password, key or repository.
    private static readonly string[] s_inherited =
        ["PATH", "TMPDIR", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "SSL_CERT_FILE", "SSL_CERT_DIR"];

    public static bool IsInstalled => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .Any(directory => File.Exists(Path.Combine(directory, "restic")));

    public string Program { get; init; } = "restic";

    public TimeProvider Time { get; init; } = TimeProvider.System;

    private bool IsS3 => Plan.Place.StartsWith(S3Place.Scheme, StringComparison.Ordinal);

    private string[] BucketAndPrefix => Plan.Place[S3Place.Scheme.Length..].TrimEnd('/').Split('/');

    /// <exception cref="InvalidDataException">restic would read a setting in another way than the cluster.</exception>
    public OutsideProgram StartOf(IEnumerable<string> arguments)
    {
        // restic trims a password that comes from a file, so the user's file would not open the repository.
        if (Secrets.Password != Secrets.Password.Trim() || Secrets.Password.Any(char.IsControl))
            throw new InvalidDataException("a password for restic must be one line without spaces at its ends");
        var variables = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => !s_inherited.Contains(name.ToUpperInvariant()))
            .ToDictionary(name => name, string? (_) => null, StringComparer.Ordinal);
        variables["RESTIC_PASSWORD"] = Secrets.Password;
        if (IsS3)
            AddBucket(variables, Secrets.ServerOf(Plan));
        else
            variables["RESTIC_REPOSITORY"] = $"local:{Path.Combine(Plan.Place, Repository)}";
        string[] lookup = IsS3 && Secrets.ServerOf(Plan).HasBucketInHost ? ["--option=s3.bucket-lookup=dns"] : [];
        return new OutsideProgram(Program, ["--no-cache", "--quiet", .. lookup, .. arguments])
        {
            Variables = variables,
        };
    }

    /// <summary>Removes the secrets from a message, in which restic may quote the answer of an S3 server.</summary>
    public string Hide(string text) =>
        new[] { Secrets.SessionToken, Secrets.SecretKey, Secrets.Password, Secrets.AccessKey }
            .Where(secret => secret.Length > 0).OrderByDescending(secret => secret.Length)
            .Aggregate(text, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));

    private void AddBucket(Dictionary<string, string?> variables, S3Server server)
    {
        server.CheckKey();
        var address = server.AddressFor(BucketAndPrefix[0]);
        if (address.PathAndQuery != "/")
            throw new InvalidDataException("restic cannot use an --endpoint with a path; name only the server");
        if (BucketAndPrefix.Any(part => part is "" or "." or ".."))
            throw new InvalidDataException("restic cannot use a prefix with '//', '.' or '..'; choose another one");
        var path = string.Join('/', BucketAndPrefix.Select(Uri.EscapeDataString));
        variables["RESTIC_REPOSITORY"] = $"s3:{address.Scheme}://{address.Authority}/{path}/{Repository}";
        variables["AWS_ACCESS_KEY_ID"] = server.AccessKey;
        variables["AWS_SECRET_ACCESS_KEY"] = server.SecretKey;
        variables["AWS_SESSION_TOKEN"] = server.SessionToken;
        variables["AWS_DEFAULT_REGION"] = server.Region;
    }
}
