using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests HTTP routes. Every node must answer requests from outside by their host and path.</summary>
public sealed class HttpTests(Lab lab) : LabTest
{
    // The service accepts an upgrade and returns all data, as a WebSocket server could.
    private const string Echo = """
        while read -r line; do [ "$line" = "$(printf '\r')" ] && break; done
        printf 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
        exec cat
        """;

    private string Stack(int version) => $$$"""
        name: {{{Name}}}
        services:
          web:
            image: {{{Lab.Registry}}}/busybox:1
            command: ["sh", "-c", "mkdir -p /tmp/w/app && echo web > /tmp/w/index.html && echo below > /tmp/w/app/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            init: true
            environment: ["VERSION={{{version}}}"]
            x-orc-http: {host: shop.test, port: 8000}
            x-orc-probes: {readiness: {http: ":8000/"}}
            deploy: { replicas: 4, update_config: { parallelism: 2 } }
          api:
            image: {{{Lab.Registry}}}/busybox:1
            command: ["sh", "-c", "mkdir -p /tmp/w/api && echo api > /tmp/w/api/index.html && exec httpd -f -p 9000 -h /tmp/w"]
            init: true
            x-orc-http: [{host: shop.test, path: /api, port: 9000}, {host: one.test, path: /api, port: 9000, tls: one}, {host: two.test, path: /api, port: 9000, tls: two}]
            x-orc-probes: {readiness: {tcp: 9000}}
          live:
            image: {{{Lab.Registry}}}/busybox:1
            command: [nc, -ll, -p, "7000", -e, sh, /echo.sh]
            init: true
            configs: [{source: echo, target: /echo.sh}]
            x-orc-http: {host: shop.test, path: /live, port: 7000}
            x-orc-probes: {readiness: {tcp: 7000}}
        secrets: { one: { file: ./one.pem }, two: { file: ./two.pem } }
        configs: { echo: { file: ./echo.sh } }
        """;

    [Fact]
    public async Task Every_node_answers_by_host_and_path_and_loses_no_request_while_the_service_is_updated()
    {
        await WriteCertificateAsync("one");
        await WriteCertificateAsync("two");
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "echo.sh"), Echo, TestContext.Current.CancellationToken);
        // Another program has the port on one node. This is reported, and the port is opened when the program ends.
        var foreign = lab.ScriptAsync("run", "agent3", "busybox", "nc", "-l", "-p", "80", "-e", "true");
        await Wait.UntilAsync("the foreign program", async () => (await lab.ScriptAsync(
            "run", "agent3", "grep", "-q", ":0050 ", "/proc/net/tcp", "/proc/net/tcp6")).ExitCode == 0);
        var applying = lab.ApplyAsync(Stack(1));
        await Wait.UntilAsync("`node ls` to report the fault", async () =>
            (await lab.OrcAsync("node", "ls")).Error.Contains(
                "agent3: HTTP routes do not work on port 80, which cannot be opened: another program on this machine "
                + "uses it", StringComparison.Ordinal));
        await AskAsync("agent3", "http://ends-the-program.test/");
        await foreign;
        (await applying).Succeeded();

        foreach (var agent in Lab.Agents)
        {
            await Wait.UntilAsync($"{agent} to answer", async () =>
                await AskAsync(agent, "http://shop.test/") == "web");
            Assert.Equal("below", await AskAsync(agent, "http://shop.test/app/"));
            Assert.Equal("api", await AskAsync(agent, "http://shop.test/api/"));
            Assert.Equal("404: no route for other.test/", await AskAsync(agent, "http://other.test/"));
            foreach (var host in (string[])["one", "two"])
                await Wait.UntilAsync(async () => await AskAsync(agent, $"https://{host}.test/api/", "-k") == "api");
            // Each certificate is its own authority, so curl accepts it only for its own name.
            Assert.Equal(
                "api", await AskAsync(agent, "https://one.test/api/", "--cacert", Path.Combine(lab.Laptop, "one.pem")));
            Assert.Equal("api",
                await AskAsync(agent, "http://two.test/api/", "-L", "--cacert", Path.Combine(lab.Laptop, "two.pem")));
            Assert.Equal("hello", await EchoAsync(agent));
        }
        // The report ends with the node's next heartbeat.
        await Wait.UntilAsync("`node ls` to report no fault", async () =>
            (await lab.OrcAsync("node", "ls")).Error.Length == 0);

        var requests = await StartRequestsAsync(Lab.Agents);
        (await lab.ApplyAsync(Stack(2))).Succeeded();
        await Task.WhenAll(requests.Select(r => r.AssertNoneFailedAsync()));
        await lab.RemoveStackAsync(Name);
        await Wait.UntilAsync("port 80 to be closed", async () => await AskAsync("agent1", "http://shop.test/") == "");
    }

    [Fact, Slow(Part.Cluster)]
    public async Task No_request_is_lost_while_agents_are_killed_and_restarted()
    {
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: ["sh", "-c", "mkdir -p /tmp/w && echo web > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
                init: true
                x-orc-http: {host: shop.test, port: 8000}
                deploy: {replicas: 2}
            """)).Succeeded();
        string[] agents = ["agent1", "agent2"];
        foreach (var agent in agents)
            await Wait.UntilAsync($"{agent} to answer", async () =>
                await AskAsync(agent, "http://shop.test/") == "web");

        var requests = await StartRequestsAsync(agents);
        await lab.AllowSlowRestartsAsync();
        foreach (var agent in agents)
        {
            (await lab.ScriptAsync("kill", agent)).Succeeded();
            Assert.Equal("web", await AskAsync(agent, "http://shop.test/"));
            (await lab.ScriptAsync("start", agent)).Succeeded();
        }
        await Task.WhenAll(requests.Select(r => r.AssertNoneFailedAsync()));

        await lab.RemoveStackAsync(Name);
        // A restarted agent can close the port only if it has found its HTTP process again.
        foreach (var agent in agents)
            await Wait.UntilAsync($"{agent} to close port 80", async () =>
                await AskAsync(agent, "http://shop.test/") == "");
    }

    [Fact]
    [AfterGate]
    public async Task A_certificate_is_ordered_from_an_authority_that_asks_a_node_for_the_proof()
    {
        await WriteCertificateAsync("authority", IPAddress.Parse("10.99.0.254"));
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, "pebble.json"), $$$"""
            {"pebble": {"listenAddress": "10.99.0.254:14000", "managementListenAddress": "10.99.0.254:15000", "httpPort": 80, "tlsPort": 443,
             "certificate": "{{{lab.Laptop}}}/authority.pem", "privateKey": "{{{lab.Laptop}}}/authority.pem"}}
            """, TestContext.Current.CancellationToken);
        // All names lead to the same node, which is not the leader.
        var programs = lab.ScriptAsync("run", "client", "sh", "-c", $$"""
            pebble-challtestsrv -defaultIPv4 {{Lab.Address("agent2")}} -defaultIPv6 "" -dns01 10.99.0.254:8053 -http01 "" -https01 "" -tlsalpn01 "" -management 127.0.0.1:8055 & names=$!
            PEBBLE_VA_NOSLEEP=1 pebble -config {{lab.Laptop}}/pebble.json -dnsserver 10.99.0.254:8053 & authority=$!
            until [ -e {{lab.Laptop}}/pebble-stop ]; do sleep 0.1; done
            kill $names $authority
            """);
        try
        {
            var root = Path.Combine(lab.Laptop, "issuer.pem");
            await Wait.UntilAsync("the authority", async () => (await lab.ScriptAsync(
                "run", "client", "curl", "-sko", root, "https://10.99.0.254:15000/roots/0")).ExitCode == 0);
            (await lab.OrcAsync("cluster", "set", "acme-directory=https://10.99.0.254:14000/dir",
                $"acme-root={lab.Laptop}/authority.pem")).Succeeded();
            (await lab.ApplyAsync($$"""
                name: {{Name}}
                services:
                  web:
                    image: {{Lab.Registry}}/busybox:1
                    command: ["sh", "-c", "mkdir -p /tmp/w && echo auto > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
                    init: true
                    x-orc-http: {host: auto.test, port: 8000, tls: auto}
                """)).Succeeded();
            foreach (var agent in Lab.Agents)
                await Wait.UntilAsync($"{agent} to have the certificate", async () =>
                    await AskAsync(agent, "http://auto.test/", "-L", "--cacert", root) == "auto");
            await lab.RemoveStackAsync(Name);
        }
        finally
        {
            File.Create(Path.Combine(lab.Laptop, "pebble-stop")).Dispose();
            await programs;
            await lab.OrcAsync("cluster", "set", "acme-directory=", "acme-root=");
        }
    }

    private Task WriteCertificateAsync(string name, IPAddress? address = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}.test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"{name}.test");
        if (address is not null)
            names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        return File.WriteAllTextAsync(Path.Combine(lab.Laptop, $"{name}.pem"),
            $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    /// <summary>Sends a request to the node as if DNS had returned its address.</summary>
    private async Task<string> AskAsync(string agent, string address, params string[] options) =>
        (await lab.ScriptAsync("run", ["client", "curl", "-sS", "--max-time", "5", "--connect-to", $"::{Lab.Address(agent)}:", .. options, address])).Output.Trim();

    private async Task<string> EchoAsync(string agent)
    {
        var talk = $$"""
            exec 3<>/dev/tcp/{{Lab.Address(agent)}}/80
            printf 'GET /live HTTP/1.1\r\nHost: shop.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n' >&3
            while read -r -t 5 line <&3 && [ "$line" != $'\r' ]; do :; done
            echo hello >&3
            read -r -t 5 line <&3 && echo "$line"
            """;
        return (await lab.ScriptAsync("run", "client", "bash", "-c", talk)).Output.Trim();
    }

    private Task<RequestLoop[]> StartRequestsAsync(IEnumerable<string> agents) => Task.WhenAll(
        agents.Select(agent => RequestLoop.StartAsync(lab, Lab.Url(agent, 80), "laptop", "-H", "Host: shop.test")));
}
