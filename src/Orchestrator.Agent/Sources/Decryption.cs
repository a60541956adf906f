using System.Text;
using Orchestrator.Linux;
using Orchestrator.Linux.Confining;
using Orchestrator.Model;
using Isolation = Orchestrator.Linux.Confining.Isolation;

namespace Orchestrator.Agent.Sources;

/// <summary>Has sops decrypt the files of a checkout. It gets no network, because a file can name key servers.
/// </summary>
internal sealed class Decryption(Sandbox sandbox, SourceOptions options, GitRemote remote, Checkout checkout)
{
    private const string Program = "/run/orc/sops", Keys = "/run/orc/keys", Input = "/run/orc/input";
    private const int AtOnce = 4, PlainBytesMost = 8 << 20;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new Lock();
    private long _plainBytes;

    /// <exception cref="GitProblemException">The node lacks sops, or the commit exceeds a limit.</exception>
    public async Task RunAsync(IReadOnlyList<(TreeEntry File, string Format)> encrypted, CancellationToken stop)
    {
        var own = encrypted.Where(each => Admit(each.File)).ToList();
        if (own.Count == 0)
            return;
        if (own.Count > options.Limits.EncryptedFiles)
            throw GitProblemException.BadCommit(
                $"has more than {options.Limits.EncryptedFiles} encrypted files, which is the limit");
        var sops = new NodePrograms(options).Sops;
        MemoryDirectory.Ensure(Path.GetDirectoryName(checkout.Plain)!);
        Directory.CreateDirectory(checkout.Plain);
        await Parallel.ForEachAsync(
            own, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = stop },
            async (each, limit) => Keep(
                each.File, await sandbox.RunAsync(JobOf(sops, each.File, each.Format), PlainBytesMost, limit)));
    }

    private bool Admit(TreeEntry file)
    {
        if (file.Name.Contains('\ufffd', StringComparison.Ordinal))
            return Refuse(file, "is encrypted, and such a file needs a name in UTF-8");
        if (remote.Purpose == GitPurpose.Fork)
            return Refuse(file, "is encrypted with SOPS, and a fork gets no key");
        if (remote is { Purpose: GitPurpose.Pull, AgeRecipients.Count: 0 })
            return Refuse(file, "is encrypted with SOPS, and previews get no key without `orc git set --preview-sops`");
        var text = File.ReadAllText(Path.Combine(checkout.Files, file.Name), Encoding.UTF8);
        var key = remote.AgeRecipients.ToList().FindIndex(each => text.Contains(each, StringComparison.Ordinal));
        if (key > 0)
            checkout.OldKeyFiles.Add(file.Name);
        return key >= 0 || Refuse(
            file, "is encrypted with SOPS, but for no key of this source; `orc git key` prints the key to add");
    }

    private bool Refuse(TreeEntry file, string reason)
    {
        checkout.Unreadable[file.Name] = $"{file.Name} {reason}";
        return false;
    }

    private SandboxJob JobOf(string sops, TreeEntry file, string format)
    {
        var isolation = new Isolation
        {
            Paths =
            [
                .. NodePrograms.Libraries, new SharedPath(sops, Program),
                new SharedPath(Path.Combine(checkout.Files, file.Name), Input),
            ],
            Files = new Dictionary<string, string> { [Keys] = string.Join('\n', remote.Secrets.AgeIdentities) + "\n" },
        };
        return new SandboxJob(Program, ["--decrypt", "--input-type", format, "--output-type", format, Input], isolation)
        {
            Variables = [$"SOPS_AGE_KEY_FILE={Keys}", "HOME=/"], Limit = s_limit,
        };
    }

    // The errors of sops are left out, because they can quote the file.
    private void Keep(TreeEntry file, SandboxResult result)
    {
        if (result.IsLate)
            throw new IOException($"sops has not decrypted a file within {s_limit.TotalSeconds} s");
        lock (_lock)
        {
            if (result.Code != 0)
            {
                Refuse(file, $"cannot be decrypted (sops ends with {result.Code}); it may have been changed without "
                    + "sops, so encrypt it again");
                return;
            }
            if ((_plainBytes += result.Output.Length) > options.Limits.EncryptedBytes)
                throw GitProblemException.BadCommit(
                    $"has more than {Amount.Bytes(options.Limits.EncryptedBytes)} of secrets, which is the limit");
            var path = Path.Combine(checkout.Plain, Guid.NewGuid().ToString("N"));
            File.WriteAllBytes(path, result.Output);
            FileSystem.ChangeOwner(path, 0, 0);
            FileSystem.ChangeMode(path, file.Permissions);
            FileSystem.SetTimes(path, checkout.Head.Seconds, 0);
            checkout.Decrypted[file.Name] = path;
        }
    }
}
