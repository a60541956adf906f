using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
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

    private IReadOnlyList<Risk> Apply(string user, string version, string image)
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
        return _shop.Do(put);
    }
}
