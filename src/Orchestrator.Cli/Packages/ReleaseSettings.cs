namespace Orchestrator.Cli.Packages;

/// <summary>
/// Knows where <c>orc</c> finds releases. Variables come first, then the files that were installed with this program,
/// and then its resources.
/// </summary>
/// <param name="Programs">The directory of this program.</param>
/// <param name="Cache">The user's directory for files that can be fetched again.</param>
/// <param name="ReadVariable">Returns a variable of the environment, or null.</param>
internal sealed record ReleaseSettings(string Programs, string Cache, Func<string, string?> ReadVariable)
{
    public const string AddressVariable = "ORC_RELEASES", KeyVariable = "ORC_RELEASES_KEY";

    /// <summary>Tells the user how to name an address.</summary>
    public const string Advice = $"set {AddressVariable} to the address of the releases, and {KeyVariable} to the "
        + "file with their public key";

    private const string AddressFile = "releases-address", KeyFile = "releases-key.pem";
    private const int AddressMost = 2000;

    public static ReleaseSettings OfProcess() =>
        new ReleaseSettings(AppContext.BaseDirectory, UserDirectories.Cache, Environment.GetEnvironmentVariable);

    /// <summary>The packages that an installation from source has left, or null.</summary>
    public PackageDirectory? Installed => FindShared("packages") is { } path ? new PackageDirectory(path) : null;

    public ReleaseKey? FindKey()
    {
        if ((FindVariable(KeyVariable) ?? FindShared(KeyFile)) is { } path)
            return ReleaseKey.Read(path);
        return Release.FindResource(KeyFile) is { } pem ? new ReleaseKey("this program", pem) : null;
    }

    /// <summary>Returns the web server with the releases, or null if no address is set.</summary>
    /// <param name="key">The key that the user has named for this command, or null.</param>
    /// <param name="progress">Receives a line for each download.</param>
    public ReleaseSite? FindSite(ReleaseKey? key, TextWriter progress)
    {
        if (FindAddress() is not { } address)
            return null;
        key ??= FindKey() ?? throw new RefusedException(
            $"nothing proves that the files at {address} are genuine; set {KeyVariable} to the file with the public "
            + "key of the releases");
        return new ReleaseSite(new ReleaseDownload(address), key, Path.Combine(Cache, "releases"), progress);
    }

    private Uri? FindAddress()
    {
        if (FindVariable(AddressVariable) is { } variable)
            return ParseAddress(variable, AddressVariable);
        if (FindShared(AddressFile) is not { } path)
            return ParseAddress(Release.FindResource(AddressFile) ?? "", "the address in this program");
        return new FileInfo(path).Length <= AddressMost
            ? ParseAddress(File.ReadAllText(path), path)
            : throw new RefusedException($"{path} is too large for an address");
    }

    // The error does not repeat the text, because it may contain a password.
    private static Uri? ParseAddress(string text, string place)
    {
        if (string.IsNullOrWhiteSpace(text))
            return null;
        return Uri.TryCreate($"{text.Trim().TrimEnd('/')}/", UriKind.Absolute, out var address)
            && address is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" }
            ? address
            : throw new RefusedException(
                $"{place}: expected an address that begins with https:// or http://, without a login or a query");
    }

    private string? FindVariable(string name) => ReadVariable(name) is { Length: > 0 } value ? value : null;

    // Only PREFIX/bin has a PREFIX. Above another directory, such as /tmp/orc, any user may have made these files.
    private string? FindShared(string name)
    {
        var path = Path.GetFullPath(Path.Combine(Programs, "..", "share", "orchestrator", name));
        return new DirectoryInfo(Programs).Name == "bin" && Path.Exists(path) ? path : null;
    }
}
