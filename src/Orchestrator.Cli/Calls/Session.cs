using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Calls;

/// <summary>The streams, common options and connections of a running command. The connections are opened on first
/// use.</summary>
internal sealed class Session(
    Streams streams, Func<CallInvoker> connect, bool json, string? context, Func<CallInvoker>? connectEngine,
    TimeProvider time) : IDisposable
{
    public const string NoRemoteContext = "a source builds only from its own repository, and not from an address; "
        + "add the other repository as a submodule, or use an image that was built elsewhere";

    private readonly HashSet<string> _warnings = [];
    private CallInvoker? _invoker;
    private CallInvoker? _engine;
    private Session? _progress;
    private Grpc.Net.Client.GrpcChannel? _engineChannel;

    public Streams Streams => streams;

    public TextWriter Out => streams.Out;

    public TextWriter Error => streams.Error;

    public bool Json => json;

    /// <summary>Says how <see cref="Show"/> prints a table.</summary>
    public Listing Listing { get; set; } = new Listing();

    /// <summary>If the command runs for a Git source, this loads its stack in place of the user's files. It gets the
    /// function for the cluster's Traefik setting.</summary>
    public Func<Func<string>, ComposeResult>? LoadSource { get; init; }

    /// <summary>Gets the stack of a Git source once its paths have their places on the nodes.</summary>
    public Action<ComposeResult>? CheckSource { get; init; }

    /// <summary>Returns the files below a directory that a Git source has decrypted. No build gets them.</summary>
    public Func<string, IReadOnlySet<string>>? FindDecrypted { get; init; }

    /// <summary>The directory whose compose file names the stack of daily commands. Null means the current one.
    /// </summary>
    public string? Directory { get; init; }

    /// <summary>The clock that measures how long a command waits.</summary>
    public TimeProvider Time => time;

    /// <summary>The clusters that this user has saved.</summary>
    public SavedContexts Contexts { get; } = SavedContexts.OfUser();

    /// <summary>The path of the context file, which has the addresses and credentials of a cluster.</summary>
    public string ContextPath => Contexts.Find(context);

    /// <summary>True if the user chose a cluster by an option, the environment or <c>orc context use</c>.</summary>
    public bool NamesContext => Contexts.FindChosen(context) is not null || ClusterConnection.HasTokenVariable;

    /// <summary>True if the command line has the option <c>--context</c>.</summary>
    public bool NamesContextFlag => context is not null;

    public bool HasContext => NamesContext || File.Exists(ContextPath);

    public CallInvoker Servers => _invoker ??= Connect();

    /// <summary>The addresses at which this command reaches the servers, beginning with the one in use.</summary>
    public IReadOnlyList<string> ServerAddresses => (Servers as ServerChannel)?.Addresses ?? [];

    public bool IsDrill => _invoker is ServerChannel { IsDrill: true };

    /// <inheritdoc cref="ServerChannel.Expiry"/>
    public ExpiryNotice? Expiry => (_invoker as ServerChannel)?.Expiry;

    public Api.ApiClient Api => new(Servers);

    public Alerting.AlertingClient Alerting => new(Servers);

    public Auth.AuthClient Auth => new(Servers);

    public Accounts.AccountsClient Accounts => new(Servers);

    public Upgrades.UpgradesClient Upgrades => new(Servers);

    /// <summary>The client for join tokens, context files of administrators, and revoked certificates.</summary>
    public ClusterAccess.ClusterAccessClient Access => new(Servers);

    /// <summary>The client for containers of this machine.</summary>
    public LocalContainers.LocalContainersClient Containers => new(Engine);

    public LocalVolumes.LocalVolumesClient Volumes => new(Engine);

    public LocalCheckpoints.LocalCheckpointsClient Checkpoints => new(Engine);

    public LocalImages.LocalImagesClient Images => new(Engine);

    public LocalBuilds.LocalBuildsClient Builds => new(Engine);

    public LocalDryRuns.LocalDryRunsClient LocalDryRuns => new(Engine);

    /// <summary>True if an agent runs on this machine, so that its containers can be listed.</summary>
    public bool HasEngine => connectEngine is not null || File.Exists(EngineChannel.Path(null));

    /// <summary>True if bare names mean the cluster's services, because this machine has no containers of its own. An
    /// agent that only restarts must not change what a command hits.</summary>
    public bool IsLaptop => !HasEngine && !EngineChannel.IsExpected && HasContext;

    /// <summary>Returns the reason why this user cannot use an agent on this machine; null if they can.</summary>
    public string? FindEngineObstacle()
    {
        if (IsLaptop)
            return $"no agent of this machine answers at {EngineChannel.Path(null)}";
        try
        {
            _ = Engine;
            return null;
        }
        catch (RefusedException refused)
        {
            return refused.Message;
        }
    }

    /// <summary>Sends the calls that are meant for this machine's agent to the servers, which pass them on.</summary>
    public void UseClusterAsEngine(Metadata.Entry? header = null) =>
        (_engine, IsRelayed) = (header is null ? Servers : Servers.Intercept(headers => [.. headers, header]), true);

    /// <summary>Sends these calls to this machine's agent again.</summary>
    public void UseAgentAsEngine() => (_engine, IsRelayed) = (null, false);

    /// <summary>True if these calls go to the servers.</summary>
    public bool IsRelayed { get; private set; }

    /// <summary>Creates an id for a request. It lets the server recognise a request that is sent again.</summary>
    public static string NewRequestId() => Guid.NewGuid().ToString("N");

    /// <summary>Makes the next call use another server. Call this after a stream has broken because its server
    /// failed.</summary>
    public void MoveOn() => (_invoker as ServerChannel)?.MoveOn();

    /// <summary>Returns whether the calls of this command have used the certificate of a context.</summary>
    public bool IsConnectedAs(AdminContext other) =>
        _invoker is ServerChannel { CertificatePem: { } used } && used == other.ToCredentials().CertificatePem;

    /// <summary>Makes the next call read the context file again, because it has a new certificate.</summary>
    public void Disconnect()
    {
        (_invoker as IDisposable)?.Dispose();
        _invoker = null;
    }

    public void Warn<T>(IEnumerable<T> warnings) where T : notnull
    {
        var all = warnings.Select(warning => (Source: warning, Text: Text.OneLine(warning.ToString()!))).ToList();
        foreach (var line in all.SelectMany(w => MessageLayout.Lines("warning: ", w.Text, streams.WidthOfMessages)))
            Error.WriteLine(line);
        streams.Warned([.. from each in all where each.Source is not Diagnostic { IsHarmless: true } select each.Text]);
    }

    /// <summary>Prints a warning for which several steps of a command may find a reason.</summary>
    public void WarnOnce(string warning)
    {
        lock (_warnings)
            if (_warnings.Add(warning))
                Warn([warning]);
    }

    /// <summary>Returns a session on the same connection that prints everything to the error stream.</summary>
    /// <param name="redraws">False if other lines may appear between those of the progress.</param>
    public Session ForProgress(bool redraws = true) => _progress ??=
        new Session(streams.ToError(redraws), () => Servers, false, context, connectEngine, time)
        {
            Directory = Directory,
        };

    public void Note(string text) => Error.WriteLine($"note: {Text.OneLine(text)}");

    /// <summary>Returns the filters of the list, which the caller then applies by itself.</summary>
    public IReadOnlyList<string> TakeFilters()
    {
        (var filters, Listing) = (Listing.Filters, Listing with { Filters = [] });
        return filters;
    }

    /// <summary>Prints the answer as JSON or as a table, as the user chose.</summary>
    public int Show(Func<System.Text.Json.Nodes.JsonNode> asJson, Func<Table> asTable)
    {
        var isOwnJson = json && !Listing.IsForScripts;
        if (isOwnJson && Listing.Filters.Count > 0)
            throw new RefusedException("--filter does not work with -o json here; use --format json", ExitCode.Usage);
        Out.Write(isOwnJson ? JsonOutput.Text(asJson())
            : Listing.Render(asTable(), streams.Terminal ? streams.Width() : 0));
        return ExitCode.Done;
    }

    /// <summary>Prints the answer as JSON, or a sentence about it.</summary>
    public int Say(IMessage answer, string text)
    {
        Out.Write(json ? JsonOutput.Text(JsonOutput.Of(answer)) : $"{text}\n");
        return ExitCode.Done;
    }

    public void Dispose()
    {
        (_invoker as IDisposable)?.Dispose();
        _engineChannel?.Dispose();
        _progress?._engineChannel?.Dispose();
    }

    private CallInvoker Engine => _engine ??= connectEngine is not null ? connectEngine() : OpenEngine();

    private CallInvoker OpenEngine()
    {
        if (IsLaptop)
            throw new RefusedException(
                MessageLayout.WithChoices(
                    $"no agent of this machine answers at {EngineChannel.Path(null)}, so it has no containers",
                    ("to see the cluster", "orc status"), ("to stop a service", "orc scale SERVICE=0"),
                    ("to stop or start a stack", "orc stack stop STACK, orc stack start STACK"),
                    ("to run a command as a service does", "orc run --service STACK/SERVICE COMMAND"),
                    ("to run another image once", "orc run IMAGE COMMAND")),
                ExitCode.Unreachable);
        _engineChannel ??= EngineChannel.Open(EngineChannel.Path(null));
        return _engineChannel.CreateCallInvoker();
    }

    private CallInvoker Connect()
    {
        try
        {
            return connect();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or System.Security.Cryptography.CryptographicException)
        {
            throw new RefusedException(
                $"no file says where the servers of the cluster are ({e.Message}); name such a file with --context or "
                + $"${AdminContext.EnvironmentVariable}, or make a cluster with `orc cluster init`",
                ExitCode.Unreachable);
        }
    }
}
