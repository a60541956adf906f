using System.Collections.Frozen;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.History;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using static Orchestrator.Model.State.Right;

namespace Orchestrator.Control.Roles;

/// <summary>Declares each method once, with its right, its stack, its audit record and the server that answers. A
/// method without a row is refused. The text of a record must contain no value that may be a password.</summary>
internal static class MethodTable
{
    public static IReadOnlyList<MethodRow> Rows { get; } = AddDryRuns(
    [
        .. Stacks(), .. Replicas(), .. Builds(), .. Volumes(), .. Resources(), .. Cluster(), .. Access(), .. Users(),
        .. Monitoring(), .. GitSources(), .. Machines(),
    ]);

    private static readonly FrozenDictionary<string, MethodRow> s_byPath =
        Rows.ToDictionary(row => $"/{MethodBinder.Package}.{row.Name}").ToFrozenDictionary();

    public static MethodRow Find(string path) => s_byPath.GetValueOrDefault(path) ?? new(path, Admitted.Nobody);

    // A dry run needs the rights of the real call, and leaves no audit record.
    private static MethodRow[] AddDryRuns(MethodRow[] rows) =>
    [
        .. rows,
        .. from row in rows
           let name = DryRunCalls.NameOf(row.Name)
           where name is not null
           select row with { Name = name, Action = null, RecordsFirst = false },
    ];

    private static MethodRow[] Stacks() =>
    [
        List("Api/ListStacks"), List("Api/ListServices"), List("Api/ListEndpoints"), List("Api/WatchCluster"),
        List("Api/ListPolicies"), List("Api/ListOutdated"),
        List("Api/ListPreviews"),
        OnStack<GetPreviewLoginRequest>("Api/GetPreviewLogin", View, (r, _) => r.Stack,
            r => $"read the password of preview {r.Stack}"),
        OnStack<WatchStackRequest>("Api/WatchStack", View, (r, _) => r.Stack),
        OnStack<AwaitStackRequest>("Api/AwaitStack", View, (r, _) => r.Stack),
        OnStack<ListAppliesRequest>("Api/ListApplies", View, (r, _) => r.Stack),
        OnStack<ExportStackRequest>("Api/ExportStack", View, (r, _) => r.Stack),
        OnStack<GetStackHomeRequest>("Api/GetStackHome", Deploy, (r, _) => r.Stack),
        OnStack<ComposeProject>("Api/CheckCompose", Deploy, (r, _) => r.Stack),
        OnStack<PlanStackRequest>("Api/PlanStack", Deploy, (r, _) => r.Spec?.Name),
        OnStack<ComposeProject>("Api/PlanCompose", Deploy, (r, _) => r.Stack),
        OnStack<ApplyStackRequest>("Api/ApplyStack", Deploy, (r, _) => r.Spec?.Name, r =>
            $"apply stack {r.Spec?.Name}"),
        OnStack<ApplyStackPartRequest>("Api/ApplyStackPart", Deploy, (r, _) => r.Spec?.Name, r =>
            $"apply a part of stack {r.Spec?.Name}"),
        OnStack<RemoveStackPartRequest>("Api/RemoveStackPart", Deploy, (r, _) => r.Stack, r =>
            $"remove {PartRemoval.Describe(r)} from stack {r.Stack}"),
        OnStack<ComposeProject>("Api/ApplyCompose", Deploy, (r, _) => r.Stack, r => $"apply stack {r.Stack}"),
        OnStack<UploadFilesRequest>("ProjectUploads/Upload", Deploy, (r, _) => r.Stack, r => $"upload {r.Path}"),
        OnStack<RotateSecretRequest>(
            "Api/RotateSecret", Deploy, (r, _) => r.Stack, r => $"rotate secret {r.Stack}/{r.Name}"),
        OnStack<RevertStackRequest>("Api/RevertStack", Deploy, (r, _) => r.Stack, r => $"roll back stack {r.Stack}")
            with { RightFor = request => request is RevertStackRequest { WithData: true } ? Own : null },
        OnStack<RemoveStackRequest>("Api/RemoveStack", Deploy, (r, _) => r.Name, r => $"remove stack {r.Name}"),
        // The new name decides who has the data, and which demands hold.
        OnCluster<RenameStack>("Api/RenameStack", Own, r => $"rename stack {r.Name} to {r.To}"),
        OnStack<ListBelongingsRequest>("Api/ListBelongings", Deploy, (r, _) => r.Stack),
        OnCluster<EndStackName>("Api/EndStackName", Own, r => $"end the name of stack {r.Stack}"),
        OnStack<SwitchStackRequest>("Api/StopStack", Operate, (r, _) => r.Name,
            r => $"{(r.Down ? "take down" : "stop")} {ChangeText.Subject(r.Name, r.Services)}")
            with { RightFor = request => request is SwitchStackRequest { Down: true } ? Deploy : null },
        OnStack<SwitchStackRequest>("Api/StartStack", Operate, (r, _) => r.Name,
            r => $"start {ChangeText.Subject(r.Name, r.Services)}"),
        OnStack<PullImagesRequest>("Api/PullImages", Deploy, (r, _) => r.Spec?.Name,
            r => r.OnlyMissing ? null : $"pull the images of stack {r.Spec?.Name}"),
        OnStack<RemoveServiceRequest>("Api/RemoveService", Deploy, (r, of) => of.Service(r.Service),
            r => $"remove service {r.Service}"),
        OnStack<UpdateImageRequest>("Api/UpdateImage", Deploy, (r, of) => of.Service(r.Service),
            r => $"update service {r.Service}"),
        OnStack<WakeServiceRequest>("Api/WakeService", Operate, (r, of) => of.Service(r.Service),
            r => $"wake service {r.Service}"),
        OnStack<ScaleServiceRequest>("Api/ScaleService", Operate, (r, of) => of.Service(r.Service),
            r => $"scale service {r.Service} to {r.Replicas}"),
        OnStack<SteerRolloutRequest>("Api/SteerRollout", Operate, (r, of) => of.Service(r.Service),
            r => $"{Word(r.Verb, "Rollout")} rollout of service {r.Service}"),
        OnStack<StartRunRequest>("Api/StartRun", Operate, (r, of) => of.Run(r),
            r => r.Debug is { } shell ? $"debug {r.Service} {shell.Image}".TrimEnd()
                : $"run {ServiceOf(r)}{r.Spec?.Container?.Image} {Program(r.Spec?.Container?.Command)}".TrimEnd())
            with { RightFor = FindRightToRun },
        OnStack<StopRunRequest>("Api/StopRun", Operate, (r, _) => r.Run.Split('/')[0], r => $"stop run {r.Run}")
            with { RightFor = request => request is StopRunRequest r && DebugSpecs.IsDebugRun(r.Run) ? Shell : null },
        OnStack<WatchRunRequest>("Api/WatchRun", View, (r, _) => r.Run.Split('/')[0]),
        OnStack<UpdatePolicyRequest>("Api/UpdatePolicy", Own, (r, _) => DataPermits.AreAllOf(r) ? r.Stack : null,
            r => $"change the policy {r}"),
        OnStack<UpdatePolicyRequest>("Api/PlanDemand", Own, (_, _) => null),
    ];

    private static MethodRow[] Replicas() =>
    [
        List("Api/ListReplicas"), List("LocalContainers/Stats"),
        OnStack<WhyReplicaRequest>("Api/WhyReplica", View, (r, of) => of.Replica(r.Replica)),
        OnStack<LogsRequest>("Api/Logs", Logs, (r, of) => of.Replica(r.Service)),
        OnStack<ExecInput>("Api/Exec", Shell, (r, of) => of.Replica(r.Start?.Replica),
            r => r.Start?.Attach == true ? $"attach to {r.Start.Replica}"
                : $"exec {Program(r.Start?.Command)} in {r.Start?.Replica}")
            with { RightFor = r => r is ExecInput { Start: { Attach: true, Debugs: false } } ? Deploy : null },
        OnStack<LocalName>("LocalContainers/Top", Shell, (r, of) => of.Replica(r.Name)),
        OnStack<KillLocalRequest>("LocalContainers/Kill", Operate, (r, of) => of.Replica(r.Name),
            r => $"send signal {r.Signal} to {r.Name}"),
        OnStack<CopyOutRequest>("LocalContainers/CopyOut", Shell, (r, of) => of.Replica(r.Name),
            r => $"copy from {r.Name}:{r.Path}"),
        OnStack<CopyChunk>("LocalContainers/CopyIn", Shell, (r, of) => of.Replica(r.Start?.Name),
            r => $"copy to {r.Start?.Name}:{r.Start?.Path}"),
        OnStack<PortData>("LocalContainers/ForwardPort", Shell, (r, of) => of.Replica(r.Name),
            r => $"connect to port {r.Port} of {r.Name}"),
    ];

    private static MethodRow[] Builds() =>
    [
        List("Builders/Choose", Deploy),
        OnStack<BuildInput>("LocalBuilds/Build", Deploy, (r, of) => of.Images(r.Options?.Tags ?? []),
            r => $"build image {string.Join(", ", r.Options?.Tags ?? [])}"),
        OnStack<ImageName>("LocalImages/Inspect", Deploy, (r, of) => of.Images([r.Name])),
        OnStack<JoinImagesRequest>("LocalImages/Join", Deploy, (r, of) => of.Images(r.Names),
            r => $"join the platforms of image {string.Join(", ", r.Names)}"),
        OnStack<PushImageRequest>("LocalImages/Push", Deploy, (r, of) => of.Images([r.Reference]),
            r => $"push image {r.Reference}"),
        OnStack<SaveImagesRequest>("LocalImages/Save", Deploy, (r, of) => of.Images(r.Names),
            r => $"save image {string.Join(", ", r.Names)}"),
        OnStack<ImageName>("LocalImages/ExportImage", Deploy, (r, of) => of.Images([r.Name]),
            r => $"export image {r.Name}"),
        OnCluster("LocalImages/List", View), OnCluster("LocalImages/DiskUsage", View),
        // An archive can give an image any name, and thus replace that of any stack.
        First(OnCluster("LocalImages/Prune", Own, "prune the images of a node")),
        First(OnCluster("LocalImages/Load", Own, "load an image")),
        First(OnCluster<PullImageRequest>("LocalImages/Pull", Own, r => $"pull image {r.Reference}")),
        First(OnCluster<TagImageRequest>("LocalImages/Tag", Own, r => $"name an image {r.Target}")),
        First(OnCluster("LocalBuilds/PruneCache", Operate, "prune the build cache")),
        OnCluster("LocalDryRuns/Remove", Own) with
        {
            RightFor = request => PrunesOnlyCache((LocalRemovals)request) ? Operate : null,
        },
    ];

    private static bool PrunesOnlyCache(LocalRemovals request) =>
        request.Equals(new LocalRemovals { PruneCache = request.PruneCache ?? new PruneBuildCacheRequest() });

    private static MethodRow[] Volumes() =>
    [
        List("Api/ListVolumes"), List("Api/ListVolumeBackups"),
        OnStack<MoveVolumeRequest>("Api/MoveVolume", Operate, (r, of) => of.Volume(r.Name),
            r => $"move volume {r.Name} to {r.To}"),
        OnStack<RenameVolumeRequest>("Api/RenameVolume", Own, (r, of) => of.Rename(r.Name, r.To),
            r => $"rename volume {r.Name} to {r.To}"),
        First(OnStack<VolumeScheduleName>("Api/BackupVolume", Operate, (r, of) => of.Volume(r.Volume),
            r => $"back up volume {r.Volume}")),
        OnStack<VerifyVolumeBackupRequest>("Api/VerifyVolumeBackup", Operate, (r, of) => of.Volume(r.Schedule?.Volume)),
        First(OnStack<RemoveClusterVolumeRequest>("Api/RemoveVolume", Own, (r, of) => of.Volume(r.Name),
            r => $"remove volume {r.Name}")),
        OnStack<FailoverVolumeRequest>("Api/FailoverVolume", Own, (r, of) => of.Volume(r.Name),
            r => $"{(r.Token.Length > 0 ? "fail over" : "examine a failover of")} volume {r.Name}"),
        OnStack<KeepVolumeRequest>("Api/KeepVolume", Own, (r, of) => of.Volume(r.Name),
            r => $"{(r.Token.Length > 0 ? "keep" : "examine")} the files of volume {r.Name} on {r.Node}"),
        // Replaced files can come from an earlier volume of that name, which may have belonged to another stack.
        OnCluster("Api/ListReplacedFiles", View),
        First(OnCluster<RemoveReplacedFilesRequest>("Api/RemoveReplacedFiles", Own,
            r => $"remove the replaced files {r.Id}")),
        OnCluster<RecoverVolumeRequest>("Api/RecoverVolume", Own,
            r => $"recover volume {r.Name} from {r.Id}{(r.To.Length > 0 ? $" to {r.To}" : "")}"),
        OnStack<VolumeHistoryRequest>("Api/ListVolumeSnapshots", View, (r, of) => of.Volume(r.Name)),
        First(OnStack<VolumeHistoryRequest>("Api/RemoveVolumeSnapshot", Own, (r, of) => of.Volume(r.Name),
            r => $"remove snapshot {r.Snapshot} of volume {r.Name}")),
        OnStack<RewindVolumeRequest>("Api/RewindVolume", Own, (r, of) => of.Volumes(r.Name, r.To),
            r => $"restore a snapshot of volume {r.Name}{(r.To.Length > 0 ? $" to {r.To}" : "")}"),
        OnStack<SnapshotVolumeRequest>("Api/SnapshotVolume", Own, (r, of) => of.Volume(r.Name),
            r => $"download volume {r.Name}"),
        OnStack<RestoreVolumeRequest>("Api/RestoreVolume", Own, (r, of) => of.Volume(r.Start?.Name),
            r => $"{(r.Start?.OnlyChecks == true ? "check the place of" : "restore volume")} {r.Start?.Name}"),
        OnStack<ExtractVolumeBackupRequest>("Api/ExtractVolumeBackup", Own, (r, of) => of.Volume(r.Schedule?.Volume),
            r => $"{(r.InPlace ? "put back" : "download")} {r.Path} from a backup of volume {r.Schedule?.Volume}"),
        OnStack<RestoreVolumeBackupRequest>("Api/RestoreVolumeBackup", Own,
            (r, of) => of.Volumes(r.Schedule?.Volume, r.To),
            r => $"restore {(r.Backup.Length > 0 ? $"backup {r.Backup}" : "a backup")} of volume {r.Schedule?.Volume}"
                + (r.To.Length > 0 ? $" to {r.To}" : "")),
        // A schedule names a directory of the servers, or an address that they call.
        OnStack<RestoreAsPreviewRequest>("Api/RestoreAsPreview", Own, (r, _) => r.Stack,
            r => $"restore stack {r.Stack} as preview {r.Name}"),
        First(OnStack<RehearseBackupsRequest>("Api/RehearseBackups", Own, (r, _) => r.Stack,
            r => $"rehearse the backups of stack {r.Stack}")),
        First(OnCluster<ScheduleVolumeRequest>("Api/ScheduleVolumeBackups", Own,
            r => $"change the schedule of backups of volume {r.Schedule?.Volume}")),
    ];

    private static MethodRow[] Resources() =>
    [
        List("Api/ListNetworks"), List("Api/ListSecrets", Right.Secrets),
        OnCluster<CreateSecretRequest>("Api/CreateSecret", Right.Secrets, r => $"store {Word(r.Kind)} {r.Name}"),
        OnCluster<RemoveSecretRequest>("Api/RemoveSecret", Right.Secrets, r => $"remove {Word(r.Kind)} {r.Name}"),
        OnCluster<CreateNetworkRequest>("Api/CreateNetwork", Own, r => $"create network {r.Network?.Name}"),
        OnCluster<RemoveNetworkRequest>("Api/RemoveNetwork", Own, r => $"remove network {r.Name}"),
        OnCluster("Api/ListRegistry", View), OnCluster("Api/ListRegistryUsers", Own),
        OnCluster<RemoveFromRegistryRequest>("Api/RemoveFromRegistry", Own,
            r => $"remove image {r.Repository} {r.Tag}{r.Digest}".TrimEnd()),
        OnCluster<AddRegistryUserRequest>("Api/AddRegistryUser", Own, r => $"store user {r.Name} of the registry"),
        OnCluster<DeleteRegistryUserRequest>("Api/DeleteRegistryUser", Own, r => $"remove registry user {r.Name}"),
    ];

    private static MethodRow[] Cluster() =>
    [
        List("Api/ListNodes"), List("Api/GetWeb"), OnCluster("Api/Examine", View),
        OnCluster("Api/ForecastLoss", View), OnCluster("Api/ForecastDrain", Operate),
        List<GetClusterInfoRequest>("Api/GetClusterInfo", View, r => r.Tokens ? "read the join tokens" : null) with
        {
            AtLeader = false,
        },
        OnCluster<MoveVolumesAwayRequest>("Api/MoveVolumesAway", Operate, r => $"move the volumes of node {r.Node}"),
        OnCluster<UpdateNodeRequest>("Api/UpdateNode", Operate, r =>
            r is { HasAvailability: true, SetLabels.Count: 0, RemoveLabels.Count: 0 }
                ? $"{(r.Availability == Availability.Drain ? "drain" : "activate")} node "
                    + string.Join(", ", r.DrainedToo.Prepend(r.Node))
                : $"update the node {r}"),
        OnCluster<RemoveNodeRequest>("Api/RemoveNode", Own, r => $"remove node {r.Node}"),
        OnCluster<UpdateClusterRequest>("Api/UpdateCluster", Own, r => $"change the settings {r.Update}"),
        OnCluster<WebListener>("Api/SetWeb", Own, r => $"switch the HTTP API {(r.Port > 0 ? $"on {r}" : "off")}"),
        OnCluster<LockClusterRequest>("Api/LockCluster", Own, r => $"lock of the cluster: {Word(r.Verb, "Lock")}"),
        First(OnCluster("Api/UnlockCluster", Own, "unlock the cluster")),
        First(OnCluster("Api/RotateDataKey", Own, "rotate the key for secrets")),
        OnCluster("Api/BackupCluster", Own, "download a backup of the cluster"),
        First(OnCluster<ScheduleBackupsRequest>("Api/ScheduleBackups", Own,
            r => r.Plan is not null || r.Off ? "change the schedule of backups" : null)),
        // It removes machines, and images belong to no single stack.
        OnCluster<RestoreClusterRequest>("Api/RestoreCluster", Own,
            r => $"restore {(r.Replaces ? "all" : "the lost")} data{(r.Stack.Length > 0 ? $" of {r.Stack}" : "")}"
                + (r.AtMs > 0 ? " from earlier backups" : "")),
        OnCluster("Upgrades/Upload", Own, "upload a release"),
        First(OnCluster<UpgradeCall>("Upgrades/Call", Own,
            r => r.Describe is null ? $"upgrade machine {r.Machine}: {Word(r.KindCase)}" : null)),
    ];

    private static MethodRow[] Access() =>
    [
        OnCluster("ClusterAccess/ListAccess", Own), OnCluster("ClusterAccess/GetAuthorityStatus", Own),
        OnCluster("ClusterAccess/CreateJoinToken", Own, "create a join token"),
        OnCluster("ClusterAccess/RotateJoinToken", Own, "replace a permanent join token"),
        OnCluster("ClusterAccess/RemoveJoinToken", Own, "remove a join token"),
        OnCluster<SignContextRequest>("ClusterAccess/SignContext", Own, r => $"make a context for {r.Name}"),
        OnCluster<RevokeRequest>("ClusterAccess/Revoke", Own, r => $"revoke {Word(r.Kind, "Credential")} {r.Name}"),
        OnCluster("ClusterAccess/AdvanceAuthority", Own, "take a step in the rotation of the CA"),
    ];

    private static MethodRow[] Users() =>
    [
        Public("Auth/GetLoginOptions"), Public("Auth/ReadInvitation"), Public("Auth/BeginOidc"),
        Public("Auth/LogIn", "log in"), Public("Auth/AcceptInvitation", "accept an invitation"),
        Public("Auth/FinishOidc", "log in with OpenID Connect"),
        List<Nothing>("Auth/CreateLink", null, _ => "make a link for a browser"),
        Public("Auth/RedeemLink", "log in with a link"),
        List("Auth/WhoAmI", null), List<Nothing>("Auth/LogOut", null, _ => "log out"),
        List("Accounts/ListLogins", null), List<LoginName>("Accounts/RevokeLogin", null, _ => "revoke a login"),
        List<CreateTokenRequest>("Accounts/CreateToken", Own, _ => "create a token"),
        List<LoginName>("Accounts/RotateToken", Own, _ => "rotate a token"),
        List("Accounts/ListResting", Own), List<AdoptAccessRequest>("Accounts/AdoptAccess", Own, _ => "adopt access"),
        List("Accounts/ListAudit", Own), OnCluster("Accounts/ListUsers", Own),
        OnCluster<InviteUserRequest>("Accounts/InviteUser", Own,
            r => r.Reset ? $"reset user {r.Name}" : $"add user {r.Name} as {GrantText.Format(r.Grants)}"),
        OnCluster<Grantee>("Accounts/SetUserRoles", Own, r => $"set user {r.Name} to {GrantText.Format(r.Grants)}"),
        OnCluster<UserName>("Accounts/RemoveUser", Own, r => $"remove user {r.Name}"),
        OnCluster<Grantee>("Accounts/SetGroupRoles", Own, r => $"set group {r.Name} to {GrantText.Format(r.Grants)}"),
        OnCluster<SetOidcRequest>("Accounts/SetOidc", Own, r => $"set the login provider to '{r.Provider?.Issuer}'"),
    ];

    private static MethodRow[] Monitoring() =>
    [
        List("Histories/ListUsage"), List("Histories/ListEvents"), List("Histories/SearchLogs", Logs),
        OnStack<ReadMetricsRequest>("Histories/ReadMetrics", View, (r, _) => Subjects.StackOf(r.Subject)),
        OnStack<ReadRolloutRequest>("Histories/ReadRollout", View, (r, of) => of.Service(r.Service)),
        List("Alerting/ListAlerts"), List("Alerting/ListCertificates"),
        OnStack<SetSilenceRequest>("Alerting/SetSilence", Operate, (r, _) => r.Silence?.Stack,
            r => $"silence {AlertRules.Describe(r.Silence ?? new())} for {Amount.Time(r.LastsMs)}"),
        OnCluster<SetChannelRequest>("Alerting/SetChannel", Own, r => $"set alert channel {r.Channel?.Name}"),
        OnCluster<ChannelName>("Alerting/RemoveChannel", Own, r => $"remove alert channel {r.Name}"),
        OnCluster<ChannelName>("Alerting/TestChannel", Own, r => $"test alert channel {r.Name}"),
    ];

    // A source may span stacks, so its handlers check the right on each.
    private static MethodRow[] GitSources() =>
    [
        List("GitSources/ListSources"), List("GitSources/ReadRunLog"),
        List<SourceRequest>("GitSources/AddSource", Deploy, r => $"add source {r.Name}"),
        List<SourceRequest>("GitSources/UpdateSource", Deploy,
            r => $"{(r.TakesOver ? "take over" : "change")} source {r.Name}"),
        List<RemoveSourceRequest>("GitSources/RemoveSource", Deploy, r => $"remove source {r.Name}"),
        List<RotateSourceKeyRequest>("GitSources/RotateSourceKey", Deploy,
            r => $"change the {Word(r.Key)} key of source {r.Name}"),
        List<SetSourceVariablesRequest>("GitSources/SetSourceVariables", Deploy,
            r => $"change variables of source {r.Name}{(r.Stack.Length > 0 ? $" for stack {r.Stack}" : "")}"),
        List<PauseSourceRequest>("GitSources/PauseSource", Operate,
            r => $"{(r.Paused ? "pause" : "resume")} source {r.Name}"),
        List<SyncSourceRequest>("GitSources/SyncSource", Operate,
            r => r.Accept.Length > 0 ? $"accept commit {r.Accept} for source {r.Name}" : null),
        List<SourceRunName>("GitSources/ApproveRun", Deploy, r => $"approve run {r.Run} of source {r.Source}"),
        OnStack<CheckRunRequest>("GitSources/CheckRun", Deploy, (r, _) => r.Stack),
        OnStack<DeployFromSourceRequest>("GitSources/DeployFromSource", Deploy, (r, _) => r.Stack,
            r => $"{(r.Repairs ? "repair" : "deploy")} stack {r.Stack} from its source{(r.Force ? " by force" : "")}"),
    ];

    private static MethodRow[] Machines() =>
    [
        .. For(Admitted.Servers, "ServerHistory", "Store", "ReadMetrics", "ListEvents").Select(Local),
        // Only the leader checks join tokens, because a follower may not know yet that a token was removed.
        new("Joining/Join", Admitted.Strangers), Local(new("Joining/GetAuthority", Admitted.Strangers)),
        new("GitSources/NotifySource", Admitted.Strangers) { IsWebhook = true },
        new("Membership/Renew", Admitted.Servers | Admitted.Agents | Admitted.FormerAgents | Admitted.Contexts),
        new("Membership/LeaveCluster", Admitted.Agents),
        .. For(Admitted.Servers, "Membership", "AddServer", "RemoveServer", "ReportLocked", "RecordAudit"),
        .. For(Admitted.Servers, "Membership", "GetDataKey", "PutDataKey", "ExamineServer", "FollowLock",
            "DescribeCluster", "DescribeWeb").Select(Local),
        new("Releases/Read", Admitted.Servers | Admitted.Agents), Local(new("Releases/CallServer", Admitted.Servers)),
        .. For(Admitted.Agents, "Dispatcher", "Session", "Attach", "GetSecrets", "GetLogin", "GetCertificates",
            "GetChallenge", "AnnounceRestart", "AnnounceNodeStop", "GetDockerPermits", "FindNamedImages"),
        .. For(Admitted.Agents, "ImageSharing", "FindBlob", "ReportBlob"),
        .. For(Admitted.Agents, "ClusterRegistry", "CheckRegistryUser", "ListRepositories", "GetRepository",
            "PutManifest", "RemoveTag", "RemoveManifest", "SignRegistryCertificate"),
    ];

    private static MethodRow OnCluster(string name, Right? right, string? action = null) =>
        new(name, Admitted.People) { Right = right, Action = action is null ? null : _ => action };

    private static MethodRow OnCluster<T>(string name, Right? right, Func<T, string?>? action) =>
        OnCluster(name, right) with { Action = action is null ? null : request => action((T)request) };

    private static MethodRow OnStack<T>(
        string name, Right right, Func<T, Targets, string?> stack, Func<T, string?>? action = null) =>
        OnCluster(name, right, action) with { StackOf = (request, of) => stack((T)request, of) ?? Rights.Cluster };

    private static MethodRow List(string name, Right? right = View) => OnCluster(name, right) with { IsList = true };

    private static MethodRow List<T>(string name, Right? right, Func<T, string?> action) =>
        OnCluster(name, right, action) with { IsList = true };

    private static MethodRow Public(string name, string? action = null) =>
        OnCluster(name, null, action) with { Admits = Admitted.People | Admitted.Strangers };

    private static IEnumerable<MethodRow> For(Admitted admitted, string service, params string[] methods) =>
        methods.Select(method => new MethodRow($"{service}/{method}", admitted));

    private static MethodRow First(MethodRow row) => row with { RecordsFirst = true };

    private static MethodRow Local(MethodRow row) => row with { AtLeader = false };

    private static Right? FindRightToRun(object? request) => request switch
    {
        StartRunRequest { Debug: not null } => Shell,
        StartRunRequest { Spec: null, Project: null } => null,
        _ => Deploy,
    };

    private static string ServiceOf(StartRunRequest run) => run.Project is not { } project ? run.Service
        : $"{project.Spec?.Name}/{project.Scope?.Services.FirstOrDefault()}";

    // Arguments and variables may be passwords.
    private static string Program(IEnumerable<string>? command) => command?.FirstOrDefault()?.Split(' ', '=')[0] ?? "";

    private static string Word(Enum value, string prefix = " ") =>
        value.ToString().Replace(prefix, "", StringComparison.Ordinal).ToLowerInvariant();
}
