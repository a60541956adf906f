using Orchestrator.Control.S3;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>The options of <c>orcd server --restore</c>, which creates a cluster again from a backup.</summary>
/// <param name="File">The path of the backup. If it is a directory or "s3://BUCKET/PREFIX", the newest backup there is
/// used.</param>
/// <param name="Password">The password of the backup.</param>
public sealed record RestoreOptions(string File, string Password)
{
    /// <summary>The S3 server that stores the backup, if the path begins with "s3://".</summary>
    public S3Server Server { get; init; } = new("", "", "", "");

    public RestoreKind Kind { get; init; }

    public static RestoreOptions Of(RestoreSource source) => new RestoreOptions(source.Place, source.Password)
    {
        Kind = source.IsDrill ? RestoreKind.Drill : RestoreKind.Everything,
        Server = new S3Server(source.Endpoint, source.Region, source.AccessKey, source.SecretKey)
        {
            SessionToken = source.SessionToken,
        },
    };

    /// <summary>Returns only the path and not the password, because this text may appear in messages.</summary>
    public override string ToString() => File;
}
