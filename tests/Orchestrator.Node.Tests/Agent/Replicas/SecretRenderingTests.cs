using System.Text;
using Google.Protobuf;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class SecretRenderingTests
{
    [Fact]
    public void A_template_says_where_and_what_the_replica_is() => Assert.Equal(
        "shop_web 2 worker-1 n1 r1 fast  hunter2 {{.Task.Slot}}",
        Rendered("{{.Service.Name}} {{.Task.Slot}} {{.Node.Hostname}} {{.Node.ID}} {{.Task.ID}} {{env \"MODE\"}} {{env \"NONE\"}} {{secret \"pw\"}} {{config \"raw\"}}"));

    [Fact]
    public void What_the_service_does_not_have_is_refused()
    {
        var refusal = Assert.Throws<ContainerException>(() => Rendered("{{secret \"other\"}}"));
        Assert.Contains("uses the secret or config other", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_template_can_name_a_secret_by_its_target() =>
        Assert.Equal("hunter2", Rendered("{{secret \"login\"}}"));

    [Fact]
    public void A_template_that_repeats_a_large_value_is_refused()
    {
        var template = string.Concat(Enumerable.Repeat("{{secret \"pw\"}}", 50_000));

        var refusal = Assert.Throws<ContainerException>(() => Rendered(template, new string('a', 400_000)));

        Assert.Contains("16 MiB", refusal.Message, StringComparison.Ordinal);
    }

    private static string Rendered(string template, string secret = "hunter2")
    {
        var replica = new Assignment
        {
            ReplicaId = "r1", Stack = "shop", Service = "web", ServiceId = "shop/web", Slot = 2,
            Spec = new ServiceSpec
            {
                Container = new()
                {
                    Environment = { ["MODE"] = "fast" },
                    Secrets =
                    {
                        new SecretMount { Source = "page", Kind = SecretKind.Config, Version = "1" },
                        new SecretMount { Source = "pw", Target = "/run/secrets/login", Version = "2" },
                        new SecretMount { Source = "raw", Kind = SecretKind.Config, Version = "3" },
                    },
                },
            },
        };
        var contents = new[] { (template, true), (secret, false), ("{{.Task.Slot}}", false) }
            .Select((c, i) => new SecretContent { Version = $"{i + 1}", Content = ByteString.CopyFromUtf8(c.Item1), Template = c.Item2 }).ToDictionary(c => c.Version);
        var rendering = new SecretRendering(replica, contents, new Node { Id = "n1", Hostname = "worker-1" });
        return Encoding.UTF8.GetString(rendering.Of(replica.Spec.Container.Secrets[0]));
    }
}
