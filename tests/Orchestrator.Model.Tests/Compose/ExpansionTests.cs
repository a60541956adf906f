using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Small files cannot fill the memory of the program that loads them.</summary>
public sealed class ExpansionTests
{
    private static readonly string Large = new string('a', 400_000);

    [Fact]
    public void Variables_that_double_each_other_are_refused()
    {
        var lines = Repeat(23, i => $"V{i + 1}=${{V{i}}}${{V{i}}}\n");

        AssertRefused(Services(1, "init: true"), (".env", $"V0=0123456789\n{lines}"));
    }

    [Theory]
    [InlineData("environment: {A: '$BIG'}"), InlineData("environment: [BIG]"), InlineData("env_file: .env")]
    [InlineData("label_file: .env"), InlineData("build: {args: [BIG]}"), InlineData("security_opt: ['seccomp=p.json']")]
    [InlineData("ports: ['1-20000']")]
    public void Many_services_with_a_large_value_are_refused(string keys) =>
        AssertRefused(Services(100, keys), (".env", $"BIG={Large}"), ("p.json", $"{{\"a\": \"{Large}\"}}"));

    [Theory]
    [InlineData("labels: {a: *big}"), InlineData("extends: base"), InlineData("volumes: ['v:/v']")]
    public void Many_uses_of_a_large_text_are_refused(string keys) => AssertRefused(
        $"x-big: &big {Large}\nvolumes: {{v: {{driver_opts: {{type: nfs, device: a, o: *big}}}}}}\n"
        + $"{Services(100, keys)}  base: {{image: a, command: [*big]}}\n");

    [Fact]
    public void Steps_and_sidecars_count_with_all_that_they_inherit()
    {
        var steps = $"env_file: .env, pre_start: [{Repeat(20, _ => "{command: a},")}]";

        AssertRefused(Services(5, steps), (".env", $"BIG={Large}"));
        AssertRefused($"{Services(100, "volumes_from: [base]")}  base: {{image: a, volumes: ['/a:/{Large}']}}");
    }

    [Fact]
    public void Many_secrets_from_one_file_are_refused() => AssertRefused(
        $"{Services(1, "init: true")}secrets: {{{Repeat(100, i => $"s{i}: {{file: big}},")}}}", ("big", Large));

    [Fact]
    public void Many_hosts_with_large_options_are_refused() => AssertRefused(
        $"x-headers: &headers {{{Repeat(50, i => $"h{i}: {Large[..8000]},")}}}\n" + Services(
            1, $"x-orc-http: {{port: 80, request_headers: *headers, host: [{Repeat(99, i => $"h{i}.test,")}]}}"));

    [Fact]
    public void Many_errors_that_each_list_all_services_are_refused() => AssertRefused(
        $"services:\n{Repeat(3000, i => $"  service-{i}: {{extends: nothing}}\n")}");

    [Fact]
    public void A_large_stack_with_one_file_for_all_services_passes()
    {
        var variables = Repeat(100, i => $"VARIABLE_{i}=a value of the usual length\n");

        var files = ComposeFiles.Of(("compose.yaml", Services(1000, "env_file: .env")), (".env", variables));

        Assert.Empty(files.Load().Errors);
    }

    private static void AssertRefused(string compose, params IEnumerable<(string, string)> files)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();

        var errors = ComposeFiles.Of([("compose.yaml", compose), .. files]).Load().Errors;

        Assert.Contains(errors, error => error.Line > 0 && error.Message.Contains("grows beyond 16 MiB"));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 250_000_000);
    }

    private static string Services(int count, string keys) =>
        $"services:\n{Repeat(count, i => $"  s{i}: {{image: a, {keys}}}\n")}";

    private static string Repeat(int count, Func<int, string> text) =>
        string.Concat(Enumerable.Range(0, count).Select(text));
}
