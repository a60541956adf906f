using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// The files of a server outside its store, such as its settings and its certificate. Each step of creating or joining
/// a cluster first saves what it needs, so that a restart can continue there.
/// </summary>
internal sealed class ServerDirectory : IDisposable
{
    private const int Format = 1;

    private readonly string _dataDirectory;
    private readonly FileStream _lock;
    private HeldKey? _dataKey;

    /// <exception cref="ServerStartException">Another server uses the directory, or a newer release has used
    /// it.</exception>
    public ServerDirectory(string dataDirectory)
    {
        _dataDirectory = dataDirectory;
        DurableFile.MakeDirectory(Root);
        _lock = Lock();
        try
        {
            DirectoryFormat.Claim(Root, Format);
        }
        catch (InvalidDataException e)
        {
            _lock.Dispose();
            throw new ServerStartException(e.Message);
        }
    }

    public void Dispose() => _lock.Dispose();

    public string Store => Path.Combine(Root, "store");
    public string AdminContext => Path.Combine(_dataDirectory, "admin.json");
    public string Settings => Path.Combine(Root, "settings.json");

    public bool HasIdentity => Credentials.Exist(Root);

    /// <summary>
    /// True if this server has data of a cluster, but its certificate is missing. It must not create a new cluster
    /// then, because its data belongs to the old one.
    /// </summary>
    public bool HasLostIdentity => !HasIdentity && DataCheck.IsUsed(Store);

    /// <summary>Returns null if the administrator's context file is missing or invalid.</summary>
    public (IReadOnlyList<string> Servers, Credentials Admin)? LoadAdminContext()
    {
        try
        {
            if (!File.Exists(AdminContext))
                return null;
            var context = Transport.AdminContext.Load(AdminContext);
            return (context.Servers, context.ToCredentials());
        }
        catch (Exception e) when (e is InvalidDataException or CryptographicException)
        {
            return null;
        }
    }

    /// <exception cref="ServerStartException">The identity files are damaged.</exception>
    public Identity LoadIdentity()
    {
        try
        {
            return Identity.Load(Root);
        }
        catch (InvalidDataException e)
        {
            throw new ServerStartException($"{e.Message}: {HowToRestore}");
        }
    }

    public Identity SaveIdentity(Credentials credentials)
    {
        credentials.Save(Root);
        return new Identity(credentials, Root);
    }

    /// <summary>The record of the cluster that this server is creating, or null if it is creating none.</summary>
    public Cluster? Founding
    {
        get => File.Exists(FoundingFile) ? Cluster.Parser.ParseFrom(File.ReadAllBytes(FoundingFile)) : null;
        set => Put(FoundingFile, value?.ToByteArray());
    }

    /// <summary>
    /// The file with the state of a backup, from which this server creates the cluster again. It is deleted after that.
    /// </summary>
    public string RestoredSnapshot => Path.Combine(Root, "restored.snapshot");

    /// <summary>
    /// True if this server will give up the other servers as lost at its next start, and continue the cluster alone.
    /// </summary>
    public bool ContinuesAlone
    {
        get => File.Exists(AloneFile);
        set => Put(AloneFile, value ? [] : null);
    }

    /// <summary>The reason why the data of this server must not be used any more, or null if it may be used.</summary>
    public string? Outdated
    {
        get => File.Exists(OutdatedFile) ? File.ReadAllText(OutdatedFile) : null;
        set => Put(OutdatedFile, value is null ? null : Encoding.UTF8.GetBytes(value));
    }

    /// <summary>
    /// The API addresses of the other servers. They are read from the administrator's context file, because the
    /// replicated state may be damaged. The list is empty if the context file is missing or damaged, too.
    /// </summary>
    public IReadOnlyList<string> OtherServers(string apiAddress)
    {
        try
        {
            return File.Exists(AdminContext)
                ? [.. Transport.AdminContext.Load(AdminContext).Servers.Where(address => address != apiAddress)]
                : [];
        }
        catch (InvalidDataException)
        {
            // The server must start even with a damaged context file, because it then writes a new one.
            return [];
        }
    }

    /// <summary>The addresses of the servers through which this server is joining, or null if it is a member.</summary>
    public IReadOnlyList<string>? Joining
    {
        get => File.Exists(JoiningFile) ? JsonSerializer.Deserialize(File.ReadAllText(JoiningFile), ServerSettingsJson.Default.IReadOnlyListString) : null;
        set => Put(JoiningFile, value is null ? null : JsonSerializer.SerializeToUtf8Bytes(value, ServerSettingsJson.Default.IReadOnlyListString));
    }

    /// <summary>
    /// The key that encrypts secrets. The first server makes it, and the others get it when they join.
    /// </summary>
    /// <exception cref="InvalidDataException">The file does not contain a key.</exception>
    public HeldKey DataKey => _dataKey ??= new HeldKey(Path.Combine(Root, "data.key"));

    public const string HowToRestore = "put the data directory back from a backup, or move it away and let this server join the others as a new one";

    /// <summary>The directory with all files of the server.</summary>
    public string Root => Path.Combine(_dataDirectory, "server");
    private string FoundingFile => Path.Combine(Root, "founding");
    private string AloneFile => Path.Combine(Root, "continues-alone");
    private string OutdatedFile => Path.Combine(Root, "outdated");
    private string JoiningFile => Path.Combine(Root, "joining");

    private FileStream Lock()
    {
        try
        {
            return new FileStream(Path.Combine(Root, "lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new ServerStartException($"another server uses {Root}: {e.Message}");
        }
    }

    /// <summary>
    /// Replaces a file atomically, or deletes it if the content is null. Only root can read the file.
    /// </summary>
    public static void Put(string path, byte[]? content)
    {
        if (content is null)
            DurableFile.Delete(path);
        else
            AtomicFile.Write(path, content);
    }
}
