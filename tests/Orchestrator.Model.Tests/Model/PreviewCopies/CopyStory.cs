using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Tests.Model.Volumes;

namespace Orchestrator.Tests.Model.PreviewCopies;

/// <summary>The stack "shop" with a database on node a, and its preview. The test does the leader's copying.</summary>
internal sealed class CopyStory
{
    public const string Name = "shop.pr", Volume = "shop.pr_data";

    public CopyStory(FakeCluster? cluster = null)
    {
        Cluster = cluster ?? DataCluster.Start();
        Allow("preview:data");
    }

    public FakeCluster Cluster { get; }

    public Stack Preview => Cluster.State.Stacks[Name];

    public CopyPlan Plan => CopyPlan.Create(Cluster.State, Preview);

    public bool IsClosed => Cluster.State.Networks[$"{Name}_default"].Closed;

    public string[] Placed =>
    [
        .. Cluster.State.Replicas.Values.Where(r => r.Stack == Name && r.IsLive() && r.IsPlaced())
            .Select(r => r.Service).Order(StringComparer.Ordinal),
    ];

    /// <summary>The number of routes and published ports that the nodes get.</summary>
    public int Entries => EndpointView.Compute(Cluster.State).Where(endpoint => endpoint.Stack == Name)
        .Sum(endpoint => endpoint.Http.Count + endpoint.Ports.Count);

    /// <param name="job">The image of the cleaning job, or null if the file has none.</param>
    public static StackSpec File(string? job = null)
    {
        var db = Specs.Service("db").Mount("data");
        db.Ports.Add(new PortSpec { Target = 5432, Published = 5432 });
        var spec = Specs.Stack(Name, db, Specs.Service("web").Route("shop.example")).WithItsVolumes();
        if (job is null)
            return spec;
        spec.Preview = new PreviewSettings { Clean = "scrub" };
        spec.Services.Add(Specs.Service("scrub", image: job).With(scrub =>
        {
            scrub.Restart = new RestartPolicy { Condition = RestartCondition.None };
            scrub.DependsOn.Add(new Dependency { Service = "db", Required = true });
            scrub.Networks.Add(new NetworkAttachment { Network = "default" });
        }));
        return spec;
    }

    public DataGrant Apply(StackSpec file, bool noData = false, bool isUntrusted = false, string shared = "")
    {
        var spec = PreviewSpec.Of(file).Spec;
        foreach (var port in spec.Services.SelectMany(service => service.Ports))
            port.PublishedLast = 0;
        var grant = DataGrant.Decide(Cluster.State, spec, noData, isUntrusted);
        if (grant.Error is not null)
            return grant;
        var (data, put) = (grant.Shape(spec), Specs.Put(spec));
        (put.PutStack.PreviewData, put.PutStack.Preview) = (data, new PreviewOptions { Untrusted = isUntrusted });
        foreach (var secret in spec.Secrets.Where(secret => secret.Name == shared))
            data.SharedSecrets[secret.Version] = secret.Name;
        Do(put);
        return grant;
    }

    public Operation Note(PreviewDataPhase phase, string problem = "") => new Operation
    {
        NotePreviewData = new NotePreviewData
        {
            Stack = Name, MadeRevision = Preview.PreviewData.MadeRevision, Phase = phase, Problem = problem,
            Arrivals = { new PreviewArrival { Name = Volume, NodeId = "c", Arrival = "copy" } },
        },
    };

    public void EndCopy() => Do(Note(PreviewDataPhase.Cleaning));

    public void Allow(string permit) => Change(new UpdatePolicyRequest { Stack = "shop", Allow = { permit } });

    public void Deny(string permit) => Change(new UpdatePolicyRequest { Stack = "shop", Deny = { permit } });

    public Replica Newest(string service) => Cluster.State.ReplicasOf($"{Name}/{service}").Slot(1).Newest!;

    public void Do(Operation operation)
    {
        Cluster.Do(operation);
        Cluster.Settle();
    }

    private void Change(UpdatePolicyRequest update) =>
        Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });
}
