using System.Text;
using Orchestrator.Control.S3;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>
/// The password of scheduled backups, and the key for their S3 server. The cluster's state contains them as encrypted
/// secrets.
/// </summary>
internal sealed record BackupSecrets(string Password, string AccessKey, string SecretKey)
{
    private const string PasswordName = OwnSecret.BackupPassword, S3Name = OwnSecret.BackupKey,
        AccessKeyLabel = "access-key";

    private const int LengthMost = 4096, TokenMost = 16_384;

    /// <summary>The third part of a temporary key, or empty for a permanent one.</summary>
    public string SessionToken { get; init; } = "";

    // Neither part has a control character, so the secrets of earlier releases read as keys without a token.
    private string StoredKey => SessionToken.Length == 0 ? SecretKey : $"{SecretKey}\n{SessionToken}";

    /// <exception cref="InvalidDataException">The secrets cannot be read.</exception>
    public static BackupSecrets Of(ClusterState state, DataKey? key)
    {
        var s3 = Find(state, S3Name);
        var accessKey = s3?.Labels.GetValueOrDefault(AccessKeyLabel) ?? "";
        return OfStored(Open(Find(state, PasswordName), key), accessKey, Open(s3, key));
    }

    /// <summary>Returns the secrets of a volume's schedule. They are empty if there is no schedule.</summary>
    /// <exception cref="InvalidDataException">The secrets cannot be read.</exception>
    public static BackupSecrets Of(VolumeSchedule? schedule, DataKey? key) =>
        Open(schedule?.Secrets, key).Split('\0', 3) is [var accessKey, var secretKey, var password]
            ? OfStored(password, accessKey, secretKey) : new("", "", "");

    /// <summary>Encrypts the secrets for a volume's schedule.</summary>
    public Secret Seal(DataKey key, string volume) => key.Seal(
        SecretKind.Secret, "", $"backup-of-{volume}", Encoding.UTF8.GetBytes($"{AccessKey}\0{StoredKey}\0{Password}"),
        template: false);

    /// <summary>Encrypts the secrets for the schedules that the plan of the cluster gives to volumes.</summary>
    public Secret SealForAll(DataKey key) => Seal(key, "volumes");

    /// <summary>Returns the reason why backups cannot be made with these secrets, or null if they can.</summary>
    public string? Error =>
        Password.Length < ClusterBackup.PasswordMin
            ? $"the password of a backup needs at least {ClusterBackup.PasswordMin} characters"
        : new[] { Password, AccessKey, SecretKey }.Any(s => s.Length > LengthMost)
            ? $"the password and the key for S3 may have at most {LengthMost} characters"
        : SessionToken.Length > TokenMost || SessionToken.Any(c => c is <= ' ' or > '~')
            ? $"the session token for S3 must be one word of at most {TokenMost} characters"
        : (AccessKey + SecretKey).Any(char.IsControl) ? "the key for S3 contains a control character"
        : null;

    /// <summary>
    /// Returns a copy of these secrets, in which missing ones are taken from <paramref name="known"/>.
    /// </summary>
    public BackupSecrets Or(BackupSecrets known) => new(
        Password.Length > 0 ? Password : known.Password,
        AccessKey.Length > 0 ? AccessKey : known.AccessKey,
        SecretKey.Length > 0 ? SecretKey : known.SecretKey)
    {
        // A token belongs to its key, so a new key drops the old token.
        SessionToken = SecretKey.Length > 0 ? SessionToken : known.SessionToken,
    };

    public S3Server ServerOf(BackupPlan plan) =>
        new S3Server(plan.Endpoint, plan.Region, AccessKey, SecretKey) { SessionToken = SessionToken };

    /// <summary>Returns the operations that store the secrets.</summary>
    public IEnumerable<Operation> Operations(DataKey key)
    {
        yield return Put(key, PasswordName, Password);
        if (SecretKey.Length == 0)
            yield break;
        var s3 = Put(key, S3Name, StoredKey);
        s3.PutSecret.Secret.Labels[AccessKeyLabel] = AccessKey;
        yield return s3;
    }

    /// <summary>Returns a text without the secrets, because it may appear in messages.</summary>
    public override string ToString() => nameof(BackupSecrets);

    private static BackupSecrets OfStored(string password, string accessKey, string storedKey)
    {
        var parts = storedKey.Split('\n', 2);
        return new BackupSecrets(password, accessKey, parts[0]) { SessionToken = parts.ElementAtOrDefault(1) ?? "" };
    }

    private static Operation Put(DataKey key, string name, string content) => new()
    {
        PutSecret = new()
        {
            Secret = key.Seal(SecretKind.Secret, "", name, Encoding.UTF8.GetBytes(content), template: false),
            Replace = true,
        },
    };

    private static Secret? Find(ClusterState state, string name) => state.Secrets.Values.FirstOrDefault(
        s => s is { Newest: true, Kind: SecretKind.Secret, Stack: "" } && s.Name == name);

    private static string Open(Secret? secret, DataKey? key) => secret is null ? ""
        : key is null ? throw new InvalidDataException("the leading server is locked; run orc cluster unlock")
        : key.Open(secret) is { } content ? Encoding.UTF8.GetString(content)
        : throw new InvalidDataException(
            $"secret {secret.Name} cannot be read with the cluster's key; schedule the backups again");
}
