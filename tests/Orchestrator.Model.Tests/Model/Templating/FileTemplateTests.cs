using System.Text;
using Orchestrator.Model.Templating;
using Xunit;

namespace Orchestrator.Tests.Model.Templating;

public sealed class FileTemplateTests
{
    [Theory]
    [InlineData("no placeholder, { {", "no placeholder, { {")]
    [InlineData("{{.Service.Name}}", "[.Service.Name]")]
    [InlineData("a {{ .Task.Slot }} b {{env \"A B\"}}{{secret `x`}}{{ config  \"y.z\" }}\n", "a [.Task.Slot] b [env A B][secret x][config y.z]\n")]
    [InlineData("a \n {{- .Node.ID -}} \n b", "a[.Node.ID]b")]
    [InlineData("a {{- .Node.ID }} b", "a[.Node.ID] b")]
    [InlineData("{{`{{.Node.ID}}`}}{{\"}}\"}}{{index .Service.Labels \"a.b\"}}", "{{.Node.ID}}}}[index .Service.Labels a.b]")]
    public void Placeholders_are_replaced_and_the_rest_stays(string text, string expected) => Assert.Equal(expected, Rendered(text));

    [Theory]
    [InlineData("a\n{{range .Services}}x{{end}}", "line 2: {{range .Services}} is not understood; accepted: {{.Service.ID}}")]
    [InlineData("{{.Service.Labels}}", "line 1: {{.Service.Labels}} is not understood")]
    [InlineData("{{env X}}", "line 1: {{env X}} is not understood")]
    [InlineData("{{}}", "line 1: {{}} is not understood")]
    [InlineData("a\n\nb {{ .Node.ID", "line 3: {{ is not closed")]
    public void Anything_else_is_refused_by_name_and_line(string text, string expected)
    {
        Assert.False(FileTemplate.TryParse(Encoding.UTF8.GetBytes(text), out _, out var error));
        Assert.StartsWith(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Bytes_of_any_encoding_come_through()
    {
        byte[] content = [0, 0xff, 0x80, .. "{{.Node.ID}}"u8, 0xe4, .. "ü"u8];
        Assert.True(FileTemplate.TryParse(content, out var template, out _));
        Assert.Equal([0, 0xff, 0x80, 0xfe, 0xe4, .. "ü"u8], template.Render(_ => [0xfe]));
    }

    private static string Rendered(string text)
    {
        Assert.True(FileTemplate.TryParse(Encoding.UTF8.GetBytes(text), out var template, out var error), error);
        return Encoding.UTF8.GetString(template.Render(p => Encoding.UTF8.GetBytes($"[{p.Word}{(p.Argument.Length > 0 ? " " + p.Argument : "")}]")));
    }
}
