using Xunit;

namespace Orchestrator.Testing;

/// <summary>Compares texts with the expected ones in checked-in files.</summary>
public static class Golden
{
    /// <summary>
    /// Returns the expected text. With ORC_GOLDEN=rewrite the file then gets the actual text, so a test with a
    /// difference still fails once.
    /// </summary>
    public static string ReadAndRewrite(string path, string actual)
    {
        var expected = File.Exists(path) ? File.ReadAllText(path) : "";
        if (expected != actual && Environment.GetEnvironmentVariable("ORC_GOLDEN") == "rewrite")
            File.WriteAllText(path, actual);
        return expected;
    }

    public static void AssertEqual(string path, string actual) => Assert.Equal(ReadAndRewrite(path, actual), actual);
}
