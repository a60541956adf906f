using System.CommandLine;
using Orchestrator.Model;

namespace Orchestrator.Cli.Calls;

/// <summary>Knows the compose file of the current directory. The commands for containers are in a lower layer than the
/// code that reads it.</summary>
internal interface IProjectView
{
    /// <summary>Adds the project's stack to the name of one of its services, if another stack has it, too.</summary>
    Task<string> CompleteAsync(Session session, string name, CancellationToken stop);

    /// <summary>Returns the names under which the servers keep the load of stacks, services, slots or nodes.</summary>
    Task<List<string>> FindSubjectsAsync(Session session, string[] names, CancellationToken stop);

    bool HasService(Session session, string name);

    /// <summary>Starts a run of a service, with the edits and builds that its project has got since the last apply.
    /// </summary>
    Task<StartRunResponse> StartRunAsync(
        Session session, ParseResult parse, Option<string[]> accept, StartRunRequest request, CancellationToken stop);
}
