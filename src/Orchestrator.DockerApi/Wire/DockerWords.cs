using System.Net;
using Orchestrator.Engine;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Gives a refusal of this machine the status and the first words that Docker has for its cause.</summary>
internal static class DockerWords
{
    public const string Ports = "driver failed programming external connectivity on endpoint";

    public static (HttpStatusCode Status, string Words) Of(RefusalReason reason) =>
        (StatusOf(reason.Cause), WordsOf(reason.Cause, reason.Subject));

    private static HttpStatusCode StatusOf(RefusalCause cause) => cause switch
    {
        RefusalCause.MissingContainer or RefusalCause.MissingImage => HttpStatusCode.NotFound,
        RefusalCause.SubnetInUse or RefusalCause.NetworkInUse => HttpStatusCode.Forbidden,
        RefusalCause.NamespaceOwnerStopped => HttpStatusCode.Conflict,
        RefusalCause.MissingUser or RefusalCause.MissingDevice or RefusalCause.PortInUse =>
            HttpStatusCode.InternalServerError,
        _ => HttpStatusCode.BadRequest,
    };

    private static string WordsOf(RefusalCause cause, string subject) => cause switch
    {
        RefusalCause.UnknownFilter or RefusalCause.BadFilterValue => $"invalid filter '{subject}'",
        RefusalCause.BadTime => $"failed to parse value as time or duration: \"{subject}\"",
        RefusalCause.BadSignal => $"invalid signal: {subject}",
        RefusalCause.BadContainerName => $"Invalid container name ({subject})",
        RefusalCause.BadVolumeName =>
            $"create {subject}: \"{subject}\" includes invalid characters for a local volume name",
        RefusalCause.BadNetworkName => "invalid name",
        RefusalCause.BadSubnet => "invalid network config",
        RefusalCause.BadEndpoint => "invalid endpoint settings",
        RefusalCause.MissingContainer => $"No such container: {subject}",
        RefusalCause.MissingImage => $"No such image: {subject}",
        RefusalCause.MissingCommand => "no command specified",
        RefusalCause.MissingUser => $"unable to find user {subject}",
        RefusalCause.MissingDevice => "error gathering device information",
        RefusalCause.DuplicateMount => $"Duplicate mount point: {subject}",
        RefusalCause.SubnetInUse => "Pool overlaps with other one on this address space",
        RefusalCause.NetworkInUse => "error while removing network",
        RefusalCause.PortInUse => $"{Ports}: address already in use",
        RefusalCause.NamespaceOwnerStopped => $"cannot join {subject} of a non running container",
        _ => throw new ArgumentOutOfRangeException(nameof(cause)),
    };
}
