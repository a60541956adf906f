using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Routes;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewNameTests
{
    private static readonly string[] s_pieces =
        ["a", "A", "xn", "1", "-", "--", "_", "/", ".", " ", "é", "😀", "\n", "feature-with-a-long-name", "-0123abcd"];

    [Theory]
    [InlineData("pr-12", "shop.pr-12")]
    [InlineData("feature/Login", "shop.feature-login-")]
    [InlineData("日本語", "shop.x-")]
    public void A_plain_name_stays_and_others_get_a_hash(string name, string start) =>
        Assert.StartsWith(start, PreviewNames.StackOf("shop", name), StringComparison.Ordinal);

    [Theory]
    [InlineData("shop", "preview.example.com")]
    [InlineData("my_shop--with-a-name-that-leaves-little-room", "previews.of.a-longer-name.example.com")]
    public void Any_names_give_valid_and_distinct_stacks_hosts_and_images(string parent, string domain)
    {
        var names = Gen.Int[0, s_pieces.Length - 1].Array[1, 5]
            .Select(all => string.Concat(all.Select(i => s_pieces[i])));
        names.HashSet[40].Seeded().Sample(chosen =>
        {
            // The label of one name is the most likely other name to collide with it.
            var stacks = chosen.Union(chosen.Select(PreviewNames.LabelFor)).Select(n => PreviewNames.StackOf(parent, n))
                .ToList();
            var hosts = stacks.SelectMany(stack => HostsOf(stack, domain)).ToList();

            Assert.Distinct(stacks);
            Assert.Distinct(hosts);
            Assert.All(stacks, stack => Assert.Equal(parent, PreviewNames.ParentOf(stack)));
            Assert.All(hosts, host => Assert.Matches($@"^(?!..--)[a-z0-9][a-z0-9-]{{0,61}}[a-z0-9]\.{domain}\z", host));
            Assert.All(hosts, host => Assert.Null(HttpRoutes.OrderError(host)));
        }, iter: 10);
    }

    [Fact]
    public void The_name_of_an_image_tells_its_preview()
    {
        var image = ImageReference.Complete(PreviewNames.ImageOf("my_shop.pr-1", "Web_app.v2"));

        Assert.True(ImageReference.TryParse(image, out _, out _));
        Assert.Equal("my_shop.pr-1", PreviewNames.StackOfImage(image));
        Assert.Null(PreviewNames.StackOfImage("docker.io/acme/shop.pr-1/web:latest"));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("shop--pr-1")]
    [InlineData("shop.a.b")]
    [InlineData("shop.")]
    [InlineData(".a")]
    [InlineData("shop.a_b")]
    public void Other_names_are_no_previews(string name) => Assert.False(PreviewNames.IsPreview(name));

    private static IEnumerable<string> HostsOf(string stack, string domain)
    {
        var spec = Specs.Stack(stack, Specs.Service("web").Route("a.com").Route("api.a.com").Route("api.b.com"));
        spec.Preview = new PreviewSettings { Domain = domain };
        return PreviewSpec.Of(spec).Spec.Services[0].Http.Select(route => route.Host);
    }
}
