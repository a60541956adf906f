namespace Orchestrator.Model.Findings;

/// <summary>A kind of finding. The manual's table is made from this list.</summary>
/// <param name="Name">The word for <c>--accept</c>. Scripts contain it, so it never changes.</param>
/// <param name="Reported">The kind in the API's message <see cref="Model.Risk"/>. Ids depend on it, too.</param>
public sealed record FindingKind(string Name, FindingWeight Weight, string Meaning, RiskKind Reported = default)
{
    private static readonly List<FindingKind> Known = [];

    public static readonly FindingKind Outage = Note(
        "outage",
        "A service leaves a network on which other stacks may call it. Or a drain, a move, or a reboot of the only "
        + "server stops it.");

    public static readonly FindingKind StoppedImport = Note(
        "stopped-import", "The change stops a replica that writes data and was never healthy.");

    public static readonly FindingKind KeptServices = Note(
        "kept-services",
        "An apply keeps the services of inactive profiles, `orc compose up` those that the file lacks, and an edit "
        + "leaves stopped ones stopped.");

    public static readonly FindingKind Routes = Note(
        "routes", "A route has trouble with its certificate or login.");

    public static readonly FindingKind Ports = Note(
        "ports", "The cluster has chosen a published port, or another program uses it.");

    public static readonly FindingKind Images = Note(
        "images", "An image keeps its digest, comes from a node, or fits no node. Or its volumes change the rollout.");

    public static readonly FindingKind Volumes = Note(
        "volumes",
        "A volume is shared with another stack, gets its standby late, has no backups because of `driver_opts`, or is "
        + "made anew beside old backups. Or `-v` removes it, and its files stay for a day.");

    public static readonly FindingKind DataMoves = Note(
        "data-moves", "Volumes follow their services to another node. The note names their size.");

    public static readonly FindingKind Nodes = Note(
        "nodes",
        "A service needs a device or an isolation that not each node has. Or that isolation weakens a setting.");

    public static readonly FindingKind ProjectFiles = Note(
        "project-files",
        "Files of the project are not sent, or arrive later. Or a mount gets the directory of another release.");

    public static readonly FindingKind Values = Note(
        "values",
        "An exported file replaces a stored value, a generated secret is rotated or takes its variable, or `orc "
        + "migrate` empties the placeholder of a label.");

    public static readonly FindingKind Preview = Note(
        "preview", "A preview differs from its file, or is missing something of its parent.");

    public static readonly FindingKind Rollback = Note(
        "rollback",
        "A rollback returns to a failed version or to an earlier image with data, skips a job, or keeps a secret or a "
        + "protection.");

    public static readonly FindingKind GitSource = Note(
        "git-source", "A Git source will replace the change.");

    public static readonly FindingKind Project = Note(
        "project", "A project runs under another name already, or has come from another directory before.");

    public static readonly FindingKind OtherData = Risk(
        "other-data", RiskKind.OtherData, "A mount gets other, older or empty data.");

    public static readonly FindingKind UntiedData = Risk(
        "untied-data", RiskKind.OtherData,
        "`x-orc-shared` or `x-orc-ephemeral` lets a service start away from its files, or its removal leads back to "
        + "older ones.");

    public static readonly FindingKind OtherPassword = Risk(
        "other-password", RiskKind.OtherPassword,
        "A generated secret gets another value, although a service with data keeps the old one.");

    public static readonly FindingKind SecondWriter = Risk(
        "second-writer", RiskKind.SecondWriter,
        "A database gets a second server, or the same service of two stacks writes to the same files.");

    public static readonly FindingKind SharedLocks = Risk(
        "shared-locks", RiskKind.SharedLocks,
        "A service that shares files becomes a sandbox, whose locks do not count for others.");

    public static readonly FindingKind StuckEdit = Risk(
        "stuck-edit", RiskKind.StuckEdit,
        "An edit of project files does not arrive, because a container has modified them.");

    public static readonly FindingKind NoBackups = Risk(
        "no-backups", RiskKind.NoBackups,
        "A schedule of backups no longer covers a service, or data cannot be saved before a release converts it.");

    public static readonly FindingKind LostValue = Risk(
        "lost-value", RiskKind.UnsetVariable,
        "A variable that is not set, or is empty, empties or cuts a value. Or a secret is empty.",
        "unset-variable", "empty-value");

    public static readonly FindingKind OpenRoute = Risk(
        "open-route", RiskKind.OpenRoute,
        "A route is open below a protected one, or stays although its service loses `traefik.enable`.");

    public static readonly FindingKind IgnoredLabels = Risk(
        "ignored-labels", RiskKind.IgnoredLabels, "The routes of a service do not follow its labels for Traefik.");

    public static readonly FindingKind OpenPort = Risk(
        "open-port", RiskKind.OpenPort,
        "A published port serves everybody with what a route protects by `allow`, `basic_auth` or `forward_auth`.");

    public static readonly FindingKind CipherText = Risk(
        "cipher-text", RiskKind.CipherText, "A value is text that SOPS has encrypted.");

    public static readonly FindingKind StaleImage = Risk(
        "stale-image", RiskKind.StaleImage,
        "A registry does not answer, so a service gets the image that its tag had before.");

    public static readonly FindingKind MissingVolume = Risk(
        "missing-volume", RiskKind.OtherData, "No node has an external volume, so it would begin empty.");

    public static readonly FindingKind EmptyMount = Risk(
        "empty-mount", RiskKind.OtherData,
        "A replica cannot get the files of a path that it mounts, so it waits or starts without them.");

    public static readonly FindingKind OtherProject = Risk(
        "other-project", RiskKind.OtherProject, "Another project in a directory of the same name replaces a stack.");

    public static readonly FindingKind OtherDirectory = Risk(
        "other-directory", RiskKind.OtherProject,
        "A similar file from another directory of the same name removes a service with data, or changes its program.");

    public static readonly FindingKind MovedName = Risk(
        "moved-name", RiskKind.OtherData,
        "`orc migrate` changes the value of a placeholder in a service with data, which may then miss its files.",
        "moved-variable");

    public static readonly FindingKind MovedSocket = Risk(
        "moved-socket", RiskKind.OtherData, "After `orc migrate`, a mounted `docker.sock` shows fewer containers.");

    public static readonly FindingKind LeftBehind = Risk(
        "left-behind", RiskKind.OtherData, "`orc migrate` leaves data that a container has outside of its volumes.");

    public static readonly FindingKind ProtectedVolume = Risk(
        "protected-volume", RiskKind.DeletedFiles,
        "A volume that has backups or a standby is removed.");

    public static readonly FindingKind UsedName = Risk(
        "used-name", RiskKind.UsedName, "A new role or token gets the volumes, secrets or logs of a removed stack.");

    public static readonly FindingKind NoGoodReplica = Refusal(
        "no-good-replica", "Fewer replicas leave only canaries, a failed version, or slots on lost nodes.");

    public static readonly FindingKind DeviceOverFiles = Refusal(
        "device-over-files", "A volume with files gets `driver_opts`.");

    public static readonly FindingKind SplitData = Refusal(
        "split-data", "Replicas mount one volume or path, but `max_replicas_per_node` keeps them apart.");

    public static readonly FindingKind NoRoomForData = Refusal(
        "no-room-for-data", "A drain, a constraint or a reservation sends data away, and no node can take it.");

    public static readonly FindingKind LostPlatform = Refusal(
        "lost-platform", "The new image of a global service cannot run on one of its nodes.");

    public static readonly FindingKind SharedMiddleware = Refusal(
        "shared-middleware", "Docker's API changes a Traefik middleware from which another service has its routes.");

    public static readonly FindingKind UnmetDemand = Refusal(
        "unmet-demand", "A service cannot keep running with its isolation policy.");

    public static IReadOnlyList<FindingKind> All => Known;

    /// <summary>The names of the kinds that this one has replaced. <c>--accept</c> takes them, too.</summary>
    private IReadOnlyList<string> FormerNames { get; init; } = [];

    public bool IsNamedIn(IEnumerable<string> accepted) => FormerNames.Append(Name).Intersect(accepted).Any();

    private static FindingKind Note(string name, string meaning) =>
        Add(new FindingKind(name, FindingWeight.Note, meaning));

    private static FindingKind Risk(string name, RiskKind reported, string meaning, params string[] formerNames) =>
        Add(new FindingKind(name, FindingWeight.Risk, meaning, reported) { FormerNames = formerNames });

    private static FindingKind Refusal(string name, string meaning) =>
        Add(new FindingKind(name, FindingWeight.Refusal, meaning));

    private static FindingKind Add(FindingKind kind)
    {
        Known.Add(kind);
        return kind;
    }
}
