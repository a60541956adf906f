using System.Text;
using System.Text.Json.Nodes;
using CsCheck;
using Orchestrator.Cli;
using Orchestrator.Cli.Migrating;
using Orchestrator.Cli.Migrating.Review;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class StackReviewTests
{
    private const string Project = "services: {web: {image: app:1, environment: {KEY: '${KEY:-none}'}}} # comment";

    [Fact]
    public void A_project_keeps_its_files_if_they_describe_what_runs()
    {
        var scene = new DockerScene { Paths = { ["/srv/shop/.env"] = "KEY=hunter2" } };
        scene.AddProject(Project)["Config"]!["Env"]!.AsArray().Add("KEY=hunter2");

        var (review, spec) = scene.Review();

        Assert.Equal(StackFile.Of(Project).Content, review.Files["compose.yaml"].Content);
        Assert.Equal(("shop", "hunter2"), (spec.Name, spec.Services[0].Container.Environment["KEY"]));
    }

    [Fact]
    public void A_variable_from_a_shell_is_taken_from_the_container()
    {
        var scene = new DockerScene();
        scene.AddProject(Project)["Config"]!["Env"]!.AsArray().Add("KEY=hunter2");

        var (review, spec) = scene.Review();

        Assert.Equal("hunter2", spec.Services[0].Container.Environment["KEY"]);
        Assert.EndsWith("another value of the variable KEY", Assert.Single(review.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Any_text_of_a_container_arrives_unchanged() =>
        Gen.Char["a1 $#:'\"\\\n\t-{}[]*&!|>%@ü~"].Array[0, 8].Seeded().Sample(characters =>
        {
            var (scene, text) = (new DockerScene(), new string(characters));
            var config = scene.AddContainer("one", "web")["Config"]!;
            (config["Env"], config["Cmd"]) = (new JsonArray($"A={text}"), new JsonArray("echo", text));

            var container = scene.Review("containers-one").Spec.Services[0].Container;

            Assert.Equal((text, text), (container.Environment["A"], container.Command[1]));
        });

    [Theory]
    [InlineData("RepoDigests", "app@sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
        "app:1@sha256:9f86", 0)]
    [InlineData("RepoTags", "app:1", "app:1", 1)]
    [InlineData("RepoTags", "app:old", "app:0123456789ab", 1)]
    public void A_service_gets_the_image_that_runs(string field, string value, string image, int copies)
    {
        var scene = new DockerScene { UsedImage = { [field] = new JsonArray(value) } };
        scene.AddContainer("one", "web");

        var (review, spec) = scene.Review("containers-one");

        Assert.StartsWith(image, spec.Services[0].Container.Image, StringComparison.Ordinal);
        Assert.Equal(copies, review.Plan.Images.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_image_that_the_cluster_cannot_pull_is_copied(bool isPinned)
    {
        var pulled = $"app@sha256:{new string('a', 64)}";
        var scene = new DockerScene { PullObstacle = "gone", UsedImage = { ["RepoDigests"] = new JsonArray(pulled) } };
        scene.AddContainer("one", "web")["Config"]!["Image"] = isPinned ? pulled : "app:1";

        var (review, spec) = scene.Review("containers-one");

        Assert.Equal("app:0123456789ab", spec.Services[0].Container.Image);
        Assert.Equal("app:0123456789ab", review.Plan.Images.Single().Name);
    }

    [Fact]
    public void Only_the_volume_that_the_task_uses_is_copied()
    {
        var scene = new DockerScene { Volumes = { ("one", "shop_data") } };
        scene.AddService("two");

        var (review, spec) = scene.Review();

        Assert.Equal(("two", "b", true),
            review.Plan.Data.Select(data => (data.Machine, data.Node, data.Copy)).Single());
        Assert.Equal(["node.hostname==b"], spec.Services[0].Constraints.Select(text => text.Replace(" ", "")));
        Assert.StartsWith("one has another volume shop_data", Assert.Single(review.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "/srv")]
    [InlineData(true, "")]
    public void A_directory_is_copied_once_and_only_to_another_machine(bool isSameMachine, string copied)
    {
        var scene = new DockerScene { IsSameMachine = isSameMachine, Paths = { ["/srv/file"] = "text" } };
        scene.AddContainer("one", "web", "/srv/db:/db", "/srv:/all", "/srv/file:/file",
            "/etc/localtime:/etc/localtime");

        var (review, spec) = scene.Review("containers-one");

        Assert.Equal(copied,
            string.Concat(review.Plan.Data.Where(data => data.Copy != false).Select(data => data.Source)));
        Assert.Equal(
            ["/etc/localtime", "/srv", "/srv/db", "/srv/file"],
                spec.Services[0].Container.Mounts.Select(m => m.Source).Order());
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    public void Services_that_share_a_volume_are_tied_to_its_node(int users, int constraints)
    {
        var scene = new DockerScene();
        foreach (var number in Enumerable.Range(1, users))
            scene.AddContainer("one", $"web{number}", "media:/media");

        Assert.All(scene.Review("containers-one").Spec.Services,
            each => Assert.Equal(constraints, each.Constraints.Count));
    }

    [Fact]
    public void The_file_of_a_secret_is_copied_again_by_the_move()
    {
        var scene = new DockerScene { Paths = { ["/srv/shop/key"] = "old" } };
        scene.AddProject(
            "{services: {web: {image: app:1, secrets: [key]}}, secrets: {key: {file: ./key}}}",
            "/srv/shop/key:/run/secrets/key");

        Assert.Equal(("key", true), scene.Review().Review.Plan.Data.Select(data => (data.Target, data.Copy)).Single());
    }

    [Fact]
    public void A_setting_that_is_lost_is_named()
    {
        var scene = new DockerScene();
        scene.AddContainer("one", "web")["HostConfig"]!["CgroupParent"] = "mine";

        Assert.Equal(["service web: CgroupParent is not carried over"], scene.Review("containers-one").Review.Notes);
    }

    [Theory]
    [InlineData("debian", "10.0.0.2", true)]
    [InlineData("debian-2", "10.0.0.2", true)]
    [InlineData("debian", "10.0.0.3", false)]
    [InlineData("worker", "10.0.0.2", false)]
    public void A_node_is_the_same_machine_only_by_its_name_and_its_address(string hostname, string address,
        bool isSame)
    {
        var node = new Node { Hostname = hostname, Description = new NodeDescription { Address = address } };

        Assert.Equal(isSame, new HostIdentity("debian", "debian", ["10.0.0.2"]).Runs(node));
    }

    [Fact]
    public void A_project_keeps_its_files_if_a_service_reads_all_of_its_variables()
    {
        var scene = new DockerScene { Paths = { ["/srv/shop/.env"] = "KEY=hunter2" } };
        var container = scene.AddProject("services: {web: {image: app:1, env_file: .env}}");
        container["Config"]!["Env"]!.AsArray().Add("KEY=hunter2");

        Assert.Contains(StackReview.ChangesFile, scene.Review().Review.Files.Keys);
    }

    [Fact]
    public void Only_the_move_fixes_the_digest_of_a_project_and_expose_gets_no_note()
    {
        var (scene, digest) = (new DockerScene(), $"sha256:{new string('a', 64)}");
        scene.UsedImage["RepoDigests"] = new JsonArray($"app@{digest}");
        scene.AddProject("services: {web: {image: app:1, expose: [80]}}")["Config"]!["ExposedPorts"] =
            new JsonObject { ["80/tcp"] = new JsonObject() };

        var (review, spec) = scene.Review();

        Assert.Empty(review.Notes);
        Assert.DoesNotContain("image:", Encoding.UTF8.GetString(review.Files[StackReview.ChangesFile].Content));
        Assert.Equal(digest, new MovingStack(review.Plan, spec, "/m").Digests["web"]);
        spec.Services[0].Container.Image = "app:2";
        Assert.Empty(new MovingStack(review.Plan, spec, "/m").Digests);
    }

    [Fact]
    public void A_built_service_names_its_image_so_that_an_apply_needs_no_sources()
    {
        var scene = new DockerScene();
        scene.UsedImage["RepoTags"] = new JsonArray("shop-web:latest");
        scene.AddProject("services: {web: {build: .}}")["Config"]!["Image"] = "shop-web";

        var changes = scene.Review().Review.Files[StackReview.ChangesFile].Content;

        Assert.Contains("image: shop-web", Encoding.UTF8.GetString(changes));
    }

    [Fact]
    public void The_data_of_a_stack_that_has_moved_is_not_called_left_behind()
    {
        var scene = new DockerScene();
        var container = scene.AddProject("services: {web: {image: app:1}}", "shop_data:/data");
        var planned = scene.Review().Review.Plan.Data;
        container["State"]!["Running"] = false;

        Assert.Single(scene.Facts().Data.DescribeLeft());
        Assert.Empty(scene.Facts().Data.DescribeLeft(planned));
    }

    [Fact]
    public void A_database_in_a_single_file_goes_into_a_volume()
    {
        var scene = new DockerScene { Paths = { ["/srv/rows"] = "SQLite format 3\0" } };
        scene.AddContainer("one", "web", "/srv/rows:/rows");

        Assert.Equal(MountType.Volume, scene.Review("containers-one").Spec.Services[0].Container.Mounts[0].Type);
    }

    [Fact]
    public void A_mounted_file_of_variables_arrives_unchanged()
    {
        var scene = new DockerScene { Paths = { ["/srv/shop/.env"] = "KEY=hunter2" } };
        scene.AddProject(
            "services: {web: {image: app:1, volumes: ['./.env:/app/.env:ro']}}", "/srv/shop/.env:/app/.env:ro");

        var review = scene.Review().Review;

        Assert.Contains(StackReview.ChangesFile, review.Files.Keys);
        Assert.Equal("KEY=hunter2"u8.ToArray(), review.Files[review.Plan.Data.Single().Target].Content);
    }

    [Fact]
    public void A_name_from_a_Docker_host_cannot_leave_the_directory()
    {
        var root = Directory.CreateTempSubdirectory();
        using (var directory = new MigrationDirectory(root.FullName))
            Assert.Throws<RefusedException>(() => directory.Write("shop", "files/../../other", StackFile.Of("")));
        root.Delete(recursive: true);
    }
}
