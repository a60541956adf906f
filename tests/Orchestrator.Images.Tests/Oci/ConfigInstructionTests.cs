using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class ConfigInstructionTests
{
    private static readonly ExecutionParameters s_config = new()
    {
        Cmd = ["old"],
        Env = ["A=1", "B=2"],
        WorkingDir = "/srv",
        Labels = new() { ["tier"] = "1" },
    };

    [Fact]
    public void An_import_applies_them_after_its_other_settings()
    {
        var options = new ImportOptions
        {
            User = "root", Changes = ["USER www", "CMD echo hi"], Message = "from a tar",
        };

        var config = options.ToConfig([]);

        Assert.Equal("www", config.User);
        Assert.Equal(["/bin/sh", "-c", "echo hi"], config.Cmd);
        Assert.Equal("from a tar", Assert.Single(config.History!).Comment);
    }

    [Fact]
    public void Each_instruction_changes_its_setting()
    {
        var config = Apply(
            "CMD [\"nginx\", \"-g\"]", "env A=3 'C=4 5'", "ENV OLD form of it", "EXPOSE 80 53/udp",
            "LABEL tier=2 \"a b\"=c", "USER web",
            "VOLUME /data", "WORKDIR sub/../app", "STOPSIGNAL TERM", "ONBUILD RUN make");
        Assert.Equal(["nginx", "-g"], config.Cmd);
        Assert.Equal(["A=3", "B=2", "C=4 5", "OLD=form of it"], config.Env);
        Assert.Equal(["80/tcp", "53/udp"], config.ExposedPorts!.Keys);
        Assert.Equal(("2", "c"), (config.Labels!["tier"], config.Labels["a b"]));
        Assert.Equal(("web", "/srv/app", "TERM"), (config.User, config.WorkingDir, config.StopSignal));
        Assert.Equal(["/data"], config.Volumes!.Keys);
        Assert.Equal(["RUN make"], config.OnBuild);
    }

    [Fact]
    public void A_command_as_text_runs_in_a_shell() =>
        Assert.Equal(["/bin/sh", "-c", "echo $A"], Apply("CMD echo $A").Cmd);

    [Fact]
    public void An_entrypoint_removes_the_command_of_the_container()
    {
        Assert.Null(Apply("ENTRYPOINT [\"serve\"]").Cmd);
        Assert.Equal(["a"], Apply("CMD [\"a\"]", "ENTRYPOINT [\"serve\"]").Cmd);
        Assert.Equal(["a"], Apply("ENTRYPOINT [\"serve\"]", "CMD [\"a\"]").Cmd);
    }

    [Fact]
    public void A_health_check_has_options()
    {
        var check = Apply("HEALTHCHECK --interval=1m30s --retries=2 CMD curl localhost").Healthcheck!;
        Assert.Equal(["CMD-SHELL", "curl localhost"], check.Test);
        Assert.Equal((90_000_000_000, 2), (check.Interval, check.Retries));
        Assert.Equal(["CMD", "curl"], Apply("HEALTHCHECK CMD [\"curl\"]").Healthcheck!.Test);
        Assert.Equal(["NONE"], Apply("HEALTHCHECK NONE").Healthcheck!.Test);
    }

    [Theory]
    [InlineData("RUN make", "expected CMD")]
    [InlineData("CMD", "a value")]
    [InlineData("ENV 'A=1", "quote")]
    [InlineData("ENV A=1 B", "NAME=VALUE")]
    [InlineData("EXPOSE http", "\"http\"")]
    [InlineData("VOLUME data", "absolute")]
    [InlineData("HEALTHCHECK --interval=soon CMD x", "\"soon\"")]
    [InlineData("HEALTHCHECK curl", "NONE")]
    public void A_malformed_instruction_is_refused(string instruction, string why) =>
        Assert.Contains(
            why, Assert.Throws<FormatException>(() => Apply(instruction)).Message, StringComparison.Ordinal);

    private static ExecutionParameters Apply(params string[] instructions) =>
        ConfigInstructions.Apply(s_config, instructions);
}
