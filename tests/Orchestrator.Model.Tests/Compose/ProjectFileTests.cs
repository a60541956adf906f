using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Tests how the compose files of a project and their variables are found.</summary>
public sealed class ProjectFileTests
{
    [Theory]
    [InlineData("", "compose.yaml compose.override.yaml")]
    [InlineData("a.yml:b.yml", "a.yml b.yml")]
    public void COMPOSE_FILE_or_the_usual_files_are_read_if_none_is_named(string variable, string images)
    {
        var files = ComposeFiles.Of([.. Each("compose.yaml", "compose.override.yaml", "docker-compose.yml", "a.yml", "b.yml"), (".env", variable.Length > 0 ? $"COMPOSE_FILE={variable}" : "")]);
        var result = files.Load(r => r with { Files = [] });
        Assert.Equal(images, string.Join(' ', result.Spec!.Services.Select(s => s.Container.Image)));
    }

    [Fact]
    public void The_separator_of_COMPOSE_FILE_can_be_chosen()
    {
        var environment = new Dictionary<string, string> { ["COMPOSE_FILE"] = "a.yml,b.yml", ["COMPOSE_PATH_SEPARATOR"] = "," };
        Assert.Equal(2, ComposeFiles.Of(Each("a.yml", "b.yml")).Load(r => r with { Files = [], Environment = environment }).Spec!.Services.Count);
    }

    [Fact]
    public void The_project_lies_where_the_first_file_of_COMPOSE_FILE_does()
    {
        var result = ComposeFiles.Of(("prod/compose.yaml", "services: { a: { image: 'a:${TAG}', volumes: ['./data:/data'] } }"), (".env", "COMPOSE_FILE=prod/compose.yaml\nTAG=5")).Load();
        Assert.Equal(("prod", "a:5", "/srv/shop/prod/data"), (result.Spec!.Name, result.Spec.Services[0].Container.Image, result.Spec.Services[0].Container.Mounts[0].Source));
    }

    [Fact]
    public void Without_a_file_in_the_directory_the_nearest_one_above_it_counts_with_its_own_variables()
    {
        var files = ComposeFiles.Of(
            ("compose.yml", "services: { a: { image: 'a:${TAG}-${OWN}', volumes: ['./data:/data'] } }"), ("compose.override.yml", "services: { a: { hostname: over } }"),
            (".env", "TAG=5\nOWN=above"), ("deep/down/.env", "OWN=here"));
        var service = files.Load(r => r with { Directory = "/srv/shop/deep/down" }).Spec!.Services[0];
        Assert.Equal(("a:5-here", "/srv/shop/data", "over"), (service.Container.Image, service.Container.Mounts[0].Source, service.Container.Hostname));
    }

    [Fact]
    public void Docker_Composes_choice_of_two_usual_files_is_read_and_the_other_one_is_named()
    {
        var result = ComposeFiles.Of(("docker-compose.yml", "services: { a: { image: yml } }"), ("docker-compose.yaml", "services: { a: { image: yaml } }")).Load(r => r with { Files = [] });
        Assert.Equal("yml", result.Spec!.Services[0].Container.Image);
        Assert.Equal(
            "docker-compose.yml: is used instead of docker-compose.yaml beside it",
            Assert.Single(result.Warnings).ToString());
    }

    [Theory]
    [InlineData("COMPOSE_ENV_FILES", "one.env,two.env", "2-")]
    [InlineData("COMPOSE_DISABLE_ENV_FILE", "1", "-")]
    [InlineData("COMPOSE_DISABLE_ENV_FILE", "false", "usual-usual")]
    public void The_environment_chooses_the_files_of_variables(string variable, string value, string image)
    {
        var files = ComposeFiles.Of(
            ("compose.yaml", "services: { a: { image: 'x${A:-}-${B:-}' } }"), (".env", "A=usual\nB=usual"), ("one.env", "A=1"), ("two.env", "A=2"));
        var result = files.Load(r => r with { Environment = new Dictionary<string, string> { [variable] = value } });
        Assert.Equal("x" + image, result.Spec!.Services[0].Container.Image);
    }

    [Fact]
    public void A_switch_that_is_neither_on_nor_off_is_an_error() => Assert.Equal(
        "/srv/shop/compose.yaml: COMPOSE_DISABLE_ENV_FILE is \"maybe\"; expected true or false",
        Assert.Single(ComposeFiles.Of(("compose.yaml", "services: { a: { image: a } }"))
            .Load(r => r with { Environment = new Dictionary<string, string> { ["COMPOSE_DISABLE_ENV_FILE"] = "maybe" } }).Errors).ToString());

    [Theory]
    [InlineData("A=#336699", "#336699")]
    [InlineData("A=red # a comment", "red")]
    [InlineData("A=red#1", "red#1")]
    [InlineData("A= # text", "# text")]
    [InlineData("A=\"a\\tb\\0101\\v\"", "a\tbA\v")]
    [InlineData("A='#1' # a comment", "#1")]
    public void A_file_of_variables_reads_as_Docker_Compose_reads_it(string line, string value)
    {
        var result = ComposeFiles.Of(("compose.yaml", "services: { a: { image: a, labels: { it: '${A}' } } }"), (".env", line)).Load();
        Assert.Equal(value, result.Spec!.Services[0].Container.Labels["it"]);
        Assert.Equal(line == "A= # text", result.Warnings.Any(w => w.Line == 1 && w.Field == "A"));
    }

    [Fact]
    public void A_file_of_a_service_can_use_its_environment_and_earlier_files()
    {
        var files = ComposeFiles.Of(
            ("compose.yaml", "services: { a: { image: a, env_file: [one.env, two.env], environment: { HOST: db, GONE: } } }"),
            ("one.env", "PORT=5432\nGONE=1"), ("two.env", "URL=postgres://${HOST}:${PORT}/"));
        var result = files.Load();
        Assert.Equal(("postgres://db:5432/", false), (result.Spec!.Services[0].Container.Environment["URL"], result.Spec.Services[0].Container.Environment.ContainsKey("GONE")));
        var warning = Assert.Single(result.Warnings).Message;
        Assert.Contains("although `env_file` has a value", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void A_variable_that_is_passed_on_and_not_set_is_no_reason_for_a_warning() =>
        Assert.Empty(ComposeFiles.Of(("compose.yaml", "services: { a: { image: a, environment: [ONE, TWO] } }")).Load().Warnings);

    [Fact]
    public void An_error_without_a_line_names_the_first_file() => Assert.Equal(
        ["first.yaml: the stack has no name, and the name of the directory cannot be used for it; add `name:` at the "
            + "top of the file"],
        ComposeFiles.Of(("first.yaml", "services: { a: { image: a } }"), ("over.yaml", "services: { a: { image: b } }")).Load(r => r with { Directory = "/" }).Errors.Select(e => e.ToString()));

    [Fact]
    public void A_missing_compose_file_is_reported() =>
        Assert.Equal("/srv/shop/compose.yaml: there is no such file; name a compose file", Assert.Single(ComposeFiles.Of(("x.yml", "")).Load(r => r with { Files = [] }).Errors).ToString());

    [Fact]
    public void Named_files_of_variables_take_the_place_of_the_usual_one_and_the_environment_wins()
    {
        var files = ComposeFiles.Of(
            ("compose.yaml", "services: { a: { image: '${A:-}-${B:-}-${C:-}-${D:-}', environment: [D] } }"),
            (".env", "A=usual\nD=usual"), ("one.env", "A=1\nB=1\nC=1"), ("two.env", "B=2\nC=${A}2"));
        Assert.Equal("usual---usual", files.Load().Spec!.Services[0].Container.Image);
        var result = files.Load(r => r with { EnvFiles = ["/srv/shop/one.env", "/srv/shop/two.env"], Environment = new Dictionary<string, string> { ["A"] = "env" } });
        Assert.Equal("env-2-env2-", result.Spec!.Services[0].Container.Image);
    }

    [Fact]
    public void A_named_file_of_variables_has_to_be_there() => Assert.Equal(
        "/srv/shop/none.env: there is no such file",
        Assert.Single(ComposeFiles.Of(("compose.yaml", "services: { a: { image: a } }")).Load(r => r with { EnvFiles = ["/srv/shop/none.env"] }).Errors).ToString());

    [Fact]
    public void The_name_of_a_later_file_wins_and_is_a_variable_in_all_of_them() => Assert.Equal(("two", "two"), Named(
        ComposeFiles.Of(("compose.yaml", "name: one\nservices: { a: { image: '${COMPOSE_PROJECT_NAME}' } }"), ("over.yaml", "name: two")).Load()));

    [Fact]
    public void Text_that_looks_like_something_else_stays_text_when_it_is_printed()
    {
        var text = ComposeFiles.Of(("compose.yaml",
            """
            services:
              a:
                image: "5"
                user: "0x1F"
                command: ["true", "null", "~", "1e3", "yes", "a: b", "# no comment", " spaces ", "", "$$HOME", "a\nb\t", "é", "'", "- x", "{}", "*a", "<<", "12:30:45", "a\rb", "a\r\nb\n", "a\Nb", "a\Lb\Pc"]
                environment: { A: "no", B: 5, C: true, D: "$$x${E:-e}" }
                x-own: { keep: [me] }
            """)).Resolved();
        Assert.Contains("x-own:\n      keep:\n        - me\n", text, StringComparison.Ordinal);
        Assert.Contains("D: $$xe\n", text, StringComparison.Ordinal);
        Assert.Contains("C: true\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_printed_file_needs_no_other_file_and_no_variable()
    {
        var files = ComposeFiles.Of(
            ("compose.yaml",
                """
                services:
                  a:
                    image: a
                    profiles: [asked]
                    env_file: { path: ~/a.env }
                    environment: [SET, UNSET, OWN=1]
                    label_file: ~/labels.env
                    labels: { own: "1" }
                  b: { image: b, environment: { SET: , UNSET: } }
                """),
            ("over.yaml", "services: { a: { env_file: [{ path: b.env, required: false }] } }"),
            ("/home/me/a.env", "PRICE='$5'\nOWN=2"), ("b.env", "B=2"), ("/home/me/labels.env", "from=file"));
        var result = files.Load(r => r with { Profiles = ["asked"], Environment = new Dictionary<string, string> { ["HOME"] = "/home/me", ["SET"] = "s" } });
        var text = result.Document!.ToYaml();
        Assert.Equal(
            """
            name: shop
            services:
              a:
                image: a
                environment:
                  B: "2"
                  OWN: "1"
                  PRICE: $$5
                  SET: s
                labels:
                  from: file
                  own: "1"
              b:
                image: b
                environment:
                  SET: s

            """, text);
        Assert.Equal(result.Spec, ComposeFiles.Of(("one.yaml", text)).Load().Spec);
    }

    private static (string, string) Named(ComposeResult result) => (result.Spec!.Name, result.Spec.Services[0].Container.Image);

    private static IEnumerable<(string, string)> Each(params string[] files) =>
        files.Select((f, i) => (f, $"services: {{ s{i}: {{ image: {f} }} }}"));
}
