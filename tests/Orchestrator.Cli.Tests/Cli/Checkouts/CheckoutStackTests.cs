using Google.Protobuf;
using Orchestrator.Cli;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Checkouts;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose.Loading;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Checkouts;

/// <summary>Runs without the sandbox, so each refusal here is a second guard.</summary>
public sealed class CheckoutStackTests : IDisposable
{
    private const string Marker = "m4rk3r", Web = "services:\n  web:\n    image: app\n    ";

    private readonly string _top = Directory.CreateTempSubdirectory("orc-checkout-").FullName;
    private readonly SecretMask _mask = new SecretMask();
    private readonly ReadStack _stack = new ReadStack { Directory = "shop", Name = "shop" };

    private readonly SourceStepOrder _order = new SourceStepOrder
    {
        Settings = new GitSettings(), DigestKey = ByteString.CopyFromUtf8("key"),
    };

    public static TheoryData<string> Keys =>
    [
        Web + "env_file: PATH/vars.env",
        Web + "env_file: [{path: PATH/vars.env, required: false}]",
        Web + "label_file: PATH/vars.env",
        Web + "extends: {file: PATH/compose.yaml, service: far}",
        Web + "security_opt: ['seccomp=PATH/seccomp.json']",
        Web + "secrets: [s]\nsecrets: {s: {file: PATH/vars.env}}",
        Web + "configs: [c]\nconfigs: {c: {file: PATH/vars.env}}",
        Web + "build: PATH",
        Web + "build: {context: ., dockerfile: PATH/Dockerfile}",
        Web + "build: {context: ., additional_contexts: {more: PATH}}",
        "include: [PATH/compose.yaml]",
        "include: [{path: inner.yaml, env_file: PATH/vars.env}]",
    ];

    private string Root => $"{_top}/repository";

    public void Dispose() => Directory.Delete(_top, recursive: true);

    [Theory]
    [MemberData(nameof(Keys))]
    public void No_key_reads_a_file_outside_the_checkout(string compose)
    {
        PlantMarkers();
        Link("shop/relative", "../../node");
        Link("absolute", $"{_top}/node");
        Write(".dockerignore", "");
        Write("shop/.dockerignore", "relative");
        (string, string)[] ways =
        [
            ($"{_top}/node", "is outside the repository"), ("../../node", "is outside the repository"),
            ("./relative", "the link shop/relative leaves"), ("../absolute", "the link absolute leaves"),
        ];
        foreach (var (path, reason) in ways)
        {
            Write("shop/compose.yaml", compose.Replace("PATH", path, StringComparison.Ordinal));
            Assert.Contains(reason, Errors());
            Assert.DoesNotContain(Marker, Errors());
        }
    }

    [Theory]
    [InlineData("volumes: ['../../node:/node']", "is outside the repository")]
    [InlineData("volumes: ['./files:/files:ro']", "the link shop/files/out leaves")]
    [InlineData("build: files", "name it in .dockerignore")]
    [InlineData("build: https://forge.test/app.git", "as a submodule")]
    [InlineData("build: {context: ., additional_contexts: {more: 'git@forge.test:a/b.git'}}", "as a submodule")]
    [InlineData("build: {context: ., ssh: [default]}", "build.secrets")]
    [InlineData("env_file: circle", "form a circle")]
    [InlineData("env_file: to-module/vars.env", "no module here")]
    [InlineData("volumes: ['../module:/m:ro']", "no module here")]
    [InlineData("env_file: cut.env", "lacks the data to decrypt")]
    public void A_stack_fails_by_what_it_reads(string key, string reason)
    {
        Write("shop/files/Dockerfile", "FROM base");
        Write("shop/cut.env", $"A=ENC[AES256_GCM,data:AAAA,iv:{new string('A', 43)}=,tag:AA==,type:str]");
        Link("shop/files/out", "../../../node");
        Link("shop/circle", "circle");
        Link("shop/to-module", "../module");
        _order.Unreadable["module"] = "no module here";
        Write("shop/compose.yaml", Web + "init: true");
        Assert.Equal("", Errors());

        Write("shop/compose.yaml", Web + key);

        Assert.Contains(reason, Errors());
    }

    [Fact]
    public void The_compose_file_is_neither_outside_nor_above_the_stack()
    {
        PlantMarkers();
        Write("compose.yaml", Web + "init: true");
        Assert.Contains("there is no such file", Errors());

        Write("shop/.env", $"COMPOSE_FILE={_top}/node/compose.yaml");

        Assert.Contains("is outside the repository", Errors());
    }

    [Fact]
    public void The_order_names_the_stack_and_the_process_gives_no_variable()
    {
        Write("shop/compose.yaml", "name: bank\n" + Web + "environment: [PATH, 'A=${PATH:-none}']");

        var result = Load();

        Assert.Equal("shop", result.Spec!.Name);
        Assert.Contains(result.Warnings, each => each.Message.Contains("calls this stack", StringComparison.Ordinal));
        Assert.DoesNotContain("/bin", $"{result.Spec}");
    }

    [Theory]
    [InlineData("mem_limit: $SECRET", "hunter-two")]
    [InlineData("ports: ['$SECRET']", "hunter:two")]
    [InlineData("label_file: $SECRET", "hunter-two")]
    [InlineData("mem_limit: $SECRET", "hu")]
    public void An_error_quotes_no_decrypted_value(string key, string value)
    {
        Write("shop/.env", $"SECRET={value}\n");
        Write("shop/compose.yaml", Web + key);
        _order.Decrypted.Add("shop/.env");

        var error = _mask.Apply(Errors());

        Assert.Contains("***", error);
        Assert.DoesNotMatch("hunter|two|\"hu\"", error);
    }

    [Theory]
    [InlineData("README.md", "text", false)]
    [InlineData("bank/compose.yaml", "broken: [", false)]
    [InlineData("shop/notes.md", "text", false)]
    [InlineData("shop/app/ignored.log", "text", false)]
    [InlineData("shop/.env", "# a comment\nTAG=1\nUNUSED=2", false)]
    [InlineData("shop/.env", "TAG=2", true)]
    [InlineData("shop/app/main.py", "changed", true)]
    [InlineData("shop/app/new.py", "", true)]
    [InlineData("shop/Dockerfile", "FROM other", true)]
    [InlineData("shop/conf/site.conf", "changed", true)]
    [InlineData("shared/password", "changed", true)]
    [InlineData("shared/lib/code.py", "changed", true)]
    [InlineData("shop/compose.override.yaml", "services: {web: {build: {args: [A=1]}}}", true)]
    public void The_digest_covers_exactly_what_the_stack_reads(string file, string text, bool changes)
    {
        string[] names = ["shop/app/main.py", "shop/conf/site.conf", "shared/password", "shared/lib/code.py"];
        foreach (var name in names)
            Write(name, "first");
        Write("shop/Dockerfile", "FROM base");
        Write("shop/app/.dockerignore", "*.log");
        Write("shop/.env", "TAG=1");
        Write("shop/compose.yaml", Web + "build: {context: app, dockerfile: ../Dockerfile, "
            + "additional_contexts: {lib: ../shared/lib}}\n    environment: [T=$TAG]\n    volumes: ['./conf:/c:ro']\n"
            + "    secrets: [s]\nsecrets: {s: {file: ../shared/password}}");
        Assert.Equal("", Errors());
        var before = Digest();

        Write(file, text);

        Assert.Equal(changes, before != Digest());
    }

    [Fact]
    public void The_digest_of_invalid_files_follows_the_error_and_the_key()
    {
        Write("shop/compose.yaml", Web + "env_file: missing.env\n    restart: never");
        var first = Digest();
        Write("README.md", "text");
        Assert.Equal(first, Digest());
        Write("shop/missing.env", "");
        var second = Digest();
        _order.DigestKey = ByteString.CopyFromUtf8("other");

        Assert.Distinct([first, second, Digest()]);
    }

    [Theory]
    [InlineData("environment: [A=$A, 'B=${B:-b}', C]", "A")]
    [InlineData("user: ${A:?}", "A")]
    [InlineData("env_file: stack.env", "stack.env")]
    [InlineData("volumes: ['~/data:/data']", "HOME")]
    [InlineData("secrets: [s]\nsecrets: {s: {environment: A}}", "A")]
    [InlineData("secrets: [db-key]\nsecrets: {db-key: {file: key.txt}}", "SECRET_DB_KEY")]
    public void A_variable_of_the_source_gives_what_the_repository_lacks(string key, string missing)
    {
        Write("shop/compose.yaml", Web + key);
        Assert.Equal(missing, Assert.Single(Load().Missing).Name);
        var before = Digest();

        _order.Variables.Add(new GitVariable { Name = missing, Value = "/hunter2" });

        Assert.Equal(("", 0), (Errors(), Load().Missing.Count));
        Assert.NotEqual(before, Digest());
        Assert.Equal("got ***", _mask.Apply("got /hunter2"));
    }

    [Theory]
    [InlineData(".env", "shop", true)]
    [InlineData(".env", "", false)]
    [InlineData("../.env", "", true)]
    [InlineData("../.env", "bank", false)]
    [InlineData("[{path: .env, required: false}]", "shop", true)]
    [InlineData("[{path: local.env, required: false}]", "shop", false)]
    public void Only_variables_that_are_meant_for_a_missing_file_replace_it(string file, string stack, bool replaces)
    {
        _order.Settings.Directory = "*";
        _order.Variables.Add(new GitVariable { Stack = stack, Name = "A", Value = "a$b'" });
        Write("shop/compose.yaml", $"{Web}env_file: {file}");

        Assert.Equal(replaces ? "a$b'" : null, Load().Spec?.Services[0].Container.Environment.GetValueOrDefault("A"));
    }

    [Theory]
    [InlineData("", false), InlineData("build/*\n!all.env\n.env", false)]
    [InlineData("*.env\r\n", true), InlineData("/shared/", true), InlineData("**/shared/all.env", true)]
    public void The_variables_replace_a_missing_file_only_if_Git_ignores_it(string ignored, bool isReplaced)
    {
        Write(".gitignore", ignored);
        Write("shop/compose.yaml", Web + "env_file: ../shared/all.env");
        _order.Variables.Add(new GitVariable { Name = "A", Value = "secret" });

        Assert.Equal(isReplaced, Load().Spec is not null);
    }

    [Theory, InlineData("", "other.env"), InlineData("*.env", "wbe.env")]
    public void A_misspelled_file_of_the_stack_gets_no_variables(string ignored, string name)
    {
        Write(".gitignore", ignored);
        Write("shop/web.env", "MODE=1");
        Write("shop/compose.yaml", $"{Web}env_file: {name}");
        _order.Variables.Add(new GitVariable { Name = "A", Value = "secret" });

        Assert.Contains("there is no file", Errors());
    }

    [Fact]
    public void A_context_lacks_the_decrypted_files_and_their_contents()
    {
        Write("shop/app/main.py", "code");
        Write("shop/app/conf/keys.yaml", Marker);
        Link("shop/linked", "app");
        _order.Decrypted.Add(["shop/app/conf/keys.yaml", "shop/main.py"]);
        var whole = new ContextOpener(Stream.Null, null, TimeProvider.System).OpenDirectory($"{Root}/shop/linked");

        var context = whole.Without(new CheckoutFiles(Root, _order, _mask).FindDecrypted($"{Root}/shop/linked"));

        Assert.All([context.Read(IgnoreRules.None), context.ReadSome!(IgnoreRules.None, WantedPaths.All)], source =>
        {
            Assert.Equal(["conf", "main.py"], source.Files.Select(file => file.Path.ToStringUtf8()));
            Assert.False(source.Has(whole.Read(IgnoreRules.None).Files[1].Digest));
        });
    }

    [Fact]
    public void A_link_may_lead_anywhere_in_the_repository()
    {
        Write("common/templates/page.html", "text");
        Link("shop/templates", "../common/templates");
        Write("shop/compose.yaml", Web + "volumes: ['./templates:/t:ro']");

        var offered = Assert.Single(new OfferedProject(Load()).Offer.Paths);

        Assert.Equal("", offered.Problem);
        Assert.Contains("page.html", offered.Archive.ToStringUtf8());
        Assert.Equal("/repository/common/templates", Load().ProjectPaths[0].InRepository);
    }

    private void PlantMarkers()
    {
        Write("../node/vars.env", $"A={Marker}");
        Write("../node/seccomp.json", $$"""{"defaultAction": "{{Marker}}"}""");
        Write("../node/Dockerfile", $"FROM {Marker}");
        Write("../node/compose.yaml", $"services: {{far: {{image: {Marker}}}}}");
        Write("shop/inner.yaml", "services: {inner: {image: app}}");
        Write("shop/Dockerfile", "FROM base");
    }

    private string Digest() => Convert.ToHexString(StackDigest.Of(_order, _stack, Root));

    private ComposeResult Load() =>
        new CheckoutStack(new CheckoutFiles(Root, _order, _mask), _order.Settings, _stack).Load(() => "");

    private string Errors()
    {
        try
        {
            return string.Join('\n', Load().Errors);
        }
        catch (RefusedException refused)
        {
            return refused.Message;
        }
    }

    private void Write(string name, string text) => File.WriteAllText(Prepare(name), text);

    private void Link(string name, string target) => File.CreateSymbolicLink(Prepare(name), target);

    private string Prepare(string name)
    {
        var path = Path.GetFullPath(name, Root);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
