using System.Text;
using Orchestrator.Execution;

namespace Orchestrator.Registry.Users;

/// <summary>Changes htpasswd files.</summary>
public static class UserFile
{
    // BCrypt ignores all bytes of a password after these, so longer passwords are refused.
    private const int PasswordBytesMax = 72, Cost = 10;

    /// <summary>Adds a user or changes the password. The other lines stay.</summary>
    /// <exception cref="FormatException">The name or the password is invalid.</exception>
    public static void SetPassword(string path, string name, string password)
    {
        if (name.Length == 0 || name[0] == '#' || name.Contains(':') || name.Trim() != name || name.Any(char.IsControl))
            throw new FormatException($"user \"{name}\": expected a name without : and control characters");
        if (Encoding.UTF8.GetByteCount(password) is 0 or > PasswordBytesMax)
            throw new FormatException($"the password must have 1 to {PasswordBytesMax} bytes");
        var text = File.Exists(path) ? File.ReadAllText(path) : "";
        Replace(path, With(text, name, BCrypt.Net.BCrypt.HashPassword(password, Cost)));
    }

    /// <summary>Returns the text of the file with a new hash for a user.</summary>
    internal static string With(string text, string name, string hash)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).ToList();
        var index = lines.FindIndex(l => l.TrimStart().StartsWith(name + ":", StringComparison.Ordinal));
        if (index < 0)
            lines.Add($"{name}:{hash}");
        else
            lines[index] = $"{name}:{hash}";
        return string.Join('\n', lines) + "\n";
    }

    // A registry may read the file at any time, so it is replaced in one step.
    private static void Replace(string path, string text)
    {
        using var file = new AtomicFile(
            path, File.Exists(path) ? (uint)File.GetUnixFileMode(path) : AtomicFile.OwnerOnly);
        file.Content.Write(Encoding.UTF8.GetBytes(text));
        file.Commit();
    }
}
