using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Sends the compose files of a user to the cluster, with their project files and the user's consent.
/// </summary>
internal sealed class ProjectApply(Session session, ParseResult parse, ConsentOptions consent, ComposeResult files)
{
    private OfferedProject Project => field ??= new OfferedProject(files);

    /// <param name="built">The digests of the images that were just built.</param>
    public ApplyStackRequest RequestFor(ApplyScope? scope, IEnumerable<string> built) => new ApplyStackRequest
    {
        Spec = files.Spec, RequestId = Session.NewRequestId(), BuiltImages = { built }, Scope = scope,
        FromRegistry = { files.FromRegistry }, KeepsStored = files.KeepsStored,
        Project = files.Facts,
    };

    public Task<ApplyStackResponse> SendAsync(ApplyStackRequest request, CancellationToken stop) =>
        consent.CallAsync(session, parse, request.Accept, () => Project.ApplyAsync(session, request, stop), stop);

    public Task<StartRunResponse> StartRunAsync(StartRunRequest request, CancellationToken stop) =>
        consent.CallAsync(
            session, parse, request.Project.Accept, () => Project.StartRunAsync(session, request, stop), stop);
}
