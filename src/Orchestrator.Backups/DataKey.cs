using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Backups;

/// <summary>
/// The key that encrypts secrets and configs. The log and the snapshots contain only encrypted content, never the key.
/// Each server has the key in a separate file, or only in its memory. During a rotation, it comes with other keys,
/// which
/// only decrypt.
/// </summary>
public sealed class DataKey
{
    private const int KeyBytes = Envelope.KeyBytes, VersionBytes = 16, IdBytes = 8;

    private readonly byte[] _key;
    private readonly byte[] _sealing;
    private readonly byte[] _naming;
    private readonly DataKey[] _others;

    /// <exception cref="InvalidDataException">The bytes are not a key.</exception>
    public DataKey(byte[] key)
    {
        if (key.Length == 0 || key.Length % KeyBytes != 0)
            throw new InvalidDataException($"a data key has {KeyBytes} bytes, this one {key.Length}");
        _others = [.. key.Chunk(KeyBytes).Skip(1).Select(other => new DataKey(other))];
        _key = key = key[..KeyBytes];
        _sealing = HKDF.Expand(HashAlgorithmName.SHA256, key, KeyBytes, "seal"u8.ToArray());
        _naming = HKDF.Expand(HashAlgorithmName.SHA256, key, KeyBytes, "version"u8.ToArray());
        Id = Convert.ToHexStringLower(HKDF.Expand(HashAlgorithmName.SHA256, key, IdBytes, "id"u8.ToArray()));
    }

    /// <summary>Identifies the key without revealing it.</summary>
    public string Id { get; }

    public static DataKey Create() => new(RandomNumberGenerator.GetBytes(KeyBytes));

    public IEnumerable<string> OtherIds => _others.Select(other => other.Id);

    private IEnumerable<DataKey> All => _others.Prepend(this);

    public byte[] ToBytes() => [.. All.SelectMany(key => key._key)];

    public DataKey With(DataKey other) => Join(All.Concat(other.All).DistinctBy(key => key.Id));

    public DataKey Without(IEnumerable<string> ids) =>
        _others.Length == 0 ? this : Join(_others.ExceptBy(ids, other => other.Id).Prepend(this));

    /// <summary>Returns the same keys, of which the one with this id encrypts. Returns null if it is missing.</summary>
    public DataKey? Prefer(string id) =>
        id == Id ? this : OtherIds.Contains(id) ? Join(All.OrderBy(key => key.Id != id)) : null;

    /// <summary>Encrypts a secret with this key. It keeps its version, so that no replica is replaced. A content that
    /// no key opens stays as it is.</summary>
    public Secret Reseal(Secret secret)
    {
        var content = secret.Kind == SecretKind.ProjectFiles ? OpenFiles(secret)?.ToByteArray() : Open(secret);
        var bytes = content is null ? secret.Sealed.Span : Envelope.Seal(_sealing, content, Bound(secret));
        return new() { Version = secret.Version, KeyId = Id, Sealed = ByteString.CopyFrom(bytes) };
    }

    /// <summary>Decrypts project files, and adds the key of their large archive.</summary>
    public StoredFiles? OpenFiles(Secret secret)
    {
        if (All.FirstOrDefault(key => key.OpenAlone(secret) is not null) is not { } sealer)
            return null;
        var files = StoredFiles.Parser.ParseFrom(sealer.OpenAlone(secret));
        if (files is { Archive.IsEmpty: true, BlobKey.IsEmpty: true })
            files.BlobKey = ByteString.CopyFrom(sealer.KeyOfFiles(secret.Version));
        return files;
    }

    /// <summary>
    /// Encrypts a secret and gives it a version. The stack is empty for a secret of the whole cluster.
    /// </summary>
    public Secret Seal(SecretKind kind, string stack, string name, ReadOnlySpan<byte> content, bool template)
    {
        var secret = new Secret { Kind = kind, Stack = stack, Name = name, Template = template, KeyId = Id };
        secret.Version = VersionOf(secret, content);
        secret.Sealed = UnsafeByteOperations.UnsafeWrap(Envelope.Seal(_sealing, content, Bound(secret)));
        return secret;
    }

    /// <summary>Returns the version of project files, given the hash of their archive.</summary>
    public string VersionOfFiles(string stack, string path, ReadOnlySpan<byte> digest) =>
        VersionOf(new() { Kind = SecretKind.ProjectFiles, Stack = stack, Name = path }, digest);

    public Secret SealFiles(string stack, SentFiles files, StoredFiles content)
    {
        var secret = new Secret
        {
            Kind = SecretKind.ProjectFiles, Stack = stack, Name = files.Path, Version = files.Version, KeyId = Id,
        };
        secret.Sealed = UnsafeByteOperations.UnsafeWrap(Envelope.Seal(_sealing, content.ToByteArray(), Bound(secret)));
        return secret;
    }

    /// <summary>Returns the key of a large archive. Nodes may learn it, because it opens nothing else.</summary>
    public byte[] KeyOfFiles(string version) =>
        HKDF.Expand(HashAlgorithmName.SHA256, _key, KeyBytes, Encoding.UTF8.GetBytes($"files {version}"));

    /// <summary>Decrypts a secret. Returns null if it was encrypted with another key or is damaged.</summary>
    public byte[]? Open(Secret secret) => All.Select(key => key.OpenAlone(secret)).FirstOrDefault(c => c is not null);

    private static DataKey Join(IEnumerable<DataKey> keys) => new([.. keys.SelectMany(key => key._key)]);

    private byte[]? OpenAlone(Secret secret) => Envelope.Open(_sealing, secret.Sealed.Span, Bound(secret));

    // The version is a hash of the content. The same content must have the same version, because a new version restarts
    // services. The hash needs a key, because otherwise short secrets could be guessed from it.
    private string VersionOf(Secret secret, ReadOnlySpan<byte> content)
    {
        using var mac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _naming);
        mac.AppendData(Encoding.UTF8.GetBytes($"{secret.Kind}\0{secret.Stack}\0{secret.Name}\0{secret.Template}\0"));
        mac.AppendData(content);
        return Convert.ToHexStringLower(mac.GetHashAndReset().AsSpan(0, VersionBytes));
    }

    // The version is bound to the encrypted content as additional data (AES-GCM). So decryption fails if somebody has
    // replaced one secret by another in the log.
    private static byte[] Bound(Secret secret) => Encoding.UTF8.GetBytes(secret.Version);
}
