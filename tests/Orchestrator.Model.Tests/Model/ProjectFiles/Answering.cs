using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>A cluster of the nodes a, b and c, with their answers about paths. At first they have nothing.</summary>
internal sealed class Answering
{
    private readonly Dictionary<string, ExaminePathsResponse> _answers = [];

    public Answering()
    {
        foreach (var name in new[] { "a", "b", "c" })
        {
            Cluster.AddNode(name);
            var put = new PutNode { Id = name, Hostname = name, Description = Specs.Node(4, 8192) };
            Cluster.Do(new Operation { PutNode = put });
            _answers[name] = new ExaminePathsResponse();
        }
    }

    public FakeCluster Cluster { get; } = new();

    public NodeAnswers Answers => new(_answers);

    /// <param name="facts">Null stands for an agent of an earlier release.</param>
    public void Say(string node, string path, NodePath finding, PathFacts? facts)
    {
        _answers[node].Paths[path] = finding;
        if (facts is not null)
            _answers[node].Facts[path] = facts;
    }

    public void Silence(string node) => _answers.Remove(node);

    public string NodeOf(string service) => Cluster.Live(service).Single().NodeId;
}
