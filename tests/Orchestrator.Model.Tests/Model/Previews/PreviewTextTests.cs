using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewTextTests
{
    private readonly StackSpec _file = PreviewSpecTests.Load("""
        x-orc-preview: {domain: p.test, without: [api]}
        services:
          web: {image: a, x-orc-http: {host: shop.test, port: 80}}
          api: {image: a, x-orc-http: [{host: api.test, port: 80}, {host: "*.users.test", port: 80}]}
        """).Spec!;

    private ContainerSpec Web => _file.Services[0].Container;

    [Theory]
    [InlineData("https://SHOP.Test/a", "https://pr-1--shop.p.test/a")]
    [InlineData("a,.shop.test", "a,.pr-1--shop.p.test")]
    [InlineData("?to=http%3A%2F%2Fshop.test%2F", "?to=http%3A%2F%2Fpr-1--shop.p.test%2F")]
    [InlineData("http://a:b%40c@shop.test", "http://a:b%40c@pr-1--shop.p.test")]
    [InlineData(@"^http:\/\/shop\.test$", @"^http:\/\/pr-1--shop\.p\.test$")]
    [InlineData("${HOST:-shop.test}", "${HOST:-pr-1--shop.p.test}")]
    [InlineData("Visit shop.test.", "Visit pr-1--shop.p.test.")]
    public void An_address_is_rewritten_and_listed_without_its_value(string value, string expected)
    {
        Web.Environment["A"] = value;

        var preview = PreviewSpec.Of(_file);

        Assert.Equal(expected, preview.Spec.Services[0].Container.Environment["A"]);
        Assert.Equal(["service web: environment.A: shop.test -> pr-1--shop.p.test"], preview.Rewrites);
        Assert.Empty(MentionsOf(preview));
    }

    [Theory]
    [InlineData("/var/www/shop.test", "shop.test")]
    [InlineData("file:///shop.test", "shop.test")]
    [InlineData("help@shop.test", "shop.test")]
    [InlineData("*.shop.test", "shop.test")]
    [InlineData("https://API.test", "api.test")]
    [InlineData("https://ann.users.test", "*.users.test")]
    [InlineData("my-shop.test cdn.shop.test shop.test.au", null)]
    public void A_host_that_stays_gets_a_warning(string value, string? host)
    {
        Web.Environment["A"] = value;
        var parent = _file.Clone();
        PreviewSpec.LeaveOutServices(_file);

        var preview = PreviewSpec.Of(_file, parent: parent);

        Assert.Equal(value, preview.Spec.Services[0].Container.Environment["A"]);
        Assert.Equal(host is null ? [] : [$"service web: environment.A still names {host}"], MentionsOf(preview));
    }

    [Fact]
    public void Configs_and_files_of_the_project_are_searched()
    {
        var content = ByteString.CopyFromUtf8("server_name shop.test;");
        _file.Secrets.Add(new SecretSpec { Name = "site", Kind = SecretKind.Config, Content = content });
        Web.Secrets.Add(new SecretMount { Source = "site", Kind = SecretKind.Config });
        var offer = new ProjectOffer { Paths = { new OfferedPath { Place = "c.yaml:3", Archive = content } } };

        Assert.Equal(
            ["config site still names shop.test", "c.yaml:3: a file still names shop.test"],
            MentionsOf(PreviewSpec.Of(_file, offer: offer)));
    }

    [Fact]
    public void No_extra_host_leads_to_production()
    {
        Web.ExtraHosts.Add(["api.test:host-gateway", "shop.test:127.0.0.1", "mail.test:192.0.2.1"]);

        Assert.Equal(
            ["shop.test:127.0.0.1", "mail.test:192.0.2.1", "pr-1--shop.p.test:127.0.0.1"],
            PreviewSpec.Of(_file).Spec.Services[0].Container.ExtraHosts);
    }

    private static string[] MentionsOf(PreviewSpec preview) =>
        [.. preview.Notes.Where(note => note.Contains("still names")).Select(note => note.Split(',')[0])];
}
