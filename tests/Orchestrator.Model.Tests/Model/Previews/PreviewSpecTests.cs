using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Exporting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Validation;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewSpecTests
{
    private const string Shop = """
        services:
          web:
            image: app
            container_name: shop-web
            ports: ["8080:80"]
            networks: {proxy: {aliases: [www]}, default: {ipv4_address: 10.9.0.5}}
            x-orc-http:
              - {host: shop.example.com, port: 80, tls: auto, forward_auth: "https://sso.example.com/"}
              - {host: api.example.com, port: 80, path: /v1}
            environment:
              URLS: https://shop.example.com/a,https://ann:b@api.example.com:443
              OTHERS: help@shop.example.com cdn.shop.example.com shop.example.com.au
            x-orc-priority: 100
            x-orc-update: true
            depends_on: [db, agent]
          db:
            image: db
            ports: ["5432:5432"]
            volumes: [data:/data, old:/old, nfs:/nfs, /srv/files:/files]
          reader: {image: app, volumes: ["/srv/files:/in:ro"]}
          mail: {image: app, x-orc-cron: "@hourly", volumes: [mails:/m]}
          search: {image: app, volumes: [index:/i]}
          agent: {image: app, privileged: true}
        networks:
          proxy: {external: true}
          default: {name: shop-net, ipam: {config: [{subnet: 10.9.0.0/16}]}}
        volumes:
          data: {name: production}
          mails: {x-orc-ephemeral: true}
          index: {x-orc-standby: true}
          old: {external: true}
          nfs: {driver_opts: {type: nfs, device: ":/a", o: addr=files}}
        x-orc-preview: {without: agent}
        """;

    private static StackSpec Preview => PreviewSpec.Of(Load(Shop).Spec!).Spec;

    public static TheoryData<string> Examples { get; } = [.. ExampleFiles.All.Keys.Order(StringComparer.Ordinal)];

    [Fact]
    public void A_preview_needs_nothing_outside_of_its_stack()
    {
        var spec = Preview;

        Assert.Empty(SpecRules.Check(spec));
        Assert.Empty(PreviewRules.Errors(spec));
        Assert.Empty(new StackNeeds(ClusterState.Empty, spec).Find());
        Assert.Equal(["web", "db", "reader", "mail", "search"], spec.Services.Select(service => service.Name));
        Assert.Equal(spec.Services[1].Container.Mounts[3].Source, spec.Services[2].Container.Mounts[0].Source);
        Assert.Equal((false, true, 0), Of(spec.Services[3]));
        Assert.NotNull(spec.Services[0].Sleep);

        static (bool, bool, int) Of(ServiceSpec job) => (job.IsScheduled(), job.IsJob(), job.Replicas);
    }

    [Fact]
    public void Routes_get_hosts_and_the_password_and_no_port_bypasses_it()
    {
        var (spec, web) = (Preview, Preview.Services[0]);

        Assert.Equal(
            ["https://pr-1--shop.shop.example.com", "http://pr-1--shop.api.example.com/v1", "61000/tcp"],
            PreviewAddresses.Of(spec));
        Assert.All(web.Http, route => Assert.Equal(PreviewRoutes.Secret, route.Options.BasicAuth.Users.Name));
        Assert.Null(web.Http[0].Options.ForwardAuth);
        Assert.Empty(web.Ports);
    }

    [Fact]
    public void Services_learn_their_address_and_lose_that_of_the_parent()
    {
        var (web, db) = (Preview.Services[0].Container.Environment, Preview.Services[1].Container.Environment);

        Assert.Equal(("pr-1", "https://pr-1--shop.shop.example.com"), (db["ORC_PREVIEW"], db["ORC_PREVIEW_URL"]));
        Assert.Equal("https://pr-1--shop.shop.example.com/a,https://ann:b@pr-1--shop.api.example.com:443", web["URLS"]);
        Assert.Equal("help@shop.example.com cdn.shop.example.com shop.example.com.au", web["OTHERS"]);
    }

    [Theory]
    [InlineData("privileged: true", "privileged")]
    [InlineData("network_mode: host", "network_mode")]
    [InlineData("pid: host", "pid")]
    [InlineData("cap_add: [CHOWN, SYS_ADMIN]", "cap_add SYS_ADMIN")]
    [InlineData("devices: [/dev/sda]", "devices /dev/sda")]
    [InlineData("volumes: [/var/run/docker.sock:/s]", "volumes /var/run/docker.sock")]
    [InlineData("volumes: ['/srv/shop:/s:ro', '/etc/localtime:/t:ro']", "volumes /srv/shop")]
    public void A_setting_that_reaches_the_node_is_refused_with_the_way_out(string keys, string setting)
    {
        var spec = PreviewSpec.Of(Load($"services: {{web: {{image: a, {keys}}}}}").Spec!).Spec;

        var error = Assert.Single(PreviewRules.Errors(spec));
        Assert.StartsWith($"service web: a preview cannot have {setting},", error, StringComparison.Ordinal);
        Assert.EndsWith("`x-orc-preview: {without: [web]}`", error, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Examples))]
    public void The_preview_of_an_example_is_valid_and_a_second_pass_changes_nothing(string name)
    {
        var parent = ExampleFiles.All[name].Spec;

        var spec = PreviewSpec.Of(new StackSpec(parent) { Name = "shop.pr-1" }).Spec;

        Assert.Equal(spec, PreviewSpec.Of(spec, spec).Spec);
        Assert.All(PreviewRules.Errors(spec), error => Assert.Matches("without:|domain:|secret of the cluster", error));
    }

    [Fact]
    public void The_export_of_a_preview_has_all_of_it()
    {
        var spec = Preview.With(each => each.Services[1].Ports[0].PublishedLast = 0);

        var export = ComposeExport.Of(spec);

        Assert.Empty(export.Warnings);
        Assert.Equal("shop.pr-1", Load(export.Text, name: null).Spec!.Name);
        Assert.Equal("examplecom", Load("{name: example.com, services: {a: {image: a}}}", name: null).Spec!.Name);
    }

    [Fact]
    public void A_project_gets_names_for_its_built_images_and_read_only_copies_of_its_files()
    {
        var parent = Load("""
            services:
              web: {build: {context: ., tags: [acme/shop:1]}, image: acme/shop, volumes: [./src:/src, ./data:/data]}
              worker: {image: "acme/shop:latest"}
              db: {image: db}
            """, "shop");

        var preview = PreviewProject.Of(
            parent, "shop.pr-1", _ => true, path => path == "/p/src", _ => { }, image => image.Replace(":latest", ""));

        var build = Assert.Single(preview.Builds);
        Assert.Equal(("orc-preview/shop.pr-1/web", "acme/shop", 0), (build.Image, build.ParentImage, build.Tags.Count));
        Assert.Equal([build.Image, build.Image, "db"], preview.Spec!.Services.Select(s => s.Container.Image));
        Assert.Equal([true, false], preview.Spec.Services[0].Container.Mounts.Select(mount => mount.ReadOnly));
        Assert.Equal("/p/src", Assert.Single(preview.ProjectPaths).Source);
    }

    [Fact]
    public void A_note_names_paths_that_no_longer_share_their_files()
    {
        var spec = Load("services: {web: {image: a, volumes: [/srv/up:/up, /srv/up/small:/small]}}").Spec!;
        Assert.Contains("shares no files with /srv/up;", string.Concat(PreviewSpec.Of(spec).Notes));
    }

    [Fact]
    public void Tools_find_no_label_of_the_parent_but_placeholders_do()
    {
        var file = Load("services: {web: {image: a, labels: {caddy: a}, deploy: {labels: {tier: gold}}}}").Spec!;

        var web = PreviewSpec.Of(file).Spec.Services[0];

        Assert.Equal(["orc.preview.label.caddy"], web.Container.Labels.Keys);
        Assert.Equal("gold", new TemplateValues(file.Name, "web", web, 1).Fill("{{index .Service.Labels `tier`}}"));
        Assert.Equal(["tier"], PreviewLabels.Of("shop", file.Services[0].Labels).Keys);
    }

    [Fact]
    public void No_client_can_send_the_headers_of_a_dropped_forward_auth()
    {
        var spec = Load(Shop).Spec!;
        spec.Services[0].Http[0].Options.ForwardAuth.CopyHeaders.Add("Remote-User");

        var routes = PreviewSpec.Of(spec).Spec.Services[0].Http;

        Assert.All(routes, route => Assert.Equal("", route.Options.RequestHeaders["Remote-User"]));
    }

    [Theory]
    [InlineData("web: {image: a, volumes: [/srv/d:/d]}, backup: {image: a, volumes: [/srv/d:/src]}")]
    [InlineData("app: {image: a, volumes: [/srv/d:/d]}")]
    public void A_path_keeps_its_volume_when_a_commit_adds_or_renames_a_service(string services)
    {
        var first = PreviewSpec.Of(Load("services: {web: {image: a, volumes: [/srv/d:/d]}}").Spec!).Spec;

        var second = PreviewSpec.Of(Load($"services: {{{services}}}").Spec!, first).Spec;

        Assert.Equal(first.Volumes, second.Volumes);
    }

    [Fact]
    public void A_preview_is_watched_as_long_as_its_parent()
    {
        var parent = Load("services: {web: {image: app, deploy: {update_config: {monitor: 30s, x-orc-canary: 1}}}}");

        Assert.Equal(new RolloutPolicy { MonitorMs = 30_000 }, PreviewSpec.Of(parent.Spec!).Spec.Services[0].Update);
    }

    internal static ComposeResult Load(string text, string? name = "shop.pr-1")
    {
        Stream? Open(string path) => path == "c.yaml" ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest("/p", Open, new Dictionary<string, string>())
        {
            Files = ["c.yaml"], StackName = name, Export = _ => text,
        });
        Assert.Empty(loaded.Errors);
        return loaded;
    }
}
