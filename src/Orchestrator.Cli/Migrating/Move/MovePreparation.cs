using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Registries;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Gives the cluster the secrets, networks and images of a stack while that still runs in Docker.</summary>
internal sealed class MovePreparation(Session session, DockerFleet fleet, DockerSurvey survey)
{
    private const string SourceLabel = "orc.migrated-from";

    public async Task CopySecretsAsync(MovingStack stack, CancellationToken cancellation)
    {
        var wanted = stack.Spec.Secrets.Where(secret => secret.Kind == SecretKind.Secret).Select(s => s.ExternalName);
        foreach (var secret in survey.Secrets.IntersectBy(wanted, each => each["Spec"]["Name"].Text))
        {
            var (name, id) = (secret["Spec"]["Name"].Text, secret["ID"].Text);
            var known = await session.Api.ListSecretsAsync(new ListSecretsRequest(), cancellationToken: cancellation);
            var same = known.Secrets.Select(each => each.Secret).FirstOrDefault(each =>
                (each.Stack, each.Name) == ("", name));
            if (same is not null && same.Labels.GetValueOrDefault(SourceLabel) != id)
                session.Warn(
                    [$"the cluster has a secret {name} already, which stack {stack.Name} gets instead of Docker's"]);
            if (same is not null)
                continue;
            var request = new CreateSecretRequest
            {
                Name = name, Content = ByteString.CopyFrom(ReadSecret(name, id)), Labels = { [SourceLabel] = id },
            };
            await session.Api.CreateSecretAsync(request, cancellationToken: cancellation);
            Say($"secret {name} is copied");
        }
    }

    public async Task CreateNetworksAsync(MovingStack stack, CancellationToken cancellation)
    {
        var known = await session.Api.ListNetworksAsync(new ListNetworksRequest(), cancellationToken: cancellation);
        var missing = stack.Spec.Networks.Where(network => network.External)
            .Select(network => NetworkNames.IdOf(stack.Name, network))
            .Except(known.Networks.Select(each => each.Network.Id));
        foreach (var network in survey.Machines.SelectMany(m => m.Networks).IntersectBy(missing, n => n["Name"].Text))
        {
            var made = new CreateNetwork
            {
                Name = network["Name"].Text, Internal = network["Internal"].IsTrue, Ipv6 = network["EnableIPv6"].IsTrue,
                Encrypted = network["Options"].Map.ContainsKey("encrypted"),
            };
            var request = new CreateNetworkRequest { Network = made, RequestId = Session.NewRequestId() };
            await session.Api.CreateNetworkAsync(request, cancellationToken: cancellation);
            Say($"network {made.Name} is created");
        }
    }

    /// <param name="wasCopied">True if an earlier move has copied the image. The node may still have it.</param>
    public async Task CopyImageAsync(PlannedImage image, bool wasCopied, CancellationToken cancellation)
    {
        session.UseClusterAsEngine(new Metadata.Entry(BuildNodes.Header, image.Node));
        if (wasCopied && await HasImageAsync(image.Name, cancellation))
            return;
        Say($"copying the image {image.Name} to {image.Node}");
        using var saved = fleet.HostOf(image.Machine).Open(HttpMethod.Get,
            $"/images/{Uri.EscapeDataString(image.Id)}/get");
        var loaded = await LocalImageFlow.LoadAsync(session, await saved.Content.ReadAsStreamAsync(cancellation),
            cancellation);
        var request = new TagImageRequest { Source = loaded[0].Digest, Target = image.Name };
        await session.Images.TagAsync(request, cancellationToken: cancellation);
    }

    /// <summary>Pulls an image while the stack still runs, so that the download does not add to its downtime.</summary>
    public async Task PullImageAsync(string image, string node, CancellationToken cancellation)
    {
        session.UseClusterAsEngine(new Metadata.Entry(BuildNodes.Header, node));
        Say($"pulling the image {image.Split('@')[0]} on {node}");
        using var call = session.Images.Pull(
            new PullImageRequest { Reference = image, OnlyIfMissing = true }, cancellationToken: cancellation);
        await call.ResponseStream.ReadAllAsync(cancellation).CountAsync(cancellation);
    }

    private async Task<bool> HasImageAsync(string name, CancellationToken cancellation)
    {
        try
        {
            await session.Images.InspectAsync(new ImageName { Name = name }, cancellationToken: cancellation);
            return true;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return false;
        }
    }

    // Docker's API never shows a secret, but each running task has it as a file in Docker's directory. This also works
    // for an image without `cat`.
    private byte[] ReadSecret(string name, string id)
    {
        var users =
            from workload in DockerStack.FindAll(survey).SelectMany(stack => stack.Workloads)
            where workload.Spec["TaskTemplate"]["ContainerSpec"]["Secrets"].Items.Any(file =>
                file["SecretID"].Text == id)
            from container in workload.Containers
            where container.IsRunning
            select container;
        foreach (var (machine, container) in users.Select(each => (each.Machine, each.Id)))
        {
            var path = $"{machine.Info["DockerRootDir"].Text}/containers/{container}/mounts/secrets/{id}";
            if (fleet.FilesOf(machine.Name).Read(path).Content is [_, ..] content)
                return content;
        }
        throw new RefusedException(Text.OneLine(
            $"no running task shows the secret {name}; start one in Docker, or run `orc secret create {name} FILE`"));
    }

    private void Say(string text) => session.Error.WriteLine(Text.OneLine(text));
}
