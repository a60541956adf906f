namespace Orchestrator.Model;

/// <summary>Stores the published port of SCTP in a separate field. Earlier releases treat every protocol except UDP as
/// TCP, and ignore ports whose field `published` is 0. So they ignore an SCTP port instead of opening it for
/// TCP.</summary>
public sealed partial class PortSpec
{
    /// <summary>The port on every node (ingress) or on the replica's node (host). It is 0 if the port is not
    /// published.</summary>
    public int Published
    {
        get => Protocol == Protocol.Sctp ? PublishedSctp : PublishedTcpUdp;
        set => (PublishedTcpUdp, PublishedSctp) = Protocol == Protocol.Sctp ? (0, value) : (value, 0);
    }

    public Protocol Protocol
    {
        get => ProtocolValue;
        set
        {
            var published = Published;
            ProtocolValue = value;
            Published = published;
        }
    }
}
