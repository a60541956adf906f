using Microsoft.AspNetCore.Http;
using Orchestrator.Oci.Content;
using Orchestrator.Registry.Users;

namespace Orchestrator.Registry.Storing;

/// <summary>The repositories of a directory. All users may push.</summary>
/// <param name="authentication">Null if everybody may use the registry.</param>
internal sealed class DirectoryStorage(
    Authentication? authentication, RepositoryList repositories, ContentStore store) : IRegistryStorage
{
    private static readonly Caller s_anybody = new(name: null, "", mayPush: true);

    public async Task<Caller> LogInAsync(string? authorization, CancellationToken cancellation)
    {
        if (authentication is null)
            return s_anybody;
        var user = await authentication.FindUserAsync(authorization, cancellation);
        return user is not null ? new Caller(user, "", mayPush: true) : throw new RefusedRequestException(
            StatusCodes.Status401Unauthorized, ErrorCodes.Unauthorized, "a user name and its password are needed");
    }

    public Task<IReadOnlyList<string>> ListAsync(
        Caller caller, string? after, int? most, CancellationToken cancellation)
    {
        var names = repositories.All.Where(r => r.Content.Manifests.Count > 0).Select(r => r.Name);
        return Task.FromResult(Page.Of(names.Order(StringComparer.Ordinal), most, after).Names);
    }

    public IRepository Find(Caller caller, string name) => new DirectoryRepository(name, repositories, store);
}
