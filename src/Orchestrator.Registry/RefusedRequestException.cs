using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>A request that the registry refuses, with the status and the errors of the response.</summary>
internal sealed class RefusedRequestException(int status, params IReadOnlyList<RegistryError> errors)
    : Exception(string.Join("; ", errors.Select(e => e.Message)))
{
    public RefusedRequestException(int status, string code, string message)
        : this(status, new RegistryError(code, message))
    {
    }

    public int Status => status;

    public IReadOnlyList<RegistryError> Errors => errors;

    public static RefusedRequestException UnknownName(string repository) =>
        new(StatusCodes.Status404NotFound, ErrorCodes.NameUnknown, $"there is no repository {repository}");

    public static RefusedRequestException UnknownBlob(string repository, Digest digest) =>
        new(StatusCodes.Status404NotFound, ErrorCodes.BlobUnknown, $"{repository} has no blob {digest}");

    public static RefusedRequestException StillNeeded(Digest content, Digest user) =>
        new(
            StatusCodes.Status405MethodNotAllowed, ErrorCodes.Denied,
            $"{content} is still needed: delete {user} first");
}
