using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A variable that empties or cuts a value stops the apply, unless the file gives it a default.</summary>
public sealed class LostValueTests
{
    private const string Value = "127.0.0.1";

    private readonly RiskyCluster _shop = new RiskyCluster();

    public static TheoryData<string> Optional =>
    [
        "environment: {MODE: '${V}'}", "environment: ['MODE=$V']", "environment: [V]", "environment: {V: }",
        "environment: {MODE: '${PASSED_ON}'}", "env_file: mode.env", "environment: {KEYBOARD: '${V}'}",
        "environment: {TOKEN_TTL: '${V}'}", "environment: {SMTP_PASSWORD: '${V}', SMTP_HOST: '', SMTP_PORT: 25}",
    ];

    public static TheoryData<string> Needed =>
    [
        "environment: {PASSWORD: '${V}'}", "environment: ['apiKey=${V}']", "environment: {DB_PASS: '${PASSED_ON}'}",
        "environment: ['URL=postgres://app:${V}@db']", "environment: {URL: '${BUILT}'}", "env_file: secret.env",
        "command: redis-server --requirepass $V", "labels: {auth: 'admin:${V}'}", "healthcheck: {test: 'check ${V}'}",
        "ports: ['${V}:8080:80']", "ports: [{target: 80, published: 80, host_ip: '${V}'}]", "dns: '${V}'",
        "tmpfs: ['/run/a${V}']", "post_start: [{command: 'login ${V}'}]", "environment: {TOKEN: '${V:-${W}}'}",
        "environment: {SMTP_PASSWORD: '${V}', SMTP_HOST: mail}", "environment: {GITHUB_WEBHOOK_SECRET: '${V}'}",
    ];

    [Theory, MemberData(nameof(Optional)), MemberData(nameof(Needed))]
    public void A_value_that_loses_its_variable_is_a_risk_once(string keys)
    {
        foreach (var shell in new[] { "", "V=" })
        {
            Assert.Empty(Apply(keys, $"V={Value}"));

            var risk = Assert.Single(Apply(keys, shell));

            Assert.Equal(FindingKind.LostValue, risk.Kind);
            Assert.DoesNotContain(Value, risk.Describe(), StringComparison.Ordinal);
            Assert.Empty(Apply($"{keys}, user: app", shell));
        }
    }

    [Theory, MemberData(nameof(Needed))]
    public void A_first_apply_stops_at_a_secret_and_at_a_part_of_a_value(string keys)
    {
        Assert.Equal(FindingKind.LostValue, Assert.Single(Apply(keys)).Kind);
        Assert.Single(new RiskyCluster().Apply(Project(keys), "V="));
    }

    [Theory, MemberData(nameof(Optional))]
    public void A_first_apply_spares_a_whole_variable_that_is_no_secret(string keys)
    {
        Assert.Empty(Apply(keys));
        Assert.Empty(Apply(keys, "V="));
    }

    [Theory]
    [InlineData("environment: [JWT_SECRET]", 0), InlineData("environment: [ADMIN_PASSWORD]", 1)]
    [InlineData("command: 'serve ${LEFT_EMPTY}'", 0), InlineData("ports: ['${LEFT_EMPTY}:80:80']", 1)]
    public void A_first_apply_takes_what_the_author_has_left_out_unless_it_opens_something(string keys, int risks) =>
        Assert.Equal(risks, Apply(keys).Count);

    [Theory]
    [InlineData("environment: {PASSWORD: '${V:-}'}"), InlineData("command: 'serve ${V-}'")]
    [InlineData("environment: {PASSWORD: '${OPTIONAL}'}"), InlineData("command: 'serve ${V:+--on}'")]
    public void An_empty_default_lets_a_variable_come_and_go(string keys)
    {
        foreach (var shell in new[] { "", "V=1", "", "V=1", "V=" })
            Assert.Empty(Apply(keys, shell));
    }

    [Fact]
    public void A_variable_that_was_optional_is_a_risk_at_a_new_place()
    {
        Apply("environment: {MODE: '${V}', PASSWORD: written}");

        Assert.Single(Apply("environment: {MODE: '${V}', PASSWORD: '${V}'}"));
        Assert.Single(Apply("environment: {MODE: '${V}', PASSWORD: '${V}'}, ports: ['${V}:80:80']"));
    }

    [Fact]
    public void A_release_beside_an_accepted_gap_is_no_risk()
    {
        Apply("command: 'serve --debug ${V}', ports: ['${V}:80:80', '81:81']");

        Assert.Empty(Apply("command: 'serve ${V}', ports: ['${V}:80:80'], environment: {NEW: '${NEW}'}"));
    }

    [Fact]
    public void A_place_that_the_stack_does_not_use_is_no_risk()
    {
        const string file = """
            x-unused: {PASSWORD: '${V}'}
            services:
              app: {image: app, environment: ['PASSWORD=${V}']}
              debug: {image: 'tool:${V}', profiles: [debug]}
            """;

        Assert.Empty(_shop.Apply(ComposeFiles.Of(
            ("a.yaml", file), ("b.yaml", "services: {app: {environment: {PASSWORD: written}}}"), (".env", "A=a${V}"))));
    }

    [Fact]
    public void A_name_at_the_top_level_that_loses_a_part_is_a_risk()
    {
        var files = ComposeFiles.Of(
            ("a.yaml", "services: {app: {image: app}}\nnetworks: {default: {name: 'net${V}'}}"));
        _shop.Apply(files, "V=1");

        Assert.Contains("networks.default.name", Assert.Single(_shop.Apply(files)).Problem);
        Assert.Empty(_shop.Apply(files));
    }

    [Fact]
    public void A_stack_without_a_record_keeps_its_gaps_but_loses_no_value()
    {
        const string keys = "environment: {PASSWORD: '${V}', MODE: '${MODE}'}";
        _shop.Apply(Project(keys), "MODE=on", put => put.Project = null);

        Assert.Equal("MODE", Assert.Single(Apply(keys)).Subject);
    }

    [Fact]
    public void A_record_that_cannot_tell_an_empty_variable_stops_no_release()
    {
        _shop.Apply(Project("dns: '${V}'"), "V=", put => put.Project = new ProjectRecord { Origins = { ["V"] = "" } });

        Assert.Empty(Apply("dns: '${V}', user: app", "V="));
    }

    private List<ChangeFinding> Apply(string keys, string shell = "") => _shop.Apply(Project(keys), shell);

    private static ComposeFiles Project(string keys) => ComposeFiles.Of(
        ("compose.yaml", $"services: {{app: {{image: app, {keys}}}}}"),
        (".env", "PASSED_ON=${V}\nBUILT=pg://app:${V}@db\nOPTIONAL=${V:-}\nLEFT_EMPTY="),
        ("mode.env", "MODE=${V}\nWRITTEN_PASSWORD="), ("secret.env", "SECRET=${V}"));
}
