using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>The calls of the dashboard, for the stack "shop".</summary>
internal static class TextCluster
{
    public static async Task<TeamCluster> StartAsync()
    {
        var cluster = await TeamCluster.StartAsync();
        await Wait.UntilAsync(() => cluster.State.FormatLevel == FormatLevel.Newest);
        return cluster;
    }

    public static async Task<T> CallAsync<T>(this JsonCaller caller, string method, IMessage request)
        where T : IMessage, new() => JsonParser.Default.Parse<T>($"{await caller.AskAsync(method, request)}");

    public static Task<ApplyStackResponse> ApplyTextAsync(this JsonCaller caller, ComposeProject project) =>
        caller.CallAsync<ApplyStackResponse>("Api/ApplyCompose", project);

    public static Task<string> DeniedAsync(this JsonCaller caller, ComposeProject project) =>
        caller.RefusedAsync("Api/ApplyCompose", project, StatusCode.PermissionDenied);

    public static Task<ExportStackResponse> ReadTextAsync(this JsonCaller caller, string version = "") =>
        caller.CallAsync<ExportStackResponse>(
            "Api/ExportStack", new ExportStackRequest { Stack = "shop", WithText = true, TextVersion = version });

    public static IEnumerable<string> Changed(this ApplyStackResponse done) =>
        done.Actions.Where(action => action.Verb != PlannedVerb.Unchanged).Select(action => action.Name);
}
