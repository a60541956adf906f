using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Images;

[AfterGate]
public sealed class RenewedLoginTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-helper-").FullName;
    private readonly string _name = $"h{Guid.NewGuid():N}";
    private readonly string? _path = Environment.GetEnvironmentVariable("PATH");

    public RenewedLoginTests()
    {
        var program = Path.Combine(_directory, $"docker-credential-{_name}");
        // A child that another test starts meanwhile must not hold the program open for writing.
        File.WriteAllText($"{_directory}/script", $"#!/bin/sh\ncat >>{_directory}/asked; cat {_directory}/answer\n");
        using (var install = TestCommands.Start("install", [$"{_directory}/script", program]))
            install.WaitForExit();
        Environment.SetEnvironmentVariable("PATH", $"{_path}:{_directory}");
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("PATH", _path);
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Servers_and_nodes_pull_with_the_login_of_a_helper()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var (api, stop) = (new Api.ApiClient(group.Channel(Role.Admin)), ServerGroup.Deadline);
        registry.Guard = "AWS:first";
        Answer("first");

        await api.CreateSecretAsync(Login(registry.Address, _name), cancellationToken: stop);

        var spec = Specs.Stack("shop", Specs.Service("web", 1, registry.Image));
        await api.ApplyStackAsync(new ApplyStackRequest { Spec = spec }, cancellationToken: stop);
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await agent.UntilAsync(_ => agent.Assigned.Count > 0);
        var login = await new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"))
            .GetLoginAsync(new GetLoginRequest { Registry = registry.Address }, cancellationToken: stop);
        Assert.Equal(("AWS", "first"), (login.Username, login.Password));
    }

    [Theory]
    [InlineData("absent", "install it on each server")]
    [InlineData("../../bin/sh", "expected the end of a program's name")]
    public async Task A_helper_that_is_not_installed_is_refused(string name, string reason)
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Api.ApiClient(group.Channel(Role.Admin));

        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
            await api.CreateSecretAsync(Login("127.0.0.1:1", name), cancellationToken: ServerGroup.Deadline));

        Assert.Contains(reason, refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Empty(RegistryLogins.For(group.Servers[0].Store.State, "127.0.0.1:1"));
    }

    [Fact]
    public async Task A_login_is_renewed_and_outlasts_a_failure_of_its_helper()
    {
        var time = new ManualTime();
        var helper = new RenewedLogin(_name, "ecr.test", time);

        async Task<string> AfterAsync(int minutes)
        {
            time.Advance(TimeSpan.FromMinutes(minutes));
            return (await helper.FindAsync(TestContext.Current.CancellationToken)).Password;
        }

        Answer("first");
        Assert.Equal("first", await AfterAsync(0));
        Answer("second");
        Assert.Equal(("first", "second"), (await AfterAsync(1), await AfterAsync(5)));
        File.WriteAllText($"{_directory}/answer", "no JSON");
        Assert.Equal("second", await AfterAsync(5));
        Answer("third");
        Assert.Equal("third", await AfterAsync(1));
        Assert.Equal(string.Concat(Enumerable.Repeat("ecr.test", 4)), File.ReadAllText($"{_directory}/asked"));
    }

    [Fact]
    public async Task A_helper_that_hangs_holds_up_no_pull()
    {
        var (time, stop) = (new ManualTime(), TestContext.Current.CancellationToken);
        var helper = new RenewedLogin(_name, "ecr.test", time);
        Answer("first");
        await helper.FindAsync(stop);
        File.Delete($"{_directory}/answer");
        (await TestCommands.RunAsync("mkfifo", [$"{_directory}/answer"])).Succeeded();
        time.Advance(TimeSpan.FromMinutes(5));

        var finding = helper.FindAsync(stop);
        time.Advance(await time.NextTimerAsync(stop));

        Assert.Equal("first", (await finding).Password);
        (await TestCommands.RunAsync("sh", ["-c", $"echo >{_directory}/answer"])).Succeeded();
    }

    [Fact]
    public async Task A_known_image_can_be_accepted_although_the_helper_has_never_answered()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var (api, stop) = (new Api.ApiClient(group.Channel(Role.Admin)), ServerGroup.Deadline);
        var apply = new ApplyStackRequest { Spec = Specs.Stack("shop", Specs.Service("web", 1, registry.Image)) };
        await api.ApplyStackAsync(apply, cancellationToken: stop);
        registry.Guard = "AWS:first";
        Answer("first");
        await api.CreateSecretAsync(Login(registry.Address, _name), cancellationToken: stop);
        File.Delete($"{_directory}/answer");

        var stopped = await Assert.ThrowsAsync<RpcException>(
            () => api.ApplyStackAsync(apply, cancellationToken: stop).ResponseAsync);
        apply.Accept.Add("stale-image");
        await api.ApplyStackAsync(apply, cancellationToken: stop);

        Assert.Contains($"docker-credential-{_name}", stopped.Status.Detail, StringComparison.Ordinal);
    }

    private void Answer(string password) =>
        File.WriteAllText($"{_directory}/answer", $$"""{"Username":"AWS","Secret":"{{password}}"}""");

    private static CreateSecretRequest Login(string registry, string helper) => new CreateSecretRequest
    {
        Kind = SecretKind.Login, Name = registry, Content = ByteString.CopyFromUtf8("1"),
        Labels = { ["username"] = "helper", ["helper"] = helper },
    };
}
