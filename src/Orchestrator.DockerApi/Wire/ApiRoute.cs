namespace Orchestrator.DockerApi.Wire;

/// <summary>Connects a pattern such as "GET /images/*/json" to its handler. The star can stand for slashes
/// too.</summary>
internal sealed record ApiRoute(string Pattern, Func<DockerCall, Task> Handle, RouteAccess Access = RouteAccess.Root)
{
    private readonly string[] _parts = Pattern.Split('*');

    /// <summary>Returns the text in the place of the star, or null if the request is for another route.</summary>
    public string? Match(string request) => _parts is not [var start, var end] ? (request == Pattern ? "" : null)
        : request.Length > start.Length + end.Length && request.StartsWith(start, StringComparison.Ordinal)
            && request.EndsWith(end, StringComparison.Ordinal) ? request[start.Length..^end.Length] : null;

    /// <summary>Docker gives one cause other words or another status on some routes.</summary>
    /// <param name="reword">Gets each refusal and the name of the object. It returns null to keep the refusal.</param>
    public ApiRoute Rewording(Func<DockerException, string, DockerException?> reword) => this with
    {
        Handle = async call =>
        {
            try
            {
                await Handle(call);
            }
            catch (Exception e) when (DockerException.Of(e) is { } refusal && reword(refusal, call.Name) is { } other)
            {
                throw other;
            }
        },
    };

    public static ApiRoute Unsupported(string pattern, string advice) =>
        new(pattern, _ => throw DockerException.Unsupported(advice), RouteAccess.OwnStack);
}
