using System.Text;
using Orchestrator.Cli;
using Orchestrator.Cli.Building;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

public sealed class BuildReaderTests
{
    private static readonly Dictionary<string, string> s_environment = new() { ["FROM_HERE"] = "yes" };

    [Fact]
    public void The_pull_policy_always_asks_the_registry() => Assert.Equal(
        ["a"], Load("services: { a: { image: x, pull_policy: always }, b: { image: x } }").FromRegistry);

    [Fact]
    public void A_directory_is_a_context_and_the_service_names_the_image()
    {
        var result = Load("services: { Web: { build: ./web } }");
        var build = Assert.Single(result.Builds);
        Assert.Equal(("/srv/shop/web", "shop-web", false), (build.Context, build.Image, build.IsNamed));
        Assert.Equal("shop-web", result.Spec!.Services.Single().Container.Image);
    }

    [Fact]
    public void The_standard_context_is_the_directory_of_the_file()
    {
        var build = Load("services: { web: { build: { dockerfile: web.Dockerfile } } }").Builds.Single();
        Assert.Equal(("/srv/shop", "/srv/shop/web.Dockerfile"), (build.Context, build.Dockerfile));
    }

    [Fact]
    public void All_keys_are_read()
    {
        var build = Load("""
            services:
              base: { build: . }
              web:
                image: web:2
                pull_policy: daily
                platform: linux/amd64
                build:
                  context: web
                  dockerfile: ../docker/Dockerfile
                  target: final
                  args: [A=1, FROM_HERE, NOT_SET]
                  labels: { tier: 1 }
                  tags: [web:latest]
                  cache_from: [web:1, "type=local,src=cache"]
                  cache_to: [type=inline]
                  x-orc-timeout: 3h
                  no_cache: true
                  no_cache_filter: [one]
                  pull: true
                  network: none
                  shm_size: 64m
                  extra_hosts: ["db:10.0.0.1"]
                  ssh: [default]
                  secrets: [token, { source: token, target: other }]
                  additional_contexts: { files: ../files, image: "docker-image://redis:7", base: "service:base" }
                  entitlements: [network.host]
                  isolation: default
                  privileged: false
            secrets: { token: { environment: FROM_HERE } }
            """).Builds[1];
        Assert.Equal(
            ("/srv/shop/web", "/srv/shop/docker/Dockerfile", "final"), (build.Context, build.Dockerfile, build.Target));
        Assert.Equal([("A", "1"), ("FROM_HERE", "yes")], build.Arguments.Select(a => (a.Key, a.Value)));
        Assert.Equal(("web:2", "web:latest", "daily", "linux/amd64"),
            (build.Image, build.Tags[0], build.PullPolicy, build.Platforms[0]));
        Assert.Equal((true, true, "none", 64L << 20), (build.NoCache, build.Pull, build.Network, build.ShmBytes));
        Assert.Equal(("1", "one", "db=10.0.0.1", "default"),
            (build.Labels["tier"], build.NoCacheStages[0], build.ExtraHosts[0], build.Ssh[0]));
        Assert.Equal(("yes", "yes"), (build.Secrets["token"].ToStringUtf8(), build.Secrets["other"].ToStringUtf8()));
        Assert.Equal(("web:1", true, 10_800_000L), (build.CacheFrom.Single(), build.WritesCache, build.TimeoutMs));
        Assert.Equal(["/srv/files", "docker-image://redis:7", "service:base"], build.Contexts.Values);
    }

    [Theory]
    [InlineData("{ context: ., dockerfile: a, dockerfile_inline: FROM a }",
        "has both dockerfile and dockerfile_inline; keep one of them")]
    [InlineData("{ context: ., privileged: true }",
        "steps are not privileged as a whole; write RUN --security=insecure in the Dockerfile")]
    [InlineData("{ context: ., secrets: [x] }", "there is no secret \"x\"; declare it under secrets: at the top level")]
    [InlineData("{ context: ., additional_contexts: { a: 'service:b' } }",
        "got service:b, but there is no other service b with build")]
    [InlineData("{ context: ., contxt: a }", "unknown key \"contxt\"; did you mean \"context\"?")]
    public void A_mistake_is_named(string build, string message) =>
        Assert.Equal(message, Assert.Single(Load($"services: {{ a: {{ build: {build} }} }}").Errors).Message);

    [Fact]
    public void A_policy_to_build_has_no_effect_without_something_to_build() => Assert.Contains(
        "the pull policy build has no effect",
        Load("services: { a: { image: x, pull_policy: build } }").Warnings.Single().Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("", "linux/s390x linux/amd64")]
    [InlineData("platform: linux/s390x, ", "linux/s390x")]
    public void The_platform_of_a_service_replaces_those_of_its_build(string platform, string expected)
    {
        var result = Load($"services: {{ a: {{ {platform}build: {{ platforms: [linux/s390x, linux/amd64] }} }} }}");
        Assert.Equal(expected.Split(' '), result.Builds.Single().Platforms);
    }

    [Fact]
    public void A_cache_image_with_a_variable_that_is_not_set_is_left_out()
    {
        const string images = "'${NOT_SET}:1', 'type=registry,ref=${NOT_SET}', 'app:1'";
        var build = Load($"services: {{ a: {{ build: {{ cache_from: [{images}] }} }} }}").Builds.Single();
        Assert.Equal("app:1", Assert.Single(ServiceBuilds.CacheImagesOf(build)));
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData(", secrets: [token]", 1)]
    public void The_cluster_does_not_get_secrets_that_only_a_build_uses(string mounts, int count)
    {
        var result = Load($$"""
            services: { a: { build: { secrets: [token] }{{mounts}} } }
            secrets: { token: { environment: FROM_HERE } }
            """);
        Assert.Equal((1, count), (result.Builds.Single().Secrets.Count, result.Spec!.Secrets.Count));
    }

    [Fact]
    public void A_later_file_changes_single_keys()
    {
        var build = Load("services: { a: { build: web } }", "services: { a: { build: { args: { A: 1 } } } }")
            .Builds.Single();
        Assert.Equal(("/srv/shop/web", "1"), (build.Context, build.Arguments["A"]));
    }

    [Theory]
    [InlineData("", 1, true)]
    [InlineData("build", 1, true)]
    [InlineData("always", null, false)]
    [InlineData("never", null, false)]
    [InlineData("missing", 1, false)]
    [InlineData("if_not_present", null, true)]
    [InlineData("daily", 23, false)]
    [InlineData("daily", 25, true)]
    [InlineData("weekly", 25, false)]
    [InlineData("every_12h", 11, false)]
    [InlineData("every_12h", 13, true)]
    public void The_pull_policy_decides_whether_a_service_is_built(string policy, int? hours, bool isBuilt) =>
        Assert.Equal(isBuilt, ServiceBuilds.IsNeeded(policy, hours is { } age ? TimeSpan.FromHours(age) : null));

    [Theory]
    [InlineData("{ context: /, dockerfile: /etc/passwd }", null)]
    [InlineData("{ context: /, dockerfile_inline: FROM a }", null)]
    [InlineData("https://example.com/app.git", null)]
    [InlineData("/nowhere", "there is no directory /nowhere")]
    [InlineData("/proc", "there is no Dockerfile in /proc")]
    [InlineData("{ context: /proc, dockerfile: a }", "there is no file /proc/a")]
    public void Missing_sources_are_found_before_a_build(string build, string? message) => Assert.Equal(
        message, ServiceBuilds.FindMissingFile(Load($"services: {{ a: {{ build: {build} }} }}").Builds.Single()));

    [Fact]
    public void The_error_about_a_missing_Dockerfile_names_the_compose_key() => Assert.Contains(
        "build.dockerfile", Assert.Throws<RefusedException>(() => DockerfileSource.Find("/proc", null)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Services_are_built_after_those_that_they_use()
    {
        var builds = Load("""
            services:
              a: { build: { context: ., additional_contexts: { x: "service:b" } } }
              b: { build: . }
              c: { build: . }
            """).Builds;
        Assert.Equal(["b", "a", "c"], BuildOrder.Of(builds).Select(b => b.Service));
        Assert.Equal(["b", "a"], BuildOrder.Of(builds, "a").Select(b => b.Service));
    }

    [Theory]
    [InlineData("web", "/srv/shop/web")]
    [InlineData("{ target: x }", "context: /srv/shop")]
    public void A_printed_file_does_not_depend_on_its_directory(string build, string printed) => Assert.Contains(
        printed, Load($"services: {{ a: {{ build: {build} }} }}").Document!.ToYaml(), StringComparison.Ordinal);

    private static ComposeResult Load(params string[] files) => ComposeLoader.Load(
        new ComposeRequest(
            "/srv/shop", path => int.TryParse(Path.GetFileName(path), out var number)
                ? new MemoryStream(Encoding.UTF8.GetBytes(files[number])) : null, s_environment)
        {
            Files = [.. files.Select((_, i) => $"{i}")],
        });
}
