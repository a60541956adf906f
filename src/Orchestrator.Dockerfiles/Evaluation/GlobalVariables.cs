using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Dockerfiles.Variables;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>The variables that FROM can use: those of the platform, and each ARG before the first stage.</summary>
internal static class GlobalVariables
{
    private static readonly string[] s_proxies =
        ["HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "NO_PROXY", "ALL_PROXY"];

    /// <summary>Tells whether the name is a proxy variable such as HTTP_PROXY. RUN gets these build arguments without
    /// an ARG instruction, and they never enter the image.</summary>
    public static bool IsProxy(string name) => s_proxies.Contains(name, StringComparer.OrdinalIgnoreCase);

    public static Dictionary<string, string> Of(Dockerfile dockerfile, BuildSettings settings, ExpandedText text)
    {
        var variables = OfPlatforms(settings);
        foreach (var (name, value) in settings.Arguments.Where(a => variables.ContainsKey(a.Key)))
            variables[name] = value;
        foreach (var instruction in dockerfile.GlobalArguments)
            Errors.At(dockerfile.Name, instruction.Line,
                () => Declare(instruction, dockerfile.Escape, variables, settings, text));
        return variables;
    }

    private static Dictionary<string, string> OfPlatforms(BuildSettings settings)
    {
        var (build, target) = (settings.BuildPlatform, settings.TargetPlatform);
        return new Dictionary<string, string>
        {
            ["BUILDPLATFORM"] = build.ToString(),
            ["BUILDOS"] = build.Os,
            ["BUILDARCH"] = build.Architecture,
            ["BUILDVARIANT"] = build.Variant ?? "",
            ["TARGETPLATFORM"] = target.ToString(),
            ["TARGETOS"] = target.Os,
            ["TARGETARCH"] = target.Architecture,
            ["TARGETVARIANT"] = target.Variant ?? "",
            ["TARGETSTAGE"] = settings.Target.Length > 0 ? settings.Target : "default",
        };
    }

    private static bool Declare(
        Instruction instruction, char escape, Dictionary<string, string> variables, BuildSettings settings,
        ExpandedText text)
    {
        foreach (var (name, value) in ArgumentWords.Read(instruction, escape))
            if (settings.Arguments.TryGetValue(name, out var given))
                variables[name] = given;
            else if (value is not null)
                variables[name] = text.Add(
                    VariableExpansion.Word(value, escape, key => variables.GetValueOrDefault(key)));
        return true;
    }
}
