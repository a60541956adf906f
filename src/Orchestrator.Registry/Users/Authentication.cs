using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Passwords;

namespace Orchestrator.Registry.Users;

/// <summary>Finds the user of a request by name and password.</summary>
internal sealed class Authentication
{
    private const long FileBytesMax = 1 << 20;

    private readonly ChangingFiles<UserTable> _users;
    private readonly PasswordCheck _check = new();

    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="FormatException">The file has a malformed line.</exception>
    public Authentication(string file, ILogger logger)
    {
        _users = new ChangingFiles<UserTable>([file], () => Load(file, logger), (e, _) =>
        {
            logger.LogError("nobody can log in, because {File} cannot be read: {Message}", file, e.Message);
            return new UserTable(new Dictionary<string, string>(), []);
        });
        if (_users.Current.Problems is [var problem, ..])
            throw new FormatException(problem);
    }

    /// <summary>Returns the name of the user; null if the header is missing or wrong.</summary>
    /// <exception cref="RefusedRequestException">There are too many attempts at once.</exception>
    public async Task<string?> FindUserAsync(string? header, CancellationToken cancellation)
    {
        try
        {
            return await _check.FindUserAsync(_users.Current, header, cancellation);
        }
        catch (TimeoutException e)
        {
            throw new RefusedRequestException(
                StatusCodes.Status429TooManyRequests, ErrorCodes.TooManyRequests, e.Message);
        }
    }

    private static UserTable Load(string file, ILogger logger)
    {
        if (new FileInfo(file).Length > FileBytesMax)
            throw new IOException($"{file} is larger than {FileBytesMax} bytes");
        var users = UserTable.Parse(file, File.ReadAllText(file));
        foreach (var problem in users.Problems)
            logger.LogError("{Problem}", problem);
        return users;
    }
}
