using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>The addresses at which clouds give a machine its credentials and its user data. The latter often has the
/// token with which the machine has joined.</summary>
internal static class MetadataServices
{
    private static readonly string[] Known =
    [
        "169.254.169.254", // most clouds
        "fd00:ec2::254", // AWS
        "168.63.129.16", // Azure
        "fd20:ce::254", // Google
        "fd00:c1::a9fe:a9fe", // Oracle
        "fd00:a9fe:a9fe::1", // Akamai
        "169.254.42.42", "fd00:42::42", // Scaleway
        "100.100.100.200", // Alibaba
        "169.254.0.23", // Tencent
    ];

    public static IReadOnlyList<AddressBlock> All { get; } = [.. Known.Select(text => AddressBlock.Parse(text)!.Value)];
}
