using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Orchestrator.Agent.Sources;

/// <summary>Recognises the files of SOPS by their content, because their names tell nothing for sure.</summary>
internal static partial class SopsFile
{
    /// <summary>Returns the format as sops names it, or null if SOPS has not made the file.</summary>
    public static string? FormatOf(string name, ReadOnlySpan<byte> content)
    {
        if (!HasCipherText(content))
            return null;
        var text = Encoding.UTF8.GetString(content).TrimStart('\ufeff');
        // A manual may show such a file in a block of code.
        if (text.Contains("\n```", StringComparison.Ordinal))
            return null;
        if (Json().IsMatch(text))
            return IsBinary(text) && !name.EndsWith(".json", StringComparison.Ordinal) ? "binary" : "json";
        if (Dotenv().IsMatch(text))
            return "dotenv";
        if (Ini().IsMatch(text))
            return "ini";
        return Yaml().IsMatch(text) ? "yaml" : null;
    }

    public static bool HasCipherText(ReadOnlySpan<byte> content) => content.IndexOf("ENC[AES256_GCM,data:"u8) >= 0;

    private static bool IsBinary(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            return json.RootElement.EnumerateObject().Count() == 2
                && json.RootElement.TryGetProperty("data", out var data) && data.ValueKind == JsonValueKind.String;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex("""\A\s*\{(?>.*?"sops"\s*:\s*\{).*?"mac"\s*:\s*"ENC\[""", RegexOptions.Singleline)]
    private static partial Regex Json();

    [GeneratedRegex(@"^sops_mac=ENC\[", RegexOptions.Multiline)]
    private static partial Regex Dotenv();

    [GeneratedRegex(@"\A(?>.*?^\[sops\]).*?^mac *= *ENC\[", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Ini();

    [GeneratedRegex("""\A(?>.*?^sops:).*?^ +mac: ["']?ENC\[""", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Yaml();
}
