namespace Orchestrator.Engine;

/// <summary>Says why a request to this machine was refused, for a front that has words of its own.</summary>
public enum RefusalCause
{
    UnknownFilter,
    BadFilterValue,
    BadTime,
    BadSignal,
    BadContainerName,
    BadVolumeName,
    BadNetworkName,
    BadSubnet,
    BadEndpoint,
    MissingContainer,
    MissingImage,
    MissingCommand,
    MissingUser,
    MissingDevice,
    DuplicateMount,
    SubnetInUse,
    NetworkInUse,
    PortInUse,
    NamespaceOwnerStopped,
}
