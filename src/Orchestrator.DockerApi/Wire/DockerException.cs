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

    public RefusalReason? Reason { get; private init; }

    public static DockerException Invalid(string message) => new(HttpStatusCode.BadRequest, message);

    public static DockerException NotFound(string message) => new(HttpStatusCode.NotFound, message);

    public static DockerException Conflict(string message) => new(HttpStatusCode.Conflict, message);

    public static DockerException Forbidden(string message) => new(HttpStatusCode.Forbidden, message);

    public static DockerException Unsupported(string message) => new(HttpStatusCode.NotImplemented, message);

    /// <summary>Docker answers many bad requests with the status 500, and its clients expect that.</summary>
    public static DockerException Failed(string message) => new(HttpStatusCode.InternalServerError, message);

    public static DockerException NoPlugin(string name, string advice) =>
        NotFound($"plugin \"{name}\" not found; {advice}");

    public static DockerException OfSwarm(StatusCode code, string message) =>
        new(StatusOf(code), $"rpc error: code = {code} desc = {message}");

    /// <summary>Refuses a request with the status 400 if it has a fault.</summary>
    public static void ThrowFirst(IEnumerable<string> faults)
    {
        if (faults.FirstOrDefault() is { } fault)
            throw Invalid(fault);
    }

    /// <summary>Puts Docker's words before the message.</summary>
    public DockerException After(string words) => new(status, $"{words}: {Message}") { Reason = Reason };

    public DockerException With(HttpStatusCode other) => new(other, Message) { Reason = Reason };

    /// <summary>Translates the failures that users can cause. Returns null for all others.</summary>
    public static DockerException? Of(Exception failure) => failure switch
    {
        DockerException known => known,
        LocalRefusal { Reason: { } reason } => Of(reason, failure.Message),
        ContainerException { Reason: { } reason } => Of(reason, failure.Message),
        InvalidDataException or ContainerException { InnerException: InvalidDataException } => Failed(failure.Message)
            .After(failure.GetBaseException() is EndOfStreamException ? "unexpected EOF" : "archive/tar"),
        JsonTypeException wrong => Invalid($"invalid JSON: json: cannot unmarshal {wrong.Found}: {wrong.Message}"),
        LocalRefusal { Kind: LocalRefusalKind.NotFound } => NotFound(failure.Message),
        RegistryException { IsMissing: true, Blob: null } => NotFound($"manifest unknown: {failure.Message}"),
        RegistryException { IsMissing: true } => NotFound(failure.Message),
        RegistryException { Failure: RegistryFailure.Unreachable } lost =>
            Failed($"Get \"{lost.Image.Registry}/v2/\": {lost.Message}"),
        // Tools search for Docker's words, and then try another port.
        LocalRefusal { Kind: LocalRefusalKind.PortTaken } =>
            Failed($"{DockerWords.Ports}: port is already allocated: {failure.Message}"),
        AddressTakenException => Forbidden(failure.Message).After("Address already in use"),
        LocalRefusal { Kind: not LocalRefusalKind.Invalid } => Conflict(failure.Message),
        BuildException { InnerException: DockerfileException inner } => Of(inner),
        DockerfileException bad => Invalid($"dockerfile parse error on line {bad.Line}: {bad.Message}"),
        LocalRefusal or FormatException or ContainerException or RegexMatchTimeoutException =>
            Invalid(failure.Message),
        JsonException => Invalid($"invalid JSON: {failure.Message}"),
        BadHttpRequestException bad => new((HttpStatusCode)bad.StatusCode, bad.Message),
        RpcException { StatusCode: StatusCode.Unauthenticated } call =>
            Forbidden($"the servers refuse the file docker.token of this node: {call.Status.Detail}"),
        RpcException call => OfSwarm(call.StatusCode, RiskLabel.Explain(call)),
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

    private static DockerException Of(RefusalReason reason, string message)
    {
        var (status, words) = DockerWords.Of(reason);
        return new(status, $"{words}: {message}") { Reason = reason };
    }

    private static HttpStatusCode StatusOf(StatusCode code) => code switch
    {
        StatusCode.NotFound => HttpStatusCode.NotFound,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition => HttpStatusCode.BadRequest,
        StatusCode.AlreadyExists or StatusCode.Aborted => HttpStatusCode.Conflict,
        StatusCode.PermissionDenied => HttpStatusCode.Forbidden,
        StatusCode.Unimplemented => HttpStatusCode.NotImplemented,
        StatusCode.Unknown => HttpStatusCode.InternalServerError,
        _ => HttpStatusCode.ServiceUnavailable,
    };
}
