using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

public sealed class DockerfileErrorTests
{
    [Theory]
    [InlineData("", "1: no FROM; a Dockerfile needs a base image, such as FROM debian:12")]
    [InlineData("# only\n\n", "1: no FROM; a Dockerfile needs a base image, such as FROM debian:12")]
    [InlineData("FORM base",
        "1: unknown instruction \"FORM\"; expected ADD, ARG, CMD, COPY, ENTRYPOINT, ENV, EXPOSE, FROM, "
        + "HEALTHCHECK, LABEL, MAINTAINER, ONBUILD, RUN, SHELL, STOPSIGNAL, USER, VOLUME or WORKDIR")]
    [InlineData("\nRUN a", "2: RUN comes before the first FROM, where only ARG is allowed")]
    [InlineData("FROM a b", "1: FROM accepts IMAGE or IMAGE AS NAME, not \"a b\"")]
    [InlineData("FROM a AS 1x",
        "1: the stage name \"1x\" is not valid; a name begins with a letter and has letters, digits, "
        + "\"-\", \"_\" and \".\"")]
    [InlineData("# escape=x\nFROM a", "1: escape accepts \\ or `, not \"x\"")]
    [InlineData("# escape=`\n# escape=`\nFROM a", "2: the parser directive \"escape\" is given twice")]
    [InlineData("FROM a\nRUN", "2: RUN needs a command, for example RUN make")]
    [InlineData("FROM a\nCOPY a", "2: COPY needs a source and a destination, for example COPY a /app/")]
    [InlineData("FROM a\nCOPY --user=x a b",
        "2: unknown flag \"--user\"; COPY accepts --chmod, --chown, --exclude, --from, --link, --parents")]
    [InlineData("FROM a\nCMD --x", "2: unknown flag \"--x\"; CMD accepts none")]
    [InlineData("FROM a\nCOPY --chown a b", "2: the flag --chown needs a value: --chown=VALUE")]
    [InlineData("FROM a\nCOPY --link=maybe a b", "2: the flag --link accepts true or false, not \"maybe\"")]
    [InlineData("FROM a\nCOPY --chown=a --chown=b a b", "2: the flag --chown is given twice")]
    [InlineData("FROM a\nCOPY --chmod=rwx a b",
        "2: \"rwx\" is not a mode; expected octal digits such as 0755, or a form such as u+x,go-w")]
    [InlineData("FROM a\nCOPY --from=1 a b", "2: the stage 1 does not exist; the last one is 0")]
    [InlineData("FROM a\nCOPY --from=b a b\nFROM a AS b", "2: the stage \"b\" does not come before this stage")]
    [InlineData("FROM a\nARG X=b\nCOPY --from=$X a b",
        "3: the source \"$X\" cannot have variables; write a stage such as "
        + "\"FROM $NAME AS source\", and use its name")]
    [InlineData("FROM a\nCOPY https://example.com/a /", "2: COPY cannot read \"https://example.com/a\"; use ADD")]
    [InlineData("FROM a\nADD --checksum=sha256:1 a /",
        "2: --checksum needs one source, which is a URL or a git repository")]
    [InlineData("FROM a\nCOPY a <<EOF\nEOF",
        "2: the here-document <<EOF cannot be the destination; add a path, for example COPY <<EOF /etc/app.conf")]
    [InlineData("FROM a\n\nRUN <<EOF\necho",
        "3: the here-document <<EOF has no end; expected a line with only \"EOF\"")]
    public void An_error_names_the_line_and_the_accepted_form(string text, string message) =>
        Assert.Equal($"Dockerfile:{message}", Assert.Throws<DockerfileException>(() => Evaluate(text)).Message);

    [Theory]
    [InlineData("FROM a\nRUN --mount=type=disk,target=/a b",
        "2: unknown mount type \"disk\"; expected bind, cache, tmpfs, secret or ssh")]
    [InlineData("FROM a\nRUN --mount=type=cache b", "2: the mount needs a target: --mount=type=cache,target=PATH")]
    [InlineData("FROM a\nRUN --mount=type=cache,targt=/a b",
        "2: unknown key \"targt\" in --mount; expected type, from, source, "
        + "target, readonly, readwrite, id, sharing, required, size, mode, uid, gid or env")]
    [InlineData("FROM a\nRUN --mount=type=secret b", "2: the secret has no id: --mount=type=secret,id=NAME")]
    [InlineData("FROM a\nRUN --mount=type=tmpfs,target=/a,id=x b",
        "2: a mount of type tmpfs cannot have \"id\"; it accepts target, size, readonly, readwrite")]
    [InlineData("FROM a\nRUN --mount=type=tmpfs,target=/a,size=99999999t b", "2: the size \"99999999t\" is too large")]
    [InlineData("FROM a\nRUN --mount=type=cache,target=/a,mode=9 b",
        "2: \"mode\" in --mount needs a number such as 0600, not \"9\"")]
    [InlineData("FROM a\nRUN --network=web b", "2: --network accepts default, none or host, not \"web\"")]
    [InlineData("FROM a\nRUN --device=gpu b", "2: --device=gpu is not supported; builds have no devices")]
    [InlineData("FROM a\nENV A", "2: ENV needs NAME=VALUE, not \"A\"")]
    [InlineData("FROM a\nENV A=1 # one", "2: ENV needs NAME=VALUE, not \"#\"; a comment needs a line of its own")]
    [InlineData("FROM a\nENV =1", "2: ENV needs a name, not \"=1\"")]
    [InlineData("FROM a\nENV A=\"x", "2: no closing \" in \"\"x\"")]
    [InlineData("FROM a\nENV A=${B", "2: \"${B\" is malformed; expected a form such as ${NAME}")]
    [InlineData("FROM a\nENV A=${B^^}",
        "2: \"${B^^}\" is malformed; expected one of these after the name: } :- - :+ + :? ? # ## % %% / //")]
    [InlineData("FROM a\nENV A=\"${B:?give it}\"", "2: the variable B is required: give it")]
    [InlineData("FROM a\nEXPOSE http", "2: \"http\" is not a port; expected a form such as 80, 53/udp or 8000-8010")]
    [InlineData("FROM a\nEXPOSE 80 # web",
        "2: \"#\" is not a port; expected a form such as 80, 53/udp or 8000-8010; a comment needs a line of its own")]
    [InlineData("FROM a\nSTOPSIGNAL NOW", "2: \"NOW\" is not a signal; expected a form such as SIGTERM or 15")]
    [InlineData("FROM a\nSHELL /bin/bash", "2: SHELL needs a JSON list, for example SHELL [\"/bin/bash\", \"-c\"]")]
    [InlineData("FROM a\nCMD [1]", "2: a JSON list can have only strings, not 1")]
    [InlineData("FROM a\nHEALTHCHECK curl", "2: HEALTHCHECK needs NONE, or CMD with a command, not \"curl\"")]
    [InlineData("FROM a\nHEALTHCHECK --interval=soon CMD a",
        "2: \"soon\" is not a duration; expected a form such as 1m30s")]
    [InlineData("FROM a\nHEALTHCHECK --interval=999999h999999h999999h CMD a",
        "2: the duration \"999999h999999h999999h\" is too long")]
    [InlineData("FROM a\nONBUILD FROM b", "2: ONBUILD cannot be used with FROM")]
    [InlineData("FROM a\nONBUILD COPY", "2: COPY needs a source and a destination, for example COPY src /app/")]
    [InlineData("FROM $X",
        "1: the image \"$X\" is empty after variables are replaced; declare the variable with ARG and a "
        + "value before the first FROM")]
    [InlineData("FROM --platform=a/b/c/d a",
        "1: \"a/b/c/d\" is not a platform; expected a form such as linux/amd64 or linux/arm/v7")]
    [InlineData("FROM a\nRUN \0", "2: the file is not text, because it has a zero byte")]
    public void An_error_in_a_value_names_the_accepted_form(string text, string message) =>
        Assert.Equal($"Dockerfile:{message}", Assert.Throws<DockerfileException>(() => Evaluate(text)).Message);

    [Fact]
    public void Many_triggers_in_each_other_do_not_exhaust_the_stack()
    {
        var text = "FROM a\n" + string.Concat(Enumerable.Repeat("ONBUILD ", 100_000)) + "RUN b";
        Assert.Equal("Dockerfile:2: ONBUILD cannot be used with ONBUILD",
            Assert.Throws<DockerfileException>(() => Dockerfile.Parse(text, "Dockerfile")).Message);
    }

    [Fact]
    public void An_unknown_target_lists_the_stages()
    {
        var dockerfile = Dockerfile.Parse("FROM a AS one\nFROM b", "Dockerfile");
        var error = Assert.Throws<DockerfileException>(
            () => BuildPlan.Create(dockerfile, new BuildSettings { Target = "two" }));
        Assert.Equal("Dockerfile:1: no stage has the name \"two\"; the stages are one, 1", error.Message);
    }

    [Fact]
    public void A_malformed_trigger_names_the_base_image()
    {
        var plan = BuildPlan.Create(Dockerfile.Parse("\nFROM a", "Dockerfile"), new BuildSettings());
        var config = DockerfileCase.Base with { OnBuild = ["COPY --x a b"] };
        Assert.StartsWith(
            "Dockerfile:2: the base image a has the malformed instruction \"ONBUILD COPY --x a b\": "
                + "unknown flag \"--x\"",
            Assert.Throws<DockerfileException>(() => plan.Begin(plan.Target, config)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Arguments_that_no_instruction_declares_are_reported()
    {
        var arguments = new Dictionary<string, string> { ["USED"] = "1", ["OTHER"] = "2", ["http_proxy"] = "3" };
        var plan = BuildPlan.Create(
            Dockerfile.Parse("FROM a\nARG USED", "Dockerfile"), new BuildSettings { Arguments = arguments });
        Assert.Equal(["OTHER"], plan.UnusedArguments());
    }

    internal static void Evaluate(string text)
    {
        var plan = BuildPlan.Create(Dockerfile.Parse(text, "Dockerfile"), new BuildSettings());
        _ = (plan.UnusedArguments(), plan.Images());
        var evaluations = new Dictionary<int, StageEvaluation>();
        foreach (var stage in plan.Stages)
        {
            var baseStage = stage.Base.Stage is { } index ? evaluations[index] : null;
            var evaluation = plan.Begin(stage, baseStage?.Config ?? DockerfileCase.Base, baseStage);
            while (evaluation.Next() is not null)
                continue;
            evaluations[stage.Index] = evaluation;
        }
    }
}
