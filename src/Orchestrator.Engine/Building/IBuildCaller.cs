using Orchestrator.Engine.Building.Sources;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>The user of a build, who has the files, and gets the reports.</summary>
public interface IBuildCaller
{
    /// <summary>Reports a change of a step. It must not block.</summary>
    void Report(StepReport report);

    /// <summary>Passes on what a step writes. It must not block.</summary>
    void Write(int step, ReadOnlySpan<byte> output, bool isError);

    void Warn(string message);

    /// <summary>Returns the files of a build context.</summary>
    /// <param name="context">Its name; empty for the context of the build itself.</param>
    /// <param name="sources">Paths and patterns. Files that they cannot reach may be missing in the result.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    Task<BuildContext> GetContextAsync(string context, IReadOnlyList<string> sources, CancellationToken cancellation);

    /// <summary>Asks the caller for the contents of files in the build contexts. The task ends when the builder has
    /// received all of them.</summary>
    Task SendAsync(IReadOnlyCollection<Digest> contents, CancellationToken cancellation);

    /// <summary>Clones a git repository with the user's rights.</summary>
    Task<BuildContext> CloneAsync(GitSource source, CancellationToken cancellation);

    /// <summary>Connects to an SSH agent of the user.</summary>
    Task<Stream> ConnectSshAsync(string id, CancellationToken cancellation);
}
