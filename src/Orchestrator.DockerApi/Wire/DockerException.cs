using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Dockerfiles;
using Orchestrator.Engine;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Ends a request with a status code and a message.</summary>
internal sealed class DockerException(HttpStatusCode status, string message) : Exception(message)
{
    public HttpStatusCode Status => status;

    public static DockerException Invalid(string message) => new(HttpStatusCode.BadRequest, message);

    public static DockerException NotFound(string message) => new(HttpStatusCode.NotFound, message);

    public static DockerException Conflict(string message) => new(HttpStatusCode.Conflict, message);

    public static DockerException Forbidden(string message) => new(HttpStatusCode.Forbidden, message);

    public static DockerException Unsupported(string message) => new(HttpStatusCode.NotImplemented, message);

    /// <summary>Translates the failures that users can cause. Returns null for all others.</summary>
    public static DockerException? Of(Exception failure) => failure switch
    {
        DockerException known => known,
        LocalRefusal { Kind: LocalRefusalKind.NotFound } or RegistryException { IsMissing: true } =>
            NotFound(failure.Message),
        // Tools search for Docker's words, and then try another port.
        LocalRefusal { Kind: LocalRefusalKind.PortTaken } =>
            new(HttpStatusCode.InternalServerError, $"port is already allocated: {failure.Message}"),
        AddressTakenException => Forbidden(failure.Message),
        LocalRefusal { Kind: not LocalRefusalKind.Invalid } => Conflict(failure.Message),
        LocalRefusal or FormatException or InvalidDataException or ContainerException or DockerfileException
            or RegexMatchTimeoutException => Invalid(failure.Message),
        JsonException => Invalid($"invalid JSON: {failure.Message}"),
        BadHttpRequestException bad => new((HttpStatusCode)bad.StatusCode, bad.Message),
        RpcException { StatusCode: StatusCode.Unauthenticated } call =>
            Forbidden($"the servers refuse the file docker.token of this node: {call.Status.Detail}"),
        RpcException call => new(StatusOf(call.StatusCode), RiskLabel.Explain(call)),
        RegistryException { Failure: RegistryFailure.Unauthorized } =>
            new(HttpStatusCode.InternalServerError, $"unauthorized: {failure.Message}"),
        RegistryException or BuildException or NetworkFullException =>
            new(HttpStatusCode.InternalServerError, failure.Message),
        OperationCanceledException => new(HttpStatusCode.ServiceUnavailable, "the agent is stopping"),
        _ => null,
    };

    /// <summary>Gives a missing image Docker's status and words, because clients repeat a pull after other errors.
    /// Docker Hub answers a wrong name as it answers a private one.</summary>
    public static DockerException? OfPull(RegistryException failure)
    {
        var (image, reason) = (failure.Image, failure.Message);
        if (failure is { Failure: RegistryFailure.NotFound, IsMissing: true, Blob: null })
            return NotFound($"manifest for {image.ShortName}:{image.Identifier} not found: manifest unknown: {reason}");
        var isDenied = failure is { Failure: RegistryFailure.Unauthorized, Code: { } code }
            && (code == "DENIED" || image.Registry == ImageReference.DefaultRegistry);
        return !isDenied ? null : NotFound(
            $"pull access denied for {image.ShortName}, repository does not exist or may require 'docker login': "
            + reason);
    }

    private static HttpStatusCode StatusOf(StatusCode code) => code switch
    {
        StatusCode.NotFound => HttpStatusCode.NotFound,
        StatusCode.InvalidArgument => HttpStatusCode.BadRequest,
        StatusCode.AlreadyExists or StatusCode.FailedPrecondition or StatusCode.Aborted => HttpStatusCode.Conflict,
        StatusCode.PermissionDenied => HttpStatusCode.Forbidden,
        _ => HttpStatusCode.ServiceUnavailable,
    };
}
