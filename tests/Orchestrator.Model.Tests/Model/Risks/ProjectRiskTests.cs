using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>An apply knows which project it replaces.</summary>
/// <remarks>An identity has the words DIRECTORY FIRST-COMMIT REMOTE PATH. A service is NAME:IMAGE.</remarks>
public sealed class ProjectRiskTests
{
    private const string Clone = "/shop c1 forge/shop docker", Both = "web:nginx db:postgres";

    private readonly RiskyCluster _cluster = new RiskyCluster { Facts = new ChangeFacts { IsNamedByDirectory = true } };

    [Theory]
    [InlineData("/shop", "/shop", "wiki:php db:postgres", "")]
    [InlineData("/shop", "/wiki", "wiki:php db:postgres", "other-project")]
    [InlineData("/shop", "/wiki", "web:php db:postgres", "project")]
    [InlineData("/1/shop", "/2/shop", "db:postgres", "project")]
    [InlineData("/1/shop", "/2/shop", "web:nginx:2 db:postgres cache:redis", "")]
    [InlineData(Clone, "/ci c1 forge/fork docker", "api:go", "")]
    [InlineData(Clone, "/ci  forge/shop docker", "api:go", "")]
    [InlineData(Clone, "/ci  forge/mirror docker", "web:nginx:2 db:postgres", "")]
    [InlineData(Clone, "/shop/wiki c1 forge/shop wiki/docker", "wiki:php db:postgres", "other-project")]
    [InlineData(Clone, "/wiki c2 forge/wiki docker", "web:nginx:2 db:postgres", "other-project")]
    [InlineData(Clone, "/wiki c2 forge/wiki docker", Both, "")]
    public void The_identity_and_the_services_decide_the_verdict(string old, string next, string services, string kind)
    {
        _cluster.Do(Put(old, Both));

        Assert.Equal(kind, KindsOf(Put(next, services)));
    }

    [Theory]
    [InlineData("web:nginx:2", "project"), InlineData("web:nginx db:postgres queue:redis", "project")]
    [InlineData("web:php db:postgres queue:redis", "other-project")]
    public void A_release_that_keeps_most_services_is_a_note_whatever_its_variables_are(string next, string kind)
    {
        _cluster.Do(Put("/41/shop", $"{Both} mailer:postfix"));
        var put = Put("/42/shop", next);
        put.PutStack.Spec.Services[0].Container.Environment["RELEASE"] = "42";

        Assert.Equal(kind, KindsOf(put));
    }

    [Theory, InlineData("web:nginx", "other-directory"), InlineData("web:php db:postgres", "project")]
    public void Another_directory_stops_a_script_only_for_a_service_with_data(string next, string kind)
    {
        Operation WithData(Operation put)
        {
            put.PutStack.Spec.Services.FirstOrDefault(spec => spec.Name == "db")?.Mount("rows");
            put.PutStack.Spec = put.PutStack.Spec.WithItsVolumes();
            return put;
        }
        _cluster.Do(WithData(Put("/41/shop", Both)));

        Assert.Equal(kind, KindsOf(WithData(Put("/42/shop", next))));
    }

    [Fact]
    public void A_name_that_somebody_has_written_means_the_stack()
    {
        _cluster.Do(Put("/shop", Both));
        _cluster.Facts = ChangeFacts.None;

        Assert.Equal("", KindsOf(Put("/wiki", "wiki:php")));
    }

    [Theory, InlineData("/shop", "project"), InlineData("/other", "")]
    public void A_known_project_under_a_new_name_hears_of_the_rename(string directory, string kind)
    {
        _cluster.Do(From("/shop", _cluster.Put("shop", Db(Volume("data")))));

        Assert.Equal(kind, KindsOf(From(directory, _cluster.Put("store", Db(Volume("data"))))));
    }

    [Theory]
    [InlineData("compose.yaml", "compose.yaml", "other-data"), InlineData(null, "compose.yaml", "other-data")]
    [InlineData("compose.yaml", "", "project"), InlineData("", "compose.yaml", "project")]
    [InlineData("prod.yaml", "staging.yaml", "project")]
    public void A_changed_name_stops_a_script_but_a_second_copy_does_not(string? before, string now, string kind)
    {
        var first = From("/shop", _cluster.Put("shop", Db(Volume("data"))));
        if (before is not null)
            first.PutStack.Project.NamedBy = before;
        _cluster.Do(first);
        _cluster.Facts = new ChangeFacts { NamedBy = now };

        Assert.Equal(kind, KindsOf(From("/shop", _cluster.Put("store", Db(Volume("data")), Db(Volume("more"), "b")))));
    }

    private static Operation From(string identity, Operation put)
    {
        var words = $"{identity}   ".Split(' ');
        put.PutStack.Project = new ProjectRecord
        {
            Identity = new ProjectIdentity
            {
                Directory = words[0], FirstCommit = words[1], Remote = words[2], InRepository = words[3],
            },
        };
        return put;
    }

    private Operation Put(string identity, string services)
    {
        var words = services.Split(' ').Select(service => service.Split(':', 2));
        return From(identity, _cluster.Put("docker", words.Select(each => Specs.Service(each[0], image: each[1]))));
    }

    private string KindsOf(Operation put) => string.Join(' ', _cluster.Find(put).Select(finding => finding.Kind.Name));
}
