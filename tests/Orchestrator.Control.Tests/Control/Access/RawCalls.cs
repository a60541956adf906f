using Google.Protobuf.Reflection;
using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Tests.Control.Access;

/// <summary>Calls every gRPC method of the product with an empty request.</summary>
internal static class RawCalls
{
    private static readonly Marshaller<byte[]> s_bytes = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);

    /// <summary>
    /// All methods of all gRPC services. They are found by reflection, so that new methods are tested, too.
    /// </summary>
    public static IReadOnlyList<MethodDescriptor> Methods { get; } =
    [
        .. typeof(Change).Assembly.GetTypes()
            .Where(t => t.Name.EndsWith("Reflection", StringComparison.Ordinal))
            .Select(t => t.GetProperty("Descriptor")?.GetValue(null)).OfType<FileDescriptor>()
            .SelectMany(f => f.Services).SelectMany(s => s.Methods),
    ];

    public static async Task<Status> CallAsync(CallInvoker invoker, MethodDescriptor method, Metadata? headers = null)
    {
        try
        {
            await RunAsync(invoker, method, new CallOptions(headers, cancellationToken: ServerGroup.Deadline));
            return Status.DefaultSuccess;
        }
        catch (RpcException e)
        {
            return e.Status;
        }
    }

    private static async Task RunAsync(CallInvoker invoker, MethodDescriptor method, CallOptions options)
    {
        var raw = new Method<byte[], byte[]>(TypeOf(method), method.Service.FullName, method.Name, s_bytes, s_bytes);
        switch (raw.Type)
        {
            case MethodType.Unary:
                await invoker.AsyncUnaryCall(raw, null, options, []);
                break;
            case MethodType.ServerStreaming:
                using (var call = invoker.AsyncServerStreamingCall(raw, null, options, []))
                    await call.ResponseStream.MoveNext(ServerGroup.Deadline);
                break;
            case MethodType.ClientStreaming:
                using (var call = invoker.AsyncClientStreamingCall(raw, null, options))
                    await call;
                break;
            default:
                using (var call = invoker.AsyncDuplexStreamingCall(raw, null, options))
                    await call.ResponseStream.MoveNext(ServerGroup.Deadline);
                break;
        }
    }

    private static MethodType TypeOf(MethodDescriptor method) =>
        (method.IsClientStreaming, method.IsServerStreaming) switch
        {
            (false, false) => MethodType.Unary,
            (false, true) => MethodType.ServerStreaming,
            (true, false) => MethodType.ClientStreaming,
            _ => MethodType.DuplexStreaming,
        };
}
