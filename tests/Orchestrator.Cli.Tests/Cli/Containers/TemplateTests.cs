using System.Text.Json.Nodes;
using Orchestrator.Cli;
using Orchestrator.Cli.Output;
using Xunit;

namespace Orchestrator.Tests.Cli.Containers;

public sealed class TemplateTests
{
    private static JsonNode Value => JsonNode.Parse("""{"State":{"Status":"running","Pid":5,"Running":true},"Args":["a","b"],"Config":{"Labels":{"x.y":"z"}},"Mounts":[{"Name":"v"}]}""")!;

    [Theory]
    [InlineData("{{.State.Status}}", "running")]
    [InlineData("{{ .State.Pid }}/{{.State.Running}}", "5/true")]
    [InlineData("{{json .State.Status}}", "\"running\"")]
    [InlineData("{{json .Args}}", "[\"a\",\"b\"]")]
    [InlineData("{{len .Args}}", "2")]
    [InlineData("{{.Args}}", "[a b]")]
    [InlineData("{{index .Config.Labels \"x.y\"}}", "z")]
    [InlineData("{{.Mounts.0.Name}}\\tx", "v\tx")]
    [InlineData("{{range .Args}}{{println .}}{{end}}", "a\nb\n")]
    [InlineData("{{range $k, $v := .Config.Labels -}} {{$k}}={{$v}} {{$.State.Pid}} {{- end}}", "x.y=z 5")]
    [InlineData("{{if .State.Health}}a{{else if eq .State.Pid 4 5}}b{{else}}c{{end}}", "b")]
    [InlineData("{{with .State}}{{.Status | upper}}{{end}}", "RUNNING")]
    [InlineData("{{(index .Mounts 0).Name}} {{join .Args \", \"}}", "v a, b")]
    [InlineData("{{printf \"%-4.2s|%d\" .State.Status (len .Args)}}", "ru  |2")]
    [InlineData("{{index .Config.Labels \"none\"}}", "")]
    public void What_people_type_is_understood(string template, string expected) => Assert.Equal(expected, Template.Render(template, Value));

    [Theory]
    [InlineData("{{.Nothing}}")]
    [InlineData("{{range .Args}}{{.}}")]
    [InlineData("{{end}}")]
    [InlineData("{{State}}")]
    [InlineData("{{len (.Args}}")]
    [InlineData("{{}}")]
    [InlineData("{{.State")]
    public void The_rest_is_refused(string template) => Assert.Throws<RefusedException>(() => Template.Render(template, Value));
}
