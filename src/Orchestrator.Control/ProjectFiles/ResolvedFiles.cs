using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.ProjectFiles;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>The outcome for all paths that a client offers.</summary>
internal sealed class ResolvedFiles
{
    /// <summary>The encrypted files that are not yet in the state.</summary>
    public List<Secret> Contents { get; } = [];

    public List<string> Warnings { get; } = [];

    public ProjectAnswer Answer { get; } = new();

    public List<PathEdits> Edits { get; } = [];

    /// <summary>The offered paths at which no node has anything.</summary>
    public HashSet<string> OnlySent { get; } = [];

    public HolderList? Holders { get; set; }

    public void Add(OfferedPath offered, SendingDecision decision)
    {
        var path = offered.Path;
        Edits.Add(new PathEdits(path, offered.Digest.ToBase64(), decision.Stuck));
        Warnings.AddRange(decision.Warnings.Except(decision.Stuck));
        Answer.Awaited.Add(decision.Awaited);
        Answer.Missed.MergeFrom(decision.Missed);
        if (decision.Edits.Count > 0)
            Answer.Edits.Add(new DirectoryEdits { Path = path, Lines = { decision.Edits } });
    }

    /// <exception cref="Grpc.Core.RpcException">The user must choose the files with which a service begins.</exception>
    public void Add(ExistingData data)
    {
        if (data.Errors.Count > 0)
            throw Refusals.Precondition(string.Join('\n', data.Errors));
        Warnings.AddRange(data.Warnings);
        Answer.Found.Add(data.Found);
    }
}
