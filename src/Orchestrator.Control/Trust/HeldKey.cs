using Orchestrator.Control.Calls;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Control.Trust;

/// <summary>
/// The key with which this server decrypts secrets. It is in memory, and also in a file unless the cluster is locked.
/// </summary>
internal sealed class HeldKey
{
    private readonly Lock _lock = new();
    private readonly string _file;
    private DataKey? _key;
    private bool _isKeptOnDisk;

    /// <summary>Reads the key from the file if it exists.</summary>
    /// <exception cref="InvalidDataException">The file does not contain a key.</exception>
    public HeldKey(string file)
    {
        _file = file;
        _key = File.Exists(file) ? Load(file) : null;
    }

    /// <summary>The key, or null if this server is locked or has not received the key yet.</summary>
    public DataKey? Current
    {
        get
        {
            lock (_lock)
                return _key;
        }
    }

    /// <summary>Makes a new key, and writes it to disk before anything uses it.</summary>
    public DataKey Make()
    {
        lock (_lock)
        {
            var key = DataKey.Create();
            Write(key);
            return _key = key;
        }
    }

    /// <summary>Sets the key from a backup, and writes it to disk before anything uses it.</summary>
    public void Restore(DataKey key)
    {
        lock (_lock)
        {
            Write(key);
            _key = key;
        }
    }

    /// <summary>
    /// Sets the key in memory only. <see cref="Follow"/> writes it to the file, unless the cluster is locked.
    /// </summary>
    public void Take(DataKey key)
    {
        lock (_lock)
            _key = key;
    }

    /// <summary>
    /// Writes the key into its file. If the state says that the cluster is locked, deletes the file, because servers
    /// then keep the key only in memory.
    /// </summary>
    public void Follow(Cluster cluster)
    {
        lock (_lock)
        {
            if (_key?.Prefer(cluster.DataKeyId) is not { } key)
                return;
            _key = key.Without(cluster.RetiredKeyIds);
            if (cluster.LockedKey.IsEmpty && !IsWritten())
                Write(_key);
            else if (!cluster.LockedKey.IsEmpty && !_isKeptOnDisk)
                DurableFile.Delete(_file);
        }
    }

    /// <summary>
    /// Keeps the key's file on the disk while <paramref name="change"/> turns off the lock of the cluster. Without the
    /// file, a power failure right after the change could leave an unlocked cluster in which no server has the key.
    /// </summary>
    public async Task WhileOnDiskAsync(Func<Task> change)
    {
        KeepOnDisk(true);
        try
        {
            await change();
        }
        finally
        {
            KeepOnDisk(false);
        }
    }

    /// <summary>Returns the key that decrypts the cluster's secrets, or null if this server does not have it.</summary>
    public DataKey? Find(Cluster? cluster) =>
        cluster is { DataKeyId: { Length: > 0 } id } ? Current?.Prefer(id) : Current;

    /// <summary>Returns the key that decrypts the cluster's secrets.</summary>
    /// <exception cref="Grpc.Core.RpcException">This server cannot read secrets. The message says what to
    /// do.</exception>
    public DataKey For(Cluster? cluster)
    {
        if (Find(cluster) is { } key)
            return key;
        throw Refusals.Precondition(cluster is { LockedKey.IsEmpty: false }
            ? "secrets and configs cannot be read, because the cluster is locked and its leader was restarted; run "
                + "'orc cluster unlock' and type the unlock key"
            : "secrets and configs cannot be read, because this server has not got the key for them from another "
                + $"server yet; if no server has the key, restore {_file} from a backup");
    }

    private void KeepOnDisk(bool keep)
    {
        lock (_lock)
        {
            _isKeptOnDisk = keep;
            if (keep && _key is not null)
                Write(_key);
        }
    }

    private bool IsWritten() => File.Exists(_file) && File.ReadAllBytes(_file).AsSpan().SequenceEqual(_key!.ToBytes());

    private void Write(DataKey key) => AtomicFile.Write(_file, key.ToBytes());

    private static DataKey Load(string file)
    {
        try
        {
            return new DataKey(File.ReadAllBytes(file));
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"{file}: {e.Message}; put it back from a backup, or remove it to get it from another server", e);
        }
    }
}
