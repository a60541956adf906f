using System.IO.Pipelines;
using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Building;
using Orchestrator.Local.UseCases;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>The builds and sessions that clients have open.</summary>
internal sealed class BuildJobs(MachineUseCases machine, ImageBuilder builder)
{
    public MachineUseCases Machine => machine;

    public ImageBuilder Builder => builder;

    public KnownFiles Files { get; } = new KnownFiles();

    public Meetings<BuildJob> Running { get; } = new Meetings<BuildJob>("build", machine.Images.Clock);

    public Meetings<ClientSession> Sessions { get; } = new Meetings<ClientSession>("session", machine.Images.Clock);

    /// <summary>Turns the failures that users can cause into the errors of a call.</summary>
    public static async Task<T> ReportAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (e is ObjectDisposedException or RpcException { Status.Detail: "" })
        {
            // The end of a session disposes its channel, also between two calls of a build.
            throw new RpcException(new Status(StatusCode.Cancelled, "the client has ended its session"));
        }
        catch (Exception e) when (e is IOException or RpcException || DockerException.Of(e) is not null)
        {
            throw new RpcException(new Status(
                e is OperationCanceledException ? StatusCode.Cancelled : StatusCode.Unknown,
                Model.ShortText.Of((e as RpcException)?.Status.Detail ?? e.Message)));
        }
    }

    /// <param name="header">Finds a header of the request that has opened the session.</param>
    /// <param name="input">The client's bytes. Their end is the end of the session.</param>
    public async Task HoldSessionAsync(Func<string, string?> header, Stream input, Stream output,
        CancellationToken left)
    {
        var received = new Pipe();
        await using var connection = new SessionStream(received.Reader.AsStream(), output);
        using var session = new ClientSession(connection, header("x-docker-expose-session-sharedkey") ?? "");
        await Sessions.OfferAsync(header("x-docker-expose-session-uuid") ?? "", session, async () =>
        {
            await input.CopyToAsync(received.Writer, left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await received.Writer.CompleteAsync();
            return true;
        });
    }
}
