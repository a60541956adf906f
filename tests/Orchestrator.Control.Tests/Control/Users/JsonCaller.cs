using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Web.HttpApi;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>Calls gRPC methods by their names. A request is a message, or JSON with ' in place of ".</summary>
internal sealed class JsonCaller(CallInvoker channel)
{
    public async Task<JsonNode> AskAsync(string method, object? request = null)
    {
        var (status, text) = await TryAsync(method, request);
        Assert.True(status == StatusCode.OK, $"{method}: {status}: {text}");
        return JsonNode.Parse(text)!;
    }

    public async Task<string> RefusedAsync(
        string method, object? request = null, StatusCode expected = StatusCode.PermissionDenied)
    {
        var (status, text) = await TryAsync(method, request);
        Assert.True(status == expected, $"{method}: {status}: {text}");
        return text;
    }

    /// <summary>Returns the first answer, or the message of the refusal.</summary>
    public async Task<(StatusCode Status, string Text)> TryAsync(string method, object? request = null)
    {
        try
        {
            if (Find(method).Grpc is { Type: MethodType.Unary } unary)
                return Answer(await channel.AsyncUnaryCall(unary, null, Options, Parse(method, request)));
            using var call = await OpenAsync(method, request);
            return Answer(await call.ResponseStream.MoveNext() ? call.ResponseStream.Current : new Nothing());
        }
        catch (RpcException e)
        {
            return (e.StatusCode, e.Status.Detail);
        }
    }

    public async Task<AsyncDuplexStreamingCall<IMessage, IMessage>> OpenAsync(string method, object? request = null)
    {
        var call = channel.AsyncDuplexStreamingCall(Find(method).Grpc, null, Options);
        await SocketCall.SendAsync(call, Parse(method, request));
        await call.RequestStream.CompleteAsync();
        return call;
    }

    /// <summary>Does the same as <see cref="TryAsync(string, object?)"/> over the HTTP API.</summary>
    public static async Task<(StatusCode Status, string Text)> PostAsync(
        HttpClient http, string method, object? request)
    {
        using var post =
            new HttpRequestMessage(HttpMethod.Post, method) { Content = new StringContent(JsonOf(request)) };
        using var response = await http.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, ServerGroup.Deadline);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        var (line, hasFailed) = ("", !response.IsSuccessStatusCode);
        while (!(line = (await lines.ReadLineAsync(ServerGroup.Deadline))!).Contains('{'))
            hasFailed |= line == "event: error";
        var json = JsonNode.Parse(line[line.IndexOf('{')..])!;
        return !hasFailed ? (StatusCode.OK, json.ToJsonString())
            : (Enum.Parse<StatusCode>($"{json["code"]}".Replace("_", ""), ignoreCase: true), $"{json["message"]}");
    }

    private static CallOptions Options => new(cancellationToken: ServerGroup.Deadline);

    private static (StatusCode, string) Answer(IMessage message) => (StatusCode.OK, JsonMessages.Format(message));

    private static ApiMethod Find(string method) => ApiMethod.Find([new() { Name = method }], ApiMethod.Compiled)[0];

    private static IMessage Parse(string method, object? request) =>
        request as IMessage ?? JsonParser.Default.Parse(JsonOf(request), Find(method).Descriptor.InputType);

    private static string JsonOf(object? request) =>
        request is IMessage ? $"{request}" : $"{{{request}}}".Replace('\'', '"');
}
