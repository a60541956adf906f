using System.Text;
using DotNet.Testcontainers.Builders;

var image = args[0];
await using var network = new NetworkBuilder().WithLabel("clients", "test").Build();
var builder = new ContainerBuilder(image).WithNetwork(network).WithLabel("clients", "test");
await using var server = builder
    .WithNetworkAliases("pages")
    .WithPortBinding(8080, assignRandomHostPort: true)
    .WithResourceMapping("before the start"u8.ToArray(), FilePath.Of("/www/early"))
    .WithCommand("sh", "-c", "echo serving; exec httpd -f -p 8080 -h /www")
    .WithWaitStrategy(Wait.ForUnixContainer()
        .UntilMessageIsLogged("serving")
        .UntilInternalTcpPortIsAvailable(8080)
        .UntilHttpRequestIsSucceeded(request => request.ForPort(8080).ForPath("/early")))
    .Build();
await server.StartAsync();

using var http = new HttpClient();
var page = new UriBuilder("http", server.Hostname, server.GetMappedPublicPort(8080), "early").Uri;
Expect("before the start", await http.GetStringAsync(page));

var result = await server.ExecAsync(["sh", "-c", "printf out; printf err >&2; printf made >/made; exit 3"]);
Expect("out err 3", $"{result.Stdout} {result.Stderr} {result.ExitCode}");
Expect("made", Encoding.UTF8.GetString(await server.ReadFileAsync("/made")));

await server.CopyAsync("after the start"u8.ToArray(), "/www/late");
await using var client = builder.WithCommand("sleep", "600").Build();
await client.StartAsync();
Expect("after the start", (await client.ExecAsync(["wget", "-qO-", "http://pages:8080/late"])).Stdout);

static void Expect(string expected, string actual)
{
    if (actual != expected)
    {
        throw new InvalidOperationException($"The result is \"{actual}\" instead of \"{expected}\".");
    }
}
