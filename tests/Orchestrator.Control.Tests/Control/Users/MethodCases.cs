using System.Text.RegularExpressions;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Tests.Control.Users;

/// <summary>The rights that the manual promises, with a request about the stack "shop" for each method.</summary>
internal static class MethodCases
{
    // A heading has the least role, and the place where it is needed: "shop", "cluster", or "any" stack.
    private const string Table = """
        anybody any
          Auth/GetLoginOptions; Auth/LogIn; Auth/ReadInvitation; Auth/AcceptInvitation; Auth/BeginOidc; Auth/FinishOidc
          Auth/RedeemLink
        viewer any
          Api/ListStacks; Api/ListServices; Api/ListEndpoints; Api/ListReplicas 'all':true; Api/ListNodes; Api/GetWeb
          Api/ListVolumes; Api/ListVolumeBackups; Api/ListNetworks; Api/ListPolicies; Api/WatchCluster; Auth/WhoAmI
          Api/GetClusterInfo; LocalContainers/Stats; Accounts/ListLogins; Accounts/RevokeLogin; Auth/CreateLink
          Histories/ListUsage; Histories/ListEvents; Alerting/ListAlerts; Alerting/ListCertificates; Api/ListOutdated
          GitSources/ListSources; GitSources/ReadRunLog; Api/ListPreviews
        viewer shop
          Api/WatchStack 'stack':'shop'; Api/AwaitStack 'stack':'shop'; Api/ListApplies 'stack':'shop'
          Api/ExportStack 'stack':'shop'; Api/GetPreviewLogin 'stack':'shop.pr-1'
          Api/WhyReplica 'replica':'shop/web.1'; Api/WatchRun 'run':'shop/web@1'
          Api/ListVolumeSnapshots 'name':'shop_data'
          Histories/ReadMetrics 'subject':'service:shop/web'; Histories/ListEvents 'stacks':['shop']
          Histories/ReadRollout 'service':'shop/web'
        viewer cluster
          Api/Examine; Api/ListRegistry; Api/ListReplacedFiles; Histories/ReadMetrics 'subject':'node:a'
          Api/ForecastLoss; LocalImages/List; LocalImages/DiskUsage
        operator any
          GitSources/PauseSource; GitSources/SyncSource
        operator shop
          Alerting/SetSilence 'silence':{'stack':'shop'}
          Api/ScaleService 'service':'shop/web','replicas':1; Api/SteerRollout 'service':'shop/web'
          Api/StartRun 'service':'shop/web'; Api/StopRun 'run':'shop/web@1'; Api/BackupVolume 'volume':'shop_data'
          Api/MoveVolume 'name':'shop_data','to':'none'; Api/VerifyVolumeBackup 'schedule':{'volume':'shop_data'}
          Api/StopStack 'name':'shop'; Api/StartStack 'name':'shop'; Api/WakeService 'service':'shop/web'
          LocalContainers/Kill 'name':'shop/web.1','signal':'HUP'
        operator cluster
          Api/UpdateNode; LocalBuilds/PruneCache; Alerting/SetSilence 'silence':{'machine':'a'}
          LocalDryRuns/Remove 'pruneCache':{}; Api/MoveVolumesAway 'node':'none'; Api/ForecastDrain
        deployer any
          GitSources/AddSource; GitSources/UpdateSource; GitSources/RemoveSource; GitSources/RotateSourceKey
          GitSources/ApproveRun; GitSources/SetSourceVariables; Builders/Choose
        deployer shop
          Api/PlanStack 'spec':{'name':'shop'}; Api/ApplyStack 'spec':{'name':'shop','services':[{}]}
          Api/ApplyStackPart 'spec':{'name':'shop','services':[{}]}; Api/RemoveStackPart 'stack':'shop'
          Api/CheckCompose 'stack':'shop'; Api/GetStackHome 'stack':'shop'
          Api/PlanCompose 'stack':'shop'; Api/ApplyCompose 'stack':'shop'; Api/RevertStack 'stack':'shop','number':99
          ProjectUploads/Upload 'stack':'shop'; LocalBuilds/Build 'options':{'tags':['shop-web']}
          LocalImages/Inspect 'name':'shop-web'; LocalImages/Push 'reference':'shop-web'
          LocalImages/Save 'names':['shop-web']; LocalImages/ExportImage 'name':'shop-web'
          LocalImages/Join 'names':['shop-web']; Api/StartRun 'service':'shop/web','spec':{}
          Api/UpdateImage 'service':'shop/web'; Api/ListBelongings 'stack':'shop'
          Api/PullImages 'spec':{'name':'shop'}; Api/StopStack 'name':'shop','down':true,'services':['none']
          Api/StartRun 'project':{'spec':{'name':'shop'}}; Api/RotateSecret 'stack':'shop','name':'none'
          GitSources/DeployFromSource 'stack':'shop'; GitSources/CheckRun 'stack':'shop'
        owner any
          Accounts/ListAudit; Accounts/RotateToken; Accounts/ListResting; Accounts/AdoptAccess
        owner shop
          Accounts/CreateToken 'name':'t','grants':[{'stack':'shop','role':1}]; Accounts/ListAudit 'stack':'shop'
          Api/RemoveVolume 'name':'shop_data'; Api/SnapshotVolume 'name':'shop_data','node':'none'
          Api/RestoreVolume 'start':{'name':'shop_data','node':'none'}
          Api/RestoreVolumeBackup 'schedule':{'volume':'shop_data'}; Api/FailoverVolume 'name':'shop_data'
          Api/ExtractVolumeBackup 'schedule':{'volume':'shop_data'},'path':'a'
          Api/RemoveVolumeSnapshot 'name':'shop_data'; Api/RewindVolume 'name':'shop_data'
          Api/RestoreAsPreview 'stack':'shop'; Api/RehearseBackups 'stack':'shop'
          Api/RevertStack 'stack':'shop','withData':true
          Api/KeepVolume 'name':'shop_data','node':'none'; Api/RenameVolume 'name':'shop_data','to':'shop_data'
        owner cluster
          Api/RemoveReplacedFiles; Api/RecoverVolume 'name':'shop_data'; LocalImages/Load
          LocalImages/Prune; LocalImages/Tag; LocalImages/Pull; Api/EndStackName 'stack':'shop'
          Api/UpdatePolicy 'stack':'shop'; Api/ScheduleVolumeBackups; Api/CreateNetwork; Api/RemoveNetwork
          Api/PlanDemand 'stack':'shop','demands':{}; Api/RestoreCluster 'stack':'shop'
          Api/ListRegistryUsers; Api/RemoveFromRegistry; Api/AddRegistryUser; Api/DeleteRegistryUser; Api/RemoveNode
          Api/UpdateCluster; Api/SetWeb 'port':-1; Api/LockCluster 'verb':1; Api/UnlockCluster; Api/RotateDataKey
          Api/BackupCluster; Api/ScheduleBackups; Upgrades/Upload; Upgrades/Call; Api/GetClusterInfo 'tokens':true
          ClusterAccess/ListAccess; ClusterAccess/GetAuthorityStatus; ClusterAccess/CreateJoinToken
          ClusterAccess/RotateJoinToken; ClusterAccess/RemoveJoinToken; ClusterAccess/SignContext; ClusterAccess/Revoke
          ClusterAccess/AdvanceAuthority 'fromStep':9; Accounts/ListUsers; Accounts/InviteUser; Accounts/SetUserRoles
          Accounts/RemoveUser; Accounts/SetGroupRoles; Accounts/SetOidc; Api/MoveVolume 'name':'/srv'
          Accounts/CreateToken 'name':'t','grants':[{'role':1}]; Api/RemoveSecret 'name':'cluster-backup-password'
          Alerting/SetChannel; Alerting/RemoveChannel; Alerting/TestChannel; Api/RestoreCluster 'stack':'none'
          LocalDryRuns/Remove 'pruneImages':{}
          Api/RenameStack 'name':'none','to':'store'; Api/RenameVolume 'name':'shop_data','to':'/srv/../data'
        secrets any
          Api/ListSecrets; Api/ListSecrets 'kind':1
        secrets cluster
          Api/CreateSecret 'name':'a'; Api/RemoveSecret 'name':'a'
        logs any
          Histories/SearchLogs
        logs shop
          Api/Logs 'service':'shop/web'; Histories/SearchLogs 'stacks':['shop']
        shell shop
          Api/Exec 'start':{'replica':'shop/web.1','command':['sh']}; LocalContainers/Top 'name':'shop/web.1'
          LocalContainers/CopyOut 'name':'shop/web.1'; LocalContainers/CopyIn 'start':{'name':'shop/web.1'}
          LocalContainers/ForwardPort 'name':'shop/web.1'
        deployer shop
          Api/RemoveService 'service':'shop/web'; Api/RemoveStack 'name':'shop'
        viewer any
          Auth/LogOut
        """;

    /// <summary>The cases that destroy something come last.</summary>
    public static IReadOnlyList<(string Method, string Request, string Least, string Place)> All { get; } =
    [
        .. from real in ReadTable()
           let dryRun = DryRunCalls.NameOf(real.Method)
           where dryRun is not null
           select real with { Method = dryRun },
        .. ReadTable(),
    ];

    private static List<(string Method, string Request, string Least, string Place)> ReadTable() =>
    [
        .. from section in Regex.Split(Table, @"\n(?=\w)")
           let entries = section.Split(['\n', ';'], StringSplitOptions.TrimEntries).Select(e => e.Split(' ')).ToList()
           from entry in entries.Skip(1)
           select (entry[0], entry.ElementAtOrDefault(1) ?? "", entries[0][0], entries[0][1]),
    ];

    /// <summary>The service "web" finds no node, so that no call waits for an agent.</summary>
    public const string Shop = """
        services:
          web:
            image: $IMAGE
            command: [serve, --password, hunter2]
            environment: {PASSWORD: hunter2}
            labels: {auth: hunter2}
            healthcheck: {test: login hunter2}
            x-orc-http: {host: shop.example.com, port: 80, request_headers: {X-Key: hunter2}}
            volumes: ["share:/share"]
            deploy: {placement: {constraints: [node.hostname==none]}}
          db: {image: $IMAGE, volumes: ["data:/data"]}
        volumes: {data: , share: {driver_opts: {type: cifs, device: //nas/x, o: password=hunter2}}}
        """;
}
