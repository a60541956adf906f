using System.Net;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

/// <summary>Stands for the agent's builder. It asks for the content of all files, and builds nothing.</summary>
internal sealed class FakeBuilder : LocalBuilds.LocalBuildsBase, IAsyncDisposable
{
    private readonly WebApplication _host;
    private GrpcChannel _channel = null!;

    private FakeBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddGrpc(o => o.MaxReceiveMessageSize = null);
        builder.Services.AddSingleton(this).AddSingleton(new WithoutSandbox());
        _host = builder.Build();
        _host.MapGrpcService<FakeBuilder>();
        _host.MapGrpcService<WithoutSandbox>();
    }

    public BuildOptions Options { get; private set; } = new();

    /// <summary>The received files by context and path, with their content or the target of the link.</summary>
    public Dictionary<string, string> Files { get; } = [];

    /// <summary>The sources for which it asks.</summary>
    public string[] Sources { get; set; } = ["."];

    /// <summary>The error of the only step; null: it succeeds.</summary>
    public string? Failure { get; init; }

    public static async Task<FakeBuilder> StartAsync(string? failure = null)
    {
        var builder = new FakeBuilder { Failure = failure };
        await builder._host.StartAsync();
        var address = builder._host.Services.GetRequiredService<IServer>()
            .Features.Get<IServerAddressesFeature>()!.Addresses.Single();
        builder._channel = GrpcChannel.ForAddress(address);
        return builder;
    }

    public async Task<(int ExitCode, string Output, string Error)> OrcAsync(string[] arguments, byte[]? input = null)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var streams = new Streams(new MemoryStream(input ?? []), output, error, Terminal: false, () => 80);
        var shell = new Shell(streams, _ => throw new IOException("no cluster"), () => _channel.CreateCallInvoker());
        var exitCode = await shell.RunAsync(arguments);
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    public override async Task Build(
        IAsyncStreamReader<BuildInput> requestStream, IServerStreamWriter<BuildOutput> responseStream,
        ServerCallContext context)
    {
        var files = await ReadFilesAsync(requestStream, responseStream);
        var digests = files.Select(f => f.File.Digest).Where(d => d.Length > 0).Distinct().ToList();
        await responseStream.WriteAsync(new BuildOutput { Wanted = new ContextWanted { Digests = { digests } } });
        var contents = await ReadContentsAsync(requestStream, digests.Count);
        foreach (var (context1, file) in files)
            Files[$"{context1}{file.Path.ToStringUtf8()}"] = file.Digest.Length > 0 ? contents[file.Digest]
                : file.Link.Length > 0 ? $"-> {file.Link.ToStringUtf8()}" : "";
        await ReportAsync(responseStream);
        await responseStream.WriteAsync(new BuildOutput
        {
            Image = new BuiltImage { Digest = "sha256:12", Image = new LocalImage { References = { Options.Tags } } },
        });
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _host.DisposeAsync();
    }

    private async Task<List<(string Context, ContextFile File)>> ReadFilesAsync(
        IAsyncStreamReader<BuildInput> inputs, IServerStreamWriter<BuildOutput> outputs)
    {
        var files = new List<(string, ContextFile)>();
        for (var left = 1; left > 0 && await inputs.MoveNext();)
        {
            var input = inputs.Current;
            if (input.KindCase == BuildInput.KindOneofCase.Options)
                left += (Options = input.Options).FileContexts.Count;
            else if (input.AwaitsRequests)
                await AskAsync(outputs);
            else
                files.AddRange(input.Files.Files.Select(f => (input.Files.Context, f)));
            left -= input.Files?.IsLast == true ? 1 : 0;
        }
        return files;
    }

    private async Task AskAsync(IServerStreamWriter<BuildOutput> outputs)
    {
        foreach (var name in Options.ListedContexts)
            await outputs.WriteAsync(new() { Paths = new() { Context = name, Answer = name, Sources = { Sources } } });
    }

    private static async Task<Dictionary<ByteString, string>> ReadContentsAsync(
        IAsyncStreamReader<BuildInput> inputs, int count)
    {
        var contents = new Dictionary<ByteString, MemoryStream>();
        for (var left = count; left > 0 && await inputs.MoveNext();)
        {
            var data = inputs.Current.Data;
            contents.TryAdd(data.Digest, new MemoryStream());
            data.Data.WriteTo(contents[data.Digest]);
            left -= data.IsLast ? 1 : 0;
        }
        Assert.All(contents, c => Assert.Equal(c.Key.ToByteArray(), SHA256.HashData(c.Value.ToArray())));
        return contents.ToDictionary(c => c.Key, c => Encoding.UTF8.GetString(c.Value.ToArray()));
    }

    private async Task ReportAsync(IServerStreamWriter<BuildOutput> outputs)
    {
        var step = new BuildStepReport { Id = 1, Stage = "web", Number = 2, Count = 3, Text = "RUN  make", Line = 2 };
        await outputs.WriteAsync(new BuildOutput { Step = step });
        await outputs.WriteAsync(
            new BuildOutput { Output = new BuildStepOutput { Id = 1, Data = ByteString.CopyFromUtf8("one\ntwo") } });
        step = step.Clone();
        step.State = Failure is null ? BuildStepState.StepDone : BuildStepState.StepFailed;
        (step.Ms, step.Error) = (1234, Failure ?? "");
        await outputs.WriteAsync(new BuildOutput { Step = step });
        if (Failure is not null)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, Failure));
    }

    private sealed class WithoutSandbox : LocalContainers.LocalContainersBase
    {
        public override Task<ListIsolationsResponse> ListIsolations(
            ListIsolationsRequest request, ServerCallContext context) => Task.FromResult(new ListIsolationsResponse
            {
                Trials = { new IsolationTrial { Level = Isolation.Sandbox, Obstacle = "runsc is missing" } },
            });
    }
}
