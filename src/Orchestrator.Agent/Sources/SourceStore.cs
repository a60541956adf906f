using System.Collections.Concurrent;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sources;

/// <summary>Keeps the copies of the repositories, and for a short time the checkouts. So the runs of a commit use the
/// files that were read for its digests.</summary>
internal sealed class SourceStore(Sandbox sandbox, SourceOptions options)
{
    private const int PackFilesMost = 150;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly ConcurrentDictionary<string, SemaphoreSlim> _turns = [];
    private readonly List<Kept> _kept = [];
    private readonly Lock _lock = new Lock();

    /// <summary>The directory in memory.</summary>
    public string RunDirectory { get; } = Path.Combine(options.RunDirectory, "git");

    private string Top => Path.Combine(options.DataDirectory, "git");

    private string Copies => Path.Combine(Top, "copies");

    private string Checkouts => Path.Combine(Top, "checkouts");

    /// <summary>Returns the files of a commit. The caller must pass them to <see cref="Release"/>.</summary>
    /// <param name="found">Gets the commit as soon as it is known.</param>
    public async Task<Checkout> OpenAsync(ReadOrder order, Action<GitCommit> found, CancellationToken stop)
    {
        var (source, turn) = (NameOf(order.Remote), TurnOf(NameOf(order.Remote)));
        var key = string.Join(' ', [order.Commit, order.Remote.Settings.Url, .. order.Remote.AgeRecipients]);
        await turn.WaitAsync(stop);
        try
        {
            if (order.Ancestor.Length == 0 && Take(source, key) is { } known)
            {
                found(known.Head.Commit);
                return known;
            }
            RemoveCheckouts(kept => kept.Source == source);
            var checkout = await MakeAsync(order, found, stop);
            lock (_lock)
                _kept.Add(new Kept(source, key, checkout) { Users = 1 });
            return checkout;
        }
        finally
        {
            turn.Release();
        }
    }

    public void Release(Checkout checkout)
    {
        lock (_lock)
        {
            var kept = _kept.Single(each => ReferenceEquals(each.Checkout, checkout));
            (kept.Users, kept.UsedAt) = (kept.Users - 1, options.Time.GetTimestamp());
        }
    }

    /// <summary>Removes all checkouts. Those of an earlier agent may be incomplete, because nothing flushes them.
    /// </summary>
    public void Clear()
    {
        foreach (var directory in Directory.Exists(RunDirectory) ? Directory.GetDirectories(RunDirectory) : [])
            RepositoryCopy.Remove(directory);
        RepositoryCopy.Remove(Checkouts);
    }

    public void RemoveUnused()
    {
        RemoveCheckouts(kept => options.Time.GetElapsedTime(kept.UsedAt) >= options.Limits.UnusedCheckout);
        var oldest = options.Time.GetUtcNow().UtcDateTime - options.Limits.UnusedCopy;
        foreach (var copy in Directory.Exists(Copies) ? Directory.GetDirectories(Copies) : [])
        {
            var turn = TurnOf(Path.GetFileName(copy));
            if (Directory.GetLastWriteTimeUtc(copy) > oldest || !turn.Wait(0))
                continue;
            try
            {
                RepositoryCopy.Remove(copy);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    // A request must neither hold up the branch, nor find the files that were decrypted for it.
    private static string NameOf(GitRemote remote) =>
        remote.Purpose == GitPurpose.Branch ? remote.SourceId : $"{remote.SourceId}.{(int)remote.Purpose}";

    private SemaphoreSlim TurnOf(string source) => _turns.GetOrAdd(source, _ => new SemaphoreSlim(1));

    private Checkout? Take(string source, string key)
    {
        lock (_lock)
        {
            if (_kept.Find(each => each.Source == source && each.Key == key && each.Checkout.IsFinal) is not { } kept)
                return null;
            kept.Users++;
            return kept.Checkout;
        }
    }

    private void RemoveCheckouts(Func<Kept, bool> isOld)
    {
        List<Kept> old;
        lock (_lock)
        {
            old = [.. _kept.Where(kept => kept.Users == 0 && isOld(kept))];
            _kept.RemoveAll(old.Contains);
        }
        old.ForEach(kept => kept.Checkout.Remove());
    }

    private async Task<Checkout> MakeAsync(ReadOrder order, Action<GitCommit> found, CancellationToken stop)
    {
        Directory.CreateDirectory(Top, OwnerOnly);
        var copies = Path.Combine(Copies, NameOf(order.Remote));
        // A new beginning takes the place of git's garbage collection.
        if (Directory.Exists(copies) && HasGrown(copies))
            RepositoryCopy.Remove(copies);
        while (true)
        {
            var isNew = !Directory.Exists(copies);
            Directory.CreateDirectory(copies).LastWriteTimeUtc = options.Time.GetUtcNow().UtcDateTime;
            try
            {
                return await CheckOutAsync(order, copies, found, stop);
            }
            catch (DamagedCopyException damaged)
            {
                RepositoryCopy.Remove(copies);
                if (isNew)
                    throw damaged.Otherwise;
            }
        }
    }

    private bool HasGrown(string copies)
    {
        var all = Directory.GetDirectories(copies).Select(RepositoryCopy.PacksOf).ToList();
        return all.Count > 2 * options.Limits.Submodules || all.Exists(packs => packs.Length > PackFilesMost)
            || all.Sum(packs => packs.Sum(pack => pack.Length)) > options.Limits.FetchBytes;
    }

    private async Task<Checkout> CheckOutAsync(
        ReadOrder order, string copies, Action<GitCommit> found, CancellationToken stop)
    {
        var git = new GitClient(sandbox, options, order.Remote);
        var copy = new RepositoryCopy(git, Path.Combine(copies, "main"), git.Address);
        var head = await copy.GetAsync(order.Commit, order.Ref, stop);
        found(head.Commit);
        if (order.Ancestor.Length > 0 && order.Ancestor != order.Commit && !head.Parents.Contains(order.Ancestor))
            await CheckAncestorAsync(order, Path.Combine(copies, "history"), stop);
        var name = Guid.NewGuid().ToString("N");
        var checkout = new Checkout(Path.Combine(Checkouts, name), Path.Combine(RunDirectory, name), head);
        try
        {
            using var writer = new CheckoutWriter(git, checkout, copies);
            await writer.WriteAsync(copy, stop);
            await new Decryption(sandbox, options, order.Remote, checkout).RunAsync(writer.Encrypted, stop);
            return checkout;
        }
        catch
        {
            checkout.Remove();
            throw;
        }
    }

    private async Task CheckAncestorAsync(ReadOrder order, string directory, CancellationToken stop)
    {
        var git = new GitClient(sandbox, options, order.Remote);
        var (commit, ancestor) = (order.Commit[..12], order.Ancestor[..12]);
        var message = $"the commit {commit} does not build on {ancestor}, as after a forced push";
        try
        {
            if (await new RepositoryCopy(git, directory, git.Address)
                .BuildsOnAsync(order.Commit, order.Ref, order.Ancestor, stop))
                return;
        }
        catch (GitProblemException e) when (e.Problem.Kind == GitProblemKind.BadCommit)
        {
            message = $"the history is too large to tell whether the commit {commit} builds on {ancestor}";
        }
        throw new GitProblemException(GitProblemKind.Rewritten, message, order.Commit);
    }

    private sealed class Kept(string source, string key, Checkout checkout)
    {
        public string Source => source;

        public string Key => key;

        public Checkout Checkout => checkout;

        public int Users { get; set; }

        public long UsedAt { get; set; }
    }
}
