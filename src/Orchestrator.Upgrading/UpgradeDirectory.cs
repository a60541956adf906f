using System.Buffers;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Upgrading;

/// <summary>
/// The files of an upgrade in the data directory of a daemon. The daemon and the process <c>orcd upgrade-machine</c>
/// communicate by these files.
/// </summary>
public sealed class UpgradeDirectory(string dataDirectory)
{
    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789abcdef");

    public string Path { get; } = System.IO.Path.Combine(dataDirectory, "upgrade");

    /// <summary>The unpacked release.</summary>
    public string Release => System.IO.Path.Combine(Path, "release");

    /// <summary>
    /// The path of the program that runs the upgrade. It is a copy of the old orcd, because the installed one is
    /// replaced meanwhile.
    /// </summary>
    public string Upgrader => System.IO.Path.Combine(Path, "orcd");

    public string Lock => System.IO.Path.Combine(Path, "lock");

    /// <summary>
    /// The digest of the unpacked release, or null if there is none. It is written after all files of the release, so
    /// the release is complete.
    /// </summary>
    public string? StagedDigest
    {
        get => File.Exists(Staged) ? File.ReadAllText(Staged) : null;
        set
        {
            DurableFile.Delete(Staged);
            if (value is not null)
                AtomicFile.Write(Staged, System.Text.Encoding.ASCII.GetBytes(value));
        }
    }

    public ProgramTrial Trial
    {
        get => Read(ProgramTrial.Parser, TrialFile) ?? new();
        set => AtomicFile.Write(TrialFile, value.ToByteArray());
    }

    /// <summary>
    /// The decision of <c>orc upgrade</c> to keep or to revert the new programs, or null if it has not decided yet.
    /// </summary>
    public EndTrial? Verdict
    {
        get => Read(EndTrial.Parser, VerdictFile);
        set
        {
            if (value is null)
                DurableFile.Delete(VerdictFile);
            else
                AtomicFile.Write(VerdictFile, value.ToByteArray());
        }
    }

    /// <summary>Deletes the archive and the unpacked release, but keeps the record of the upgrade's result.</summary>
    public void DeleteRelease()
    {
        StagedDigest = null;
        if (Directory.Exists(Release))
            Directory.Delete(Release, recursive: true);
        // The files *.part are incomplete archives of daemons that were killed.
        foreach (var archive in Directory.GetFiles(Path, "*.tar.gz").Concat(Directory.GetFiles(Path, "*.part")))
            File.Delete(archive);
        File.Delete(Upgrader);
    }

    /// <exception cref="UpgradeException">The digest is malformed. It comes from a request, so it must not become part
    /// of a path unchecked.</exception>
    public string ArchiveOf(string digest) =>
        digest.Length == 64 && !digest.AsSpan().ContainsAnyExcept(s_digits)
            ? System.IO.Path.Combine(Path, $"{digest}.tar.gz")
            : throw new UpgradeException("the digest of the release is malformed: expected 64 hexadecimal digits");

    private string Staged => System.IO.Path.Combine(Path, "staged");

    private string TrialFile => System.IO.Path.Combine(Path, "trial");

    private string VerdictFile => System.IO.Path.Combine(Path, "verdict");

    private static T? Read<T>(MessageParser<T> parser, string path) where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(File.ReadAllBytes(path));
        }
        catch (Exception e) when (
            e is FileNotFoundException or DirectoryNotFoundException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
