using System.Collections;
using CsCheck;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Orchestrator.Compose.Exporting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class ExportTests
{
    // Servers fill in these fields, and an apply keeps them. The last two exist only for containers of one machine.
    private static readonly string[] s_unwritten =
    [
        "ServiceSpec.image_platforms", "ServiceSpec.partner_platforms", "ContainerSpec.image_digest",
        "ContainerSpec.unnamed_volumes", "MountSpec.kept_volumes", "MountSpec.files", "SecretMount.version",
        "SecretSpec.content", "SecretSpec.version", "RouteSecret.version", "HttpRoute.certificate_version",
        "HttpRoute.options_port", "CronSpec.zone", "AutoUpdate.zone", "ServiceSpec.demanded_egress",
        "ServiceSpec.default_keys", "RolloutPolicy.default_keys", "RolloutPolicy.is_unwritten", "ServiceSpec.has_lease",
        "RestartPolicy.is_unwritten",
        "ServiceSpec.raised", "Resources.memory_reservation_bytes", "Resources.cpuset_mems",
    ];

    public static TheoryData<string> Examples { get; } = [.. ExampleFiles.All.Keys.Order(StringComparer.Ordinal)];

    private static StackSpec Shop => ExampleFiles.All["Goldens/exported.yaml"].Spec.Clone();

    [Theory, InlineData("\n"), InlineData(" \n\n"), InlineData("a\nb"), InlineData("a\n\n b \n\n"), InlineData("a\n\n")]
    public void A_variable_keeps_its_line_breaks(string value)
    {
        var spec = Shop;
        spec.Services[0].Container.Environment["LINES"] = value;

        var export = ComposeExport.Of(spec);

        Assert.Empty(export.Warnings);
        Assert.DoesNotContain("LINES: >", export.Text, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Examples))]
    public void The_export_of_an_example_gives_the_same_stack(string name)
    {
        var spec = ExampleFiles.All[name].Spec;

        var export = ComposeExport.Of(spec);

        Assert.Empty(export.Warnings);
        var again = Load(export.Text, null);
        Assert.Empty(again.Errors);
        Assert.Empty(again.ProjectPaths);
        StoredOrder.Keep(spec, again.Spec!);
        Assert.Equal(spec.Services, again.Spec!.Services);
        Assert.Equal(spec.Networks, again.Spec.Networks);
        Assert.Equal(spec.Volumes, again.Spec.Volumes);
        Assert.DoesNotContain("-pre-start-", export.Text, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Examples))]
    public void The_placeholders_of_an_example_keep_its_values(string name)
    {
        var spec = ExampleFiles.All[name].Spec;
        var hidden = ComposeExport.Of(spec, hidesValues: true);

        var again = Load(hidden.Text, ComposeExport.Of(spec).Text);

        Assert.Empty(again.Errors);
        Assert.Empty(WrittenStacks.Compare(spec, again.Spec!));
    }

    /// <summary>The examples survive their export, so a field that one of them sets has a writer.</summary>
    [Fact]
    public void Each_field_of_a_spec_is_set_in_an_example()
    {
        var set = ExampleFiles.All.Values.SelectMany(example => FieldsSetIn(example.Spec)).ToHashSet();

        Assert.Equal("", string.Join(' ', FieldsOf(StackSpec.Descriptor).Except(set)));
    }

    [Theory]
    [InlineData(false, "exported.out")]
    [InlineData(true, "exported-hidden.out")]
    public void The_file_reads_as_a_person_would_write_it(bool hidesValues, string golden) => Golden.AssertEqual(
        Path.Combine(SourceTree.Root, "tests/Orchestrator.Model.Tests/Compose/Goldens", golden),
        ComposeExport.Of(Shop, hidesValues).Text);

    [Fact]
    public void Any_text_survives_in_values_and_words()
    {
        string[] pieces =
        [
            "$", "${A}", " ", "\n", "\r", "\t", ":", "#", "'", "\"", "\\", ",", "[", "}", "-", "1", "0.10", "null", "a",
            "é", "\u2028", "\u00a0", "*", "&", "!", "|", ">", "%", "@", "=", "?", "~", "/", "\u001b", "😀",
        ];
        var texts = Gen.Int[0, pieces.Length - 1].Array[0, 6].Select(all => string.Concat(all.Select(i => pieces[i])));
        texts.Seeded().Sample(text =>
        {
            var spec = Load("services: {web: {image: a}}", null).Spec!;
            spec.Services[0].Container.Environment["A"] = text;
            spec.Services[0].Container.Command.Add([text, text]);
            spec.Services[0].Container.CommandSet = true;
            Assert.Empty(ComposeExport.Of(spec).Warnings);
        }, iter: 500);
    }

    [Fact]
    public void A_setting_without_a_key_gives_a_warning()
    {
        var spec = Shop;
        spec.Services[1].Limits = new Resources { CpusetMems = "0", Pids = 5 };

        Assert.Equal(
            ["service proxy: the file cannot express limits.cpuset_mems, so its apply would change that"],
            ComposeExport.Of(spec).Warnings);
    }

    [Fact]
    public void A_warning_for_a_viewer_quotes_no_value()
    {
        var spec = Shop;
        spec.Services[1].Container.Healthcheck = new Healthcheck { Test = { "zqx" } };

        Assert.Contains("zqx", Assert.Single(ComposeExport.Of(spec).Warnings), StringComparison.Ordinal);
        Assert.Equal(
            ["the file needs an edit before it can be applied: services.proxy.healthcheck.test"],
            ComposeExport.Of(spec, hidesValues: true).Warnings);
    }

    [Fact]
    public void A_step_that_differs_from_its_service_is_written_as_a_service()
    {
        var spec = Shop;
        spec.Services.Single(service => service.Name == "web-pre-start-1").Replicas = 0;

        var export = ComposeExport.Of(spec);

        Assert.Empty(export.Warnings);
        Assert.Contains("\n  web-pre-start-1:\n", export.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("environment: {COPY: (hidden)}", "services.web.environment.COPY")]
    [InlineData("environment: [COPY=(hidden)]", "services.web.environment[0]")]
    [InlineData("labels: {PRICE: (hidden)}", "services.web.labels.PRICE")]
    [InlineData("environment: (hidden)", "services.web.environment")]
    [InlineData("command: [echo, (hidden)]", "services.web.command[1]")]
    [InlineData("pre_stop: [{command: a}, {command: (hidden)}]", "services.web.pre_stop[1].command")]
    [InlineData("x-orc-http: [{host: b.example.com, path: /api, port: 80, request_headers: {X-Key: (hidden)}}]",
        "services.web.x-orc-http[0].request_headers.X-Key")]
    public void A_placeholder_in_another_place_is_refused(string keys, string field)
    {
        var result = Load($"services:\n  web:\n    image: a\n    {keys}", ComposeExport.Of(Shop).Text);

        Assert.Contains(
            $"one.yaml:4: {field}: (hidden) stands for a stored value, but none is known here; write the value itself",
            result.Errors.Select(error => $"{error}"));
    }

    [Fact]
    public void A_placeholder_in_a_list_of_variables_keeps_its_value()
    {
        var result = Load("services: {web: {image: a, environment: [PRICE=(hidden)]}}", ComposeExport.Of(Shop).Text);

        Assert.Equal("5$", result.Spec!.Services[0].Container.Environment["PRICE"]);
    }

    [Fact]
    public void A_relative_path_in_an_exported_file_is_sent()
    {
        var result = Load("x-orc-keep: true\nservices: {a: {image: a, volumes: [/srv/shop/old:/a, ./new:/b]}}", null);

        Assert.Equal("/srv/shop/new", Assert.Single(result.ProjectPaths).Source);
    }

    private static ComposeResult Load(string text, string? stored) =>
        ComposeFiles.Of(("one.yaml", text)).Load(request => request with { Export = _ => stored ?? text });

    private static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";

    private static IEnumerable<string> FieldsOf(MessageDescriptor type) =>
        from field in type.Fields.InDeclarationOrder()
        where !s_unwritten.Contains(NameOf(field))
        from name in (field is { FieldType: FieldType.Message, IsMap: false } ? FieldsOf(field.MessageType) : [])
            .Append(NameOf(field))
        select name;

    private static IEnumerable<string> FieldsSetIn(IMessage message) =>
        from field in message.Descriptor.Fields.InDeclarationOrder()
        let value = field.Accessor.GetValue(message)
        where !Equals(value, field.Accessor.GetValue(message.Descriptor.Parser.ParseFrom(ByteString.Empty)))
        let inner = (value as IList ?? new[] { value }).OfType<IMessage>()
        from name in inner.SelectMany(FieldsSetIn).Append(NameOf(field))
        select name;
}
