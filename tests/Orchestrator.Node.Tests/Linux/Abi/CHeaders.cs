using System.Text.RegularExpressions;
using Xunit;

namespace Orchestrator.Tests.Linux.Abi;

/// <summary>Asks the C compiler about the headers of an architecture. It only checks, so it needs no cross compiler.
/// </summary>
internal sealed partial class CHeaders(string triplet, params string[] defines)
{
    public static CHeaders X64 { get; } = new CHeaders("x86_64-linux-gnu", "-D__x86_64__");

    public static CHeaders Arm64 { get; } = new CHeaders("aarch64-linux-gnu", "-D__aarch64__");

    /// <summary>Returns the headers for an architecture's name in seccomp profiles.</summary>
    public static CHeaders Of(string architecture) => architecture switch
    {
        "SCMP_ARCH_X86_64" => X64,
        "SCMP_ARCH_X86" => new CHeaders("x86_64-linux-gnu", "-D__i386__"),
        "SCMP_ARCH_X32" => new CHeaders("x86_64-linux-gnu", "-D__x86_64__", "-D__ILP32__"),
        "SCMP_ARCH_AARCH64" => Arm64,
        _ => new CHeaders("arm-linux-gnueabihf", "-D__arm__", "-D__ARM_EABI__"),
    };

    /// <summary>Fails the test unless each condition holds for the headers.</summary>
    public async Task AssertAsync(string[] headers, IEnumerable<string> conditions)
    {
        var assertions = conditions.Select(condition => $"_Static_assert({condition}, \"{condition}\");\n").ToList();
        Assert.NotEmpty(assertions);
        await CompileAsync(Includes(headers) + string.Concat(assertions), "-fsyntax-only");
    }

    /// <summary>Returns the macros without arguments.</summary>
    public async Task<Dictionary<string, string>> MacrosAsync(params string[] headers) =>
        Macro().Matches(await CompileAsync(Includes(headers), "-E", "-dM"))
            .ToDictionary(m => m.Groups[1].Value, m => m.Groups[2].Value);

    private static string Includes(string[] headers) => string.Concat(headers.Select(h => $"#include <{h}>\n"));

    private async Task<string> CompileAsync(string source, params string[] options)
    {
        var directory = $"/usr/{triplet}/include";
        Assert.SkipUnless(Directory.Exists(directory), $"needs {directory}; run: scripts/setup.sh headers");
        var own = (await TestCommands.RunAsync("gcc", ["-print-file-name=include"])).Succeeded().Trim();
        string[] arguments =
        [
            "-nostdinc", "-I", directory, "-I", own, "-U__x86_64__", "-U__aarch64__", "-D_GNU_SOURCE", "-w", .. defines,
            .. options, "-xc", "-",
        ];
        return (await TestCommands.RunAsync("gcc", arguments, input: source)).Succeeded();
    }

    [GeneratedRegex(@"^#define (\w+) (.*)$", RegexOptions.Multiline)]
    private static partial Regex Macro();
}
