using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

public sealed class FileRiskTests
{
    private const string Config = "/home/ann/shop/config";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory]
    [InlineData("ann", "ann", 1)]
    [InlineData("ann", "ci", 1)]
    [InlineData("ci", "ci", 0)]
    public void Deleting_the_files_of_another_user_is_a_risk(string sender, string lastUser, int risks)
    {
        Apply(sender, "v1", "app:1");
        Apply(lastUser, "v1", "app:2");
        _shop.Facts = new ChangeFacts { Edits = [new PathEdits(Config, "v2", [], RemovedCount: 1)] };

        Assert.Equal(risks, Apply("ci", "v2", "app:2").Count(risk => risk.Kind == RiskKind.DeletedFiles));
    }

    [Fact]
    public void A_job_goes_on_and_the_deleted_files_are_shown_while_they_are_kept()
    {
        Apply("ann", "v1", "app:1");
        _shop.Facts = new ChangeFacts { Edits = [new PathEdits(Config, "v2", [], RemovedCount: 1)] };

        Assert.Equal(FindingWeight.Question, Assert.Single(_shop.DoAsScript(Put("ci", "v2", "app:1"))).Weight);

        Assert.Contains(Config, Assert.Single(_shop.Questions).Problem);
        _shop.Cluster.Skip(24 * 60 * 60 * 1000);
        Assert.Empty(_shop.Questions);
    }

    private IReadOnlyList<Risk> Apply(string user, string version, string image) => _shop.Do(Put(user, version, image));

    private Operation Put(string user, string version, string image)
    {
        var web = Specs.Service("web", image: image).Bind(Config);
        web.Container.Mounts[0].Files =
            new SentFiles { Path = Config, Delivery = Delivery.WritableDirectory, Version = version };
        var put = _shop.Put("shop", web);
        put.PutStack.AppliedBy = user;
        put.PutStack.Secrets.Add(new Secret
        {
            Kind = SecretKind.ProjectFiles, Stack = "shop", Name = Config, Version = version, KeyId = "key",
            Sealed = ByteString.CopyFromUtf8("sealed"),
        });
        return put;
    }
}
