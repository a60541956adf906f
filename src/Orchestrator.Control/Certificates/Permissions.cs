using Orchestrator.Transport;

namespace Orchestrator.Control.Certificates;

/// <summary>Decides which role may call which methods of the API. All other calls are refused.</summary>
public static class Permissions
{
    private static readonly string
        s_api = "/orchestrator.v1.Api/", s_dispatcher = "/orchestrator.v1.Dispatcher/",
        s_membership = "/orchestrator.v1.Membership/", s_joining = "/orchestrator.v1.Joining/",
        s_access = "/orchestrator.v1.ClusterAccess/",
        s_registry = "/orchestrator.v1.ClusterRegistry/",
        s_sharing = "/orchestrator.v1.ImageSharing/",
        s_upgrades = "/orchestrator.v1.Upgrades/", s_releases = "/orchestrator.v1.Releases/";

    /// <summary>
    /// Returns null if a role may call a method, or else the message of the refusal. <paramref name="isFormerNode"/> is
    /// true if the caller has shown an expired certificate of a node.
    /// </summary>
    public static string? Refusal(string path, Role? role, bool isFormerNode = false) => path switch
    {
        _ when path.StartsWith(s_joining, StringComparison.Ordinal) => null,
        _ when path == s_membership + "Renew" && isFormerNode => null,
        _ when role is null => "this request needs a client certificate of this cluster",
        _ when path == s_membership + "Renew" => null,
        _ when path == s_membership + "LeaveCluster" => Need(Role.Agent, role.Value),
        _ when path.StartsWith(s_membership, StringComparison.Ordinal) => Need(Role.Server, role.Value),
        _ when path.StartsWith(s_dispatcher, StringComparison.Ordinal) => Need(Role.Agent, role.Value),
        _ when path.StartsWith(s_registry, StringComparison.Ordinal) => Need(Role.Agent, role.Value),
        _ when path.StartsWith(s_sharing, StringComparison.Ordinal) => Need(Role.Agent, role.Value),
        _ when path.StartsWith(s_upgrades, StringComparison.Ordinal) => Need(Role.Admin, role.Value),
        _ when path == s_releases + "Read" && role == Role.Agent => null,
        _ when path.StartsWith(s_releases, StringComparison.Ordinal) => Need(Role.Server, role.Value),
        _ when path.StartsWith(s_access, StringComparison.Ordinal) => Need(Role.Admin, role.Value),
        _ when path.StartsWith(s_api, StringComparison.Ordinal) => Need(Role.Admin, role.Value),
        _ when IsRelayed(path) => Need(Role.Admin, role.Value),
        _ => $"unknown call {path}",
    };

    /// <summary>Returns whether a method belongs to the services by which clients work on nodes.</summary>
    public static bool IsRelayed(string path) => path.Split('/') is
    [
        "", "orchestrator.v1.Builders" or "orchestrator.v1.LocalBuilds" or "orchestrator.v1.LocalImages"
            or "orchestrator.v1.LocalContainers" or "orchestrator.v1.ProjectUploads", _,
    ];

    private static string? Need(Role needed, Role role) =>
        role == needed ? null
            : $"this request needs a certificate with the role {needed.Name()}, and yours has the role {role.Name()}";
}
