using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

/// <summary>A cluster with the source "infra". The test plays the leader and the node.</summary>
internal sealed class SourceCluster
{
    private int _commits, _logins;

    public SourceCluster(int level = FormatLevel.Newest)
    {
        Cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = level } });
        Cluster.AddNode("a");
    }

    public static Login Admin => new Login
    {
        Kind = LoginKind.Context, Name = "admin", Origin = "0A", Grants = { new Grant { Role = UserRole.Owner } },
    };

    public FakeCluster Cluster { get; } = new FakeCluster();

    public ClusterState State => Cluster.State;

    public GitSource Source => State.Sources["infra"];

    public IReadOnlyList<StackDrift> Drifts => Drift.Of(State, Source);

    public List<Finding> Findings =>
    [
        .. RunTroubles.Merge(
            State, SourceFindings.Of(State, Source, Drifts, Cluster.NowMs), WorkloadChecks.Of(State, Cluster.NowMs)),
    ];

    public static GitSettings Settings(Action<GitSettings>? change = null)
    {
        var settings = new GitSettings { Url = "git@forge.example:acme/infra.git", Directory = "stacks/*" };
        change?.Invoke(settings);
        return settings;
    }

    public static SourceCluster Following(Action<GitSettings>? change = null)
    {
        var cluster = new SourceCluster();
        Assert.Null(cluster.Add(Settings(change)));
        return cluster;
    }

    public Refusal? Add(GitSettings settings, Login? owner = null, string name = "infra") => Change(new ChangeSource
    {
        Source = name,
        Add = new GitSource
        {
            Name = name, Id = name, Settings = settings, Owner = owner ?? Admin,
            Keys = new GitKeys()
        },
    });

    public void Edit(Action<GitSource> change)
    {
        var next = Source.Clone();
        change(next);
        Do(new ChangeSource { Edit = next });
    }

    public Refusal? Change(ChangeSource change)
    {
        change.Source = change.Source.Length > 0 ? change.Source : "infra";
        return Cluster.Propose(new Operation { ChangeSource = change }).Refusal;
    }

    public void Do(ChangeSource change) => Assert.Null(Change(change));

    /// <param name="stacks">Such as "shop=1", where the number stands for the content of the stack's files.</param>
    public ReadHead Push(params string[] stacks)
    {
        var head = new ReadHead
        {
            SettingsRevision = Source.SettingsRevision,
            Commit = new GitCommit { Id = $"{++_commits:x8}".PadRight(40, '0'), Author = "Ann <ann@example.com>" },
            Stacks =
            {
                stacks.Select(stack => stack.Split('=')).Select(parts => new ReadStack
                {
                    Name = SourceLayout.NameFrom(parts[0]), Directory = $"stacks/{parts[0]}",
                    Digest = ByteString.CopyFromUtf8(parts[1]),
                }),
            },
        };
        Do(new ChangeSource { ReadHead = head });
        return head;
    }

    public GitRun Last(string stack = "shop") => Source.LastRunOf(stack)!;

    public Refusal? TryBegin(GitRun run) => Change(new ChangeSource
    {
        Begin = new BeginGitRun
        {
            Run = run.Number,
            Login = new Login
            {
                Id = $"login{++_logins}", Kind = LoginKind.Git, Name = "infra", ExpiresMs = long.MaxValue / 2,
                Run = new GitOrigin { Source = "infra", Run = run.Number, Commit = run.Commit, Pull = run.Pull },
            },
        },
    });

    /// <returns>The token of the attempt.</returns>
    public Login Begin(string stack = "shop")
    {
        Assert.Null(TryBegin(Last(stack)));
        return State.Accounts.Logins[Last(stack).Login];
    }

    public void End(GitRunState state, string stack = "shop") =>
        Do(new ChangeSource { End = new EndGitRun { Run = Last(stack).Number, State = state, Message = "result" } });

    /// <param name="login">The token of a run, or null for a person.</param>
    public Refusal? Apply(Login? login, StackSpec spec, bool reverts = false) => Act(login, new Operation
    {
        PutStack = new PutStack
        {
            Spec = spec, AppliedBy = login?.Name ?? "bob", Origin = login?.Run,
            Reverts = reverts
        },
    });

    public Refusal? Act(Login? login, Operation operation) => Cluster.Propose(new Change
    {
        NowMs = Cluster.NowMs, Operations = { operation },
        Actor = new Actor { Kind = ActorKind.ActorPerson, Name = login?.Name ?? "bob", Login = login?.Id ?? "" },
    }).Refusal;

    public static StackSpec Shop(string image = "app") => Specs.Stack("shop", Specs.Service("web", 1, image));

    /// <summary>Lets the last run of the stack succeed.</summary>
    public void Deploy(StackSpec spec)
    {
        Assert.Null(Apply(Begin(spec.Name), spec));
        Cluster.Settle();
        End(GitRunState.Succeeded, spec.Name);
    }

    public void Permit(string stack, params string[] permits) => Change(new ChangeAccounts
    {
        UpdatePolicy = new UpdatePolicyRequest { Stack = stack, Allow = { permits } },
    });

    public void Change(ChangeAccounts change) => Cluster.Do(new Operation { ChangeAccounts = change });

    /// <summary>Adds the user "dev", who deploys the stack "shop".</summary>
    public Login AddDeployer()
    {
        var grant = new Grant { Stack = "shop", Role = UserRole.Deployer };
        Change(new ChangeAccounts { AddUser = new User { Name = "dev", Grants = { grant } } });
        return new Login { Kind = LoginKind.Password, Name = "dev", CreatedMs = Cluster.NowMs };
    }
}
