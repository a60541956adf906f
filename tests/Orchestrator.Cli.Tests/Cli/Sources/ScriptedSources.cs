using System.Text;
using Grpc.Core;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Model;

namespace Orchestrator.Tests.Cli.Sources;

/// <summary>Answers the calls of <c>orc git</c> with one source, and keeps the last request that sets it up.</summary>
internal sealed class ScriptedSources : CallInvoker
{
    public SourceStatus Status { get; } = new SourceStatus
    {
        Source = new GitSource
        {
            Name = "shop", Head = new GitCommit { Id = "1a2b3c4d5e" }, SettingsRevision = 7,
            Settings = new GitSettings { Url = "git@forge.invalid:acme/shop", Directory = ".", Stack = "shop" },
            Keys = new GitKeys { DeployKey = "ecdsa-sha2-nistp256 AAAA orc-shop", AgeRecipients = { "age1key" } },
            Stacks = { new GitStack { Name = "shop", Owned = true } },
        },
    };

    public SourceRequest? Sent { get; private set; }

    public List<UpdatePolicyRequest> Grants { get; } = [];

    public async Task<(int ExitCode, string Output, string Error)> OrcAsync(params string[] arguments)
    {
        using MemoryStream output = new MemoryStream(), error = new MemoryStream();
        var streams = new Streams(new MemoryStream("from-input\n"u8.ToArray()), output, error, Terminal: false,
            () => 80);
        var exitCode = await new Shell(streams, _ => this).RunAsync(["git", .. arguments]);
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
    }

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request) => new AsyncUnaryCall<TOut>(
            Task.FromResult(BlockingUnaryCall(method, host, options, request)), Task.FromResult(new Metadata()),
            () => Grpc.Core.Status.DefaultSuccess, () => [], () => { });

    public override TOut BlockingUnaryCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
    {
        if (request is UpdatePolicyRequest grant)
        {
            Grants.Add(grant);
            return (TOut)(object)new PolicyStatus();
        }

        Sent = request as SourceRequest ?? Sent;
        return Status as TOut ?? (TOut)(object)new ListSourcesResponse { Sources = { Status } };
    }

    public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request) => throw new NotSupportedException();

    public override AsyncClientStreamingCall<TIn, TOut> AsyncClientStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options) => throw new NotSupportedException();

    public override AsyncDuplexStreamingCall<TIn, TOut> AsyncDuplexStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options) => throw new NotSupportedException();
}
