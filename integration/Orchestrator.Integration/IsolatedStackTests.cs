using Xunit;

namespace Orchestrator.Integration;

/// <summary>Stacks with <c>x-orc-isolation</c> on a real cluster.</summary>
public sealed class IsolatedStackTests(Lab lab) : LabTest
{
    private const string Bin = "/usr/lib/postgresql/15/bin";

    private const string App = """
        import flask, os, socket
        app = flask.Flask("app")
        open("/data/versions", "a").write(os.environ["VERSION"])
        @app.get("/")
        def page():
            socket.create_connection(("db", 5432)).close()
            return open("/run/secrets/word").read() + " " + open("/data/versions").read()
        app.run("0.0.0.0", 80)
        """;

    private const string Nginx = """
        user www-data; daemon off; events {}
        http { access_log /dev/stdout; server { listen 80; location / { proxy_pass http://app; } } }
        """;

    [Fact]
    [AfterGate]
    public async Task A_sidecar_shares_the_ids_of_its_owner_and_a_sandbox_reaches_them_by_name()
    {
        await WriteAsync("word", "sesame");
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            x-box: &box {image: "{{Lab.Registry}}/busybox:1", command: sleep 1000, stop_signal: SIGKILL}
            services:
              web:
                <<: *box
                x-orc-isolation: user
                command: httpd -f -p 80 -h /run/secrets
                secrets: [{source: word, mode: 0400}]
                volumes: ["./{{Name}}-word:/sent:ro"]
                post_start: [{command: cp /proc/self/uid_map /run/secrets/ids}]
              side: {<<: *box, x-orc-isolation: user, network_mode: "service:web", pid: "service:web"}
              guest: {<<: *box, x-orc-isolation: sandbox}
            secrets: {word: {file: ./{{Name}}-word} }
            """)).Succeeded();

        var ids = await AskAsync("side", "cat /proc/self/uid_map");
        Assert.Matches(@"^0 +\d{10} +65536$", ids);
        Assert.Equal(ids, await AskAsync("side", "wget -qO- 127.0.0.1/ids"));
        Assert.Equal("sesame", await AskAsync("web", "cat /sent"));
        Assert.Equal("sesame", await AskAsync("guest", "dmesg | grep -q gVisor && wget -qO- web/word"));
    }

    [Theory, InlineData("user"), InlineData("sandbox"), Slow(Part.Cluster)]
    public async Task Real_programs_keep_their_data_through_an_update_and_without_the_level(string level)
    {
        foreach (var image in (string[])["postgres", "nginx", "flask"])
            (await lab.ScriptAsync("push", $"{image}:1", Lab.ImageFile(image), "--cmd", "sh")).Succeeded();
        await Task.WhenAll(WriteAsync("word", "sesame"), WriteAsync("app.py", App), WriteAsync("nginx.conf", Nginx));

        await ApplyAsync($"x-orc-isolation: {level}", "1", "sesame 1");
        await QueryAsync("create table cakes as select 42");
        Assert.Equal(level == "sandbox" ? "1" : "0", await AskAsync("db", "dmesg | grep 'Starting gVisor' | wc -l"));
        await RestartAgentsAsync();
        await ApplyAsync($"x-orc-isolation: {level}", "2", "sesame 12");
        await QueryAsync("insert into cakes values (43)");
        await ApplyAsync("", "3", "sesame 123");

        Assert.Equal("42\n43", await QueryAsync("select * from cakes"));
        Assert.Equal("70", await AskAsync("db", "stat -c %u /pg/data/PG_VERSION"));
    }

    // The page would show a version twice if this replaced the app's replica.
    private async Task RestartAgentsAsync()
    {
        foreach (var agent in Lab.Agents)
            (await lab.ScriptAsync("restart", agent)).Succeeded();
        foreach (var replica in await lab.RunningAsync(Name))
            await lab.AwaitAgentOfAsync(replica);
    }

    private async Task ApplyAsync(string key, string version, string page)
    {
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            x-all: &all
              environment: {VERSION: "{{version}}"}
              secrets: [{source: word, uid: "70", mode: 0400}]
              {{key}}
            services:
              db:
                <<: *all
                image: {{Lab.Registry}}/postgres:1
                volumes: ["db:/pg"]
                stop_signal: SIGINT
                healthcheck: {test: [CMD, {{Bin}}/pg_isready, -h, 127.0.0.1], start_interval: 2s, start_period: 5m}
                command:
                  - sh
                  - -ec
                  - |
                    cd /pg; chown postgres .; run="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups {{Bin}}"
                    [ -d data ] || $$run/initdb -D data --auth trust --locale C --pwfile /run/secrets/word
                    exec $$run/postgres -D data -h '*' -k /tmp -c jit=off
              app:
                <<: *all
                image: {{Lab.Registry}}/flask:1
                init: true
                command: python3 /app.py
                volumes: ["app:/data", "./{{Name}}-app.py:/app.py:ro"]
              web:
                <<: *all
                image: {{Lab.Registry}}/nginx:1
                command: nginx -c /conf
                configs: [conf]
                depends_on: [app]
                x-orc-http: {host: {{Name}}.test, port: 80}
            volumes: {db: {}, app: {} }
            secrets: {word: {file: ./{{Name}}-word} }
            configs: {conf: {file: ./{{Name}}-nginx.conf} }
            """, "--timeout", "5m")).Succeeded();
        string[] request = ["client", "curl", "-sm5", "-H", $"Host: {Name}.test", Lab.Url("agent1", 80)];
        await Wait.UntilAsync($"the page {page}", async () => (await lab.ScriptAsync("run", request)).Output == page);
    }

    private Task WriteAsync(string file, string text) =>
        File.WriteAllTextAsync(Path.Combine(lab.Laptop, $"{Name}-{file}"), text);

    private Task<string> QueryAsync(string sql) => AskAsync("db", $"{Bin}/psql -h /tmp -U postgres -Atc '{sql}'");

    private async Task<string> AskAsync(string service, string script) =>
        (await lab.OrcAsync("exec", $"{Name}/{service}", "--", "sh", "-c", script)).Succeeded().Trim();
}
