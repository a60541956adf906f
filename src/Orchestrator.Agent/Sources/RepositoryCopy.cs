using System.Text;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sources;

/// <summary>A bare repository with the commits that were read last, and without their history.</summary>
internal sealed class RepositoryCopy(GitClient git, string directory, string address)
{
    private const int CommitBytesMost = 1 << 20, ListingBytesMost = 32 << 20, Sha256Digits = 64;

    private static readonly int[] s_searchDepths = [0, 50, 2000], s_historyDepths = [20, 1000, 500_000];

    public string Address => address;

    private long Bytes => PacksOf(directory).Sum(pack => pack.Length);

    /// <summary>Returns the files that hold all objects of a copy.</summary>
    public static FileInfo[] PacksOf(string directory) =>
        new DirectoryInfo($"{directory}/objects/pack") is { Exists: true } packs ? packs.GetFiles() : [];

    public static void Remove(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    /// <summary>Returns a commit, and fetches it if the copy lacks it.</summary>
    /// <param name="reference">A ref or a pattern of refs that contains the commit.</param>
    public async Task<CommitObject> GetAsync(string commit, string reference, CancellationToken stop)
    {
        if (!Directory.Exists(directory))
            await CreateAsync(commit, stop);
        else if (await FindAsync(commit, stop) is { } known)
            return known;
        await FetchAsync(commit, reference, 1, [], stop);
        return await FindAsync(commit, stop) ?? throw DamagedCopyException.Because("the ref names no commit");
    }

    /// <summary>Tells whether a commit builds on another one. The copy serves only this question, and is removed.
    /// </summary>
    public async Task<bool> BuildsOnAsync(string commit, string reference, string ancestor, CancellationToken stop)
    {
        try
        {
            Remove(directory);
            await CreateAsync(commit, stop);
            foreach (var depth in s_historyDepths)
            {
                await FetchAsync(commit, reference, depth, ["--filter=tree:0"], stop);
                var history = await git.RunAsync(directory, ["rev-list", commit], ListingBytesMost, stop);
                if (Checked(history).AsSpan().IndexOf(Encoding.ASCII.GetBytes(ancestor + "\n")) >= 0)
                    return true;
                if (!File.Exists($"{directory}/shallow"))
                    break;
            }
            return false;
        }
        finally
        {
            Remove(directory);
        }
    }

    public async Task<List<TreeEntry>> ListAsync(string commit, byte[] prefix, CancellationToken stop) =>
        TreeEntry.Parse(
            Checked(await git.RunAsync(directory, ["ls-tree", "-rtz", "--long", commit], ListingBytesMost, stop)),
            prefix);

    /// <summary>Passes the content of each file to <paramref name="read"/>, which must read exactly its size.</summary>
    public async Task ReadAsync(
        IReadOnlyList<TreeEntry> files, Func<TreeEntry, Stream, CancellationToken, Task> read, CancellationToken stop)
    {
        async Task ReadAllAsync(Stream output, CancellationToken limit)
        {
            await using var buffered = new BufferedStream(output, 1 << 16);
            foreach (var file in files)
            {
                await ExpectAsync(buffered, $"{file.Id} blob {file.Size}\n", limit);
                await read(file, buffered, limit);
                await ExpectAsync(buffered, "\n", limit);
            }
        }

        try
        {
            var ids = string.Concat(files.Select(file => file.Id + "\n"));
            Checked(await git.StreamAsync(directory, ["cat-file", "--batch", "--buffer"], ids, ReadAllAsync, stop));
        }
        catch (EndOfStreamException)
        {
            throw DamagedCopyException.Because("git cannot read one of its files");
        }
    }

    /// <summary>Returns the addresses of the submodules by their paths, as the commit has them.</summary>
    public async Task<Dictionary<string, string>> ReadSubmodulesAsync(string commit, CancellationToken stop)
    {
        string[] arguments = ["config", "-z", "--blob", $"{commit}:.gitmodules", "--list"];
        var result = await git.RunAsync(directory, arguments, CommitBytesMost, stop);
        var values = Encoding.UTF8.GetString(result.Output).Split('\0').Select(entry => entry.Split('\n', 2))
            .Where(entry => entry.Length == 2).ToLookup(entry => entry[0], entry => entry[1]);
        return values.Where(key => key.Key.EndsWith(".path", StringComparison.Ordinal)).DistinctBy(key => key.Last())
            .ToDictionary(key => key.Last(), key => values[key.Key[..^"path".Length] + "url"].LastOrDefault(""));
    }

    private static async Task ExpectAsync(BufferedStream stream, string text, CancellationToken stop)
    {
        var found = new byte[text.Length];
        await stream.ReadExactlyAsync(found, stop);
        if (!Ascii.Equals(found, text))
            throw new EndOfStreamException();
    }

    private static byte[] Checked(SandboxResult result)
    {
        if (result.IsTooLong || result.IsOutOfMemory)
            throw GitProblemException.BadCommit("is too large; it has too many files, or a huge message");
        return result.Code == 0 ? result.Output : throw DamagedCopyException.Because(GitFailures.Reason(result));
    }

    private async Task CreateAsync(string commit, CancellationToken stop)
    {
        Directory.CreateDirectory(directory);
        FileSystem.ChangeOwner(directory, Sandbox.User, Sandbox.User);
        string[] arguments =
        [
            "init", "--quiet", "--bare", "--template=",
            commit.Length == Sha256Digits ? "--object-format=sha256" : "--object-format=sha1",
        ];
        if (await git.RunAsync(directory, arguments, CommitBytesMost, stop) is { Code: not 0 } failed)
            throw new IOException($"git init: {GitFailures.Reason(failed)}");
    }

    private async Task<CommitObject?> FindAsync(string commit, CancellationToken stop)
    {
        var result = await git.RunAsync(directory, ["cat-file", "commit", commit], CommitBytesMost, stop);
        return result.Code != 0 && !result.IsTooLong ? null
            : CommitObject.Parse(commit, Encoding.UTF8.GetString(Checked(result)));
    }

    // With the older protocol, a forge sends only commits that have a ref. The ref may have moved on since the poll.
    private async Task FetchAsync(string commit, string reference, int depth, string[] more, CancellationToken stop)
    {
        if (await TryFetchAsync($"+{commit}:refs/orc/last", depth, more, stop))
            return;
        var wanted = $"+{reference}:refs/orc/{(reference.EndsWith('*') ? "all/*" : "last")}";
        foreach (var further in s_searchDepths)
            if (await TryFetchAsync(wanted, depth + further, more, stop) && await FindAsync(commit, stop) is not null)
                return;
        throw new GitProblemException(GitProblemKind.NoRef, $"{address} no longer has the commit {commit}");
    }

    private async Task<bool> TryFetchAsync(string wanted, int depth, string[] more, CancellationToken stop)
    {
        var before = Bytes;
        string[] arguments =
            ["fetch", "--quiet", "--no-tags", "--no-recurse-submodules", $"--depth={depth}", .. more, "origin", wanted];
        var result = await git.AskAsync(address, directory, arguments, CommitBytesMost, stop);
        git.FetchBytesLeft -= Bytes - before;
        if (result.Code == 0 || GitFailures.IsUnknownCommit(result))
            return result.Code == 0;
        if (git.FetchBytesLeft > 0 && !GitFailures.IsTooLarge(result) && !result.Says("No space left"))
        {
            var remote = GitFailures.IsOfCopy(result) ? null : await git.FindRemoteAsync(address, result, stop);
            throw (Exception?)remote ?? new DamagedCopyException(git.Unreachable(address, result));
        }
        Remove(directory);
        if (result.Says("No space left"))
            throw new IOException("its disk is full");
        throw GitProblemException.BadCommit(
            $"is too large; it may have {Amount.Bytes(git.Limits.FetchBytes)} to download, and "
            + $"{Amount.Bytes(git.Limits.CheckoutBytes)} of files");
    }
}
