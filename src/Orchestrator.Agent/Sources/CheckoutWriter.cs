using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Agent.Sources;

/// <summary>Writes the files of a commit and of its submodules. It checks the limits before it writes anything, and
/// makes entries only in directories that it has made itself, so it follows no link.</summary>
/// <param name="copies">The directory for the copies of the submodules.</param>
internal sealed class CheckoutWriter(GitClient git, Checkout checkout, string copies) : IDisposable
{
    private const uint DirectoryMode = 0x1ED;
    private const int ExaminedBytesMost = 4 << 20, LinkBytesMost = 4095, PointerBytesMost = 1024, Sha1Digits = 40;
    private const long SpareBytes = 128L << 20, BlockBytes = 4096;

    private readonly ByteDirectory _top = ByteDirectory.Open(Directory.CreateDirectory(checkout.Files).FullName);
    private readonly HashSet<string> _directories = [""];
    private byte[] _buffer = [];
    private long _bytes;
    private int _entries, _submodules;

    /// <summary>The files that SOPS has made, with their formats.</summary>
    public List<(TreeEntry File, string Format)> Encrypted { get; } = [];

    public async Task WriteAsync(RepositoryCopy copy, CancellationToken stop)
    {
        await WriteAsync(copy, checkout.Head.Commit.Id, [], stop);
        foreach (var directory in _directories)
            Finish(Encoding.Latin1.GetBytes(directory.Length == 0 ? "." : directory), DirectoryMode);
    }

    public void Dispose() => _top.Dispose();

    private async Task WriteAsync(RepositoryCopy copy, string commit, byte[] prefix, CancellationToken stop)
    {
        var entries = await copy.ListAsync(commit, prefix, stop);
        CheckLimits(entries);
        entries.ForEach(Admit);
        await copy.ReadAsync([.. entries.Where(entry => !entry.IsDirectory)], WriteFileAsync, stop);
        if (!entries.Exists(entry => entry.IsSubmodule))
            return;
        var addresses = await copy.ReadSubmodulesAsync(commit, stop);
        foreach (var module in entries.Where(entry => entry.IsSubmodule))
        {
            var written = addresses.GetValueOrDefault(Encoding.UTF8.GetString(module.Path.AsSpan(prefix.Length)), "");
            if (git.Purpose == GitPurpose.Fork)
                checkout.Unreadable[module.Name] = $"{module.Name} is a submodule, which a fork does not get";
            else if (SubmoduleAddress.Resolve(copy.Address, written) is { } address)
                await WriteSubmoduleAsync(module, address, stop);
            else
                checkout.Unreadable[module.Name] = $"the submodule {module.Name} has no address on {git.Url.Host} in "
                    + ".gitmodules, and a source reads from no other host; mirror it there";
        }
    }

    private async Task WriteSubmoduleAsync(TreeEntry module, string address, CancellationToken stop)
    {
        var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address)));
        var copy = new RepositoryCopy(git, Path.Combine(copies, name), address);
        try
        {
            await copy.GetAsync(module.Id, "refs/heads/*", stop);
        }
        catch (GitProblemException e) when (e.Problem.Kind is GitProblemKind.Denied or GitProblemKind.NoRef)
        {
            var remedy = git.Url.IsSsh && e.Problem.Kind == GitProblemKind.Denied
                ? "; GitHub takes a deploy key only once, so use a machine user there, or HTTPS with a token" : "";
            checkout.Unreadable[module.Name] = $"the submodule {module.Name} is missing: {e.Message}{remedy}";
            checkout.IsFinal = false;
            return;
        }
        await WriteAsync(copy, module.Id, [.. module.Path, (byte)'/'], stop);
    }

    private void CheckLimits(List<TreeEntry> entries)
    {
        var limits = git.Limits;
        var bytes = entries.Sum(entry => Math.Min(entry.Size, limits.CheckoutBytes + 1));
        if ((_entries += entries.Count) > limits.Files)
            throw GitProblemException.BadCommit($"has more than {limits.Files} files, which is the limit");
        if ((_bytes += bytes) > limits.CheckoutBytes)
            throw GitProblemException.BadCommit(
                $"is too large; its files have more than {Amount.Bytes(limits.CheckoutBytes)}, which is the limit");
        if ((_submodules += entries.Count(entry => entry.IsSubmodule)) > limits.Submodules)
            throw GitProblemException.BadCommit($"has more than {limits.Submodules} submodules, which is the limit");
        if ((long)FileSystem.Space(checkout.Files).AvailableBytes < bytes + (entries.Count * BlockBytes) + SpareBytes)
            throw new IOException($"its disk has no room for a checkout of {Amount.Bytes(bytes)}");
    }

    private void Admit(TreeEntry entry)
    {
        var path = Encoding.Latin1.GetString(entry.Path);
        if (!entry.HasSafePath || !_directories.Contains(path[..Math.Max(0, path.LastIndexOf('/'))]))
            throw Unsafe(entry);
        if (!entry.IsDirectory)
        {
            checkout.Names.Add(entry.Name);
            return;
        }
        if (!_top.TryMakeDirectory(entry.Path, DirectoryMode))
            throw Unsafe(entry);
        _directories.Add(path);
        checkout.Directories.Add(entry.Name);
    }

    [SuppressMessage("Security", "CA5350", Justification = "Git names objects by this hash, and it only finds damage.")]
    private async Task WriteFileAsync(TreeEntry entry, Stream content, CancellationToken stop)
    {
        using var hash = IncrementalHash.CreateHash(
            entry.Id.Length == Sha1Digits ? HashAlgorithmName.SHA1 : HashAlgorithmName.SHA256);
        hash.AppendData(Encoding.ASCII.GetBytes($"blob {entry.Size}\0"));
        using var file = entry.IsLink ? null : _top.TryCreateFile(entry.Path) ?? throw Unsafe(entry);
        if (_buffer.Length < Math.Min(entry.Size, ExaminedBytesMost))
            _buffer = new byte[Math.Min(2 * entry.Size, ExaminedBytesMost)];
        long done = 0;
        do
        {
            var part = _buffer.AsMemory(0, (int)Math.Min(entry.Size - done, _buffer.Length));
            await content.ReadExactlyAsync(part, stop);
            hash.AppendData(part.Span);
            if (file is null)
                MakeLink(entry, part.Span);
            else
                ByteDirectory.Write(file, part.Span, done);
            if (done == 0 && file is not null)
                Examine(entry, part.Span);
            done += part.Length;
        }
        while (done < entry.Size);
        if (Convert.ToHexStringLower(hash.GetHashAndReset()) != entry.Id)
            throw DamagedCopyException.Because("a file does not match its hash");
        Finish(entry.Path, entry.IsLink ? null : entry.Permissions);
    }

    private void MakeLink(TreeEntry entry, ReadOnlySpan<byte> target)
    {
        if (entry.Size is 0 or > LinkBytesMost || target.Contains((byte)0)
            || !_top.TryMakeSymbolicLink(entry.Path, target))
            throw Unsafe(entry);
    }

    private void Examine(TreeEntry entry, ReadOnlySpan<byte> start)
    {
        if (entry.Size < PointerBytesMost && start.StartsWith("version https://git-lfs.github.com/spec/"u8))
            checkout.Unreadable[entry.Name] =
                $"{entry.Name} is a pointer of Git LFS, whose files a source does not fetch; commit the file itself";
        else if (start.StartsWith("\0GITCRYPT\0"u8))
            checkout.Unreadable[entry.Name] = $"{entry.Name} is encrypted with git-crypt; a source needs SOPS instead";
        else if (entry.Size > start.Length && SopsFile.HasCipherText(start))
            checkout.Unreadable[entry.Name] =
                $"{entry.Name} is encrypted, and such a file may have at most {Amount.Bytes(ExaminedBytesMost)}";
        else if (SopsFile.FormatOf(entry.Name, start) is { } format)
            Encrypted.Add((entry, format));
        if (start.IndexOf("COMPOSE_FILE"u8) >= 0)
            checkout.NamingComposeFile.Add(entry.Name);
    }

    private void Finish(byte[] path, uint? mode)
    {
        _top.SetOwner(path, 0, 0);
        if (mode is { } permissions)
            _top.SetMode(path, permissions);
        _top.SetModifiedTime(path, checkout.Head.Seconds, 0);
    }

    private static GitProblemException Unsafe(TreeEntry entry) => GitProblemException.BadCommit(
        $"cannot be checked out safely because of \"{ReplicaText.OneLine(string.Concat(entry.Name.Take(200)))}\"");
}
