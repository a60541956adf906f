using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Orchestrator.Model;

namespace Orchestrator.Web.HttpApi;

/// <summary>Describes the methods in OpenAPI 3.0, with the comments of the proto files.</summary>
public sealed class OpenApiFile
{
    private const string Frame = """
        {
          "openapi": "3.0.3",
          "info": { "title": "Orchestrator", "description": "Answers contain all fields but unset optional ones." },
          "servers": [{ "url": ".." }],
          "security": [{ "token": [] }],
          "paths": {},
          "components": {
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
            "schemas": {
              "ApiError": {
                "type": "object",
                "required": ["code", "message"],
                "properties": { "code": { "type": "string" }, "message": { "type": "string" } }
              }
            }
          }
        }
        """;

    private readonly JsonNode _file = JsonNode.Parse(Frame)!;

    public static string Write(IEnumerable<WebMethod> rows)
    {
        var assembly = typeof(OpenApiFile).Assembly;
        using var protos = assembly.GetManifestResourceStream("protos.bin");
        var files = FileDescriptorSet.Parser.ParseFrom(protos).File.Select(file => file.ToByteString());
        var writer = new OpenApiFile();
        writer._file["info"]!["version"] = assembly.GetName().Version!.ToString(3);
        foreach (var method in ApiMethod.Find(rows, FileDescriptor.BuildFromByteStrings(files)))
            writer._file["paths"]![method.Path] = new JsonObject { ["post"] = writer.Describe(method) };
        return JsonMessages.Format(writer._file);
    }

    private JsonObject Describe(ApiMethod method)
    {
        var rpc = method.Descriptor;
        var answers = rpc.IsServerStreaming ? "text/event-stream" : "application/json";
        var operation = new JsonObject
        {
            ["operationId"] = method.Row.Name.Replace('/', '_'), ["tags"] = new JsonArray((JsonNode)rpc.Service.Name),
            ["description"] = string.Join(' ', NotesOn(method).Where(note => note.Length > 0)),
            ["requestBody"] = Body("The request.", "application/json", Refer(rpc.InputType)),
            ["responses"] = new JsonObject
            {
                ["200"] = Body("The answer.", answers, Refer(rpc.OutputType)),
                ["default"] = Body("A refusal.", "application/json", Refer("ApiError")),
            },
        };
        if (rpc.OutputType.FullName == ApplyStackResponse.Descriptor.FullName)
            operation["responses"]!["424"] = Body("The stack has not come up.", answers, Refer(rpc.OutputType));
        if (method.Row.Needs.Length == 0)
            operation["security"] = new JsonArray();
        return operation;
    }

    private static string[] NotesOn(ApiMethod method) =>
    [
        CommentOf(method.Descriptor), method.Row.Needs.Length > 0 ? $"The caller needs {method.Row.Needs}." : "",
        method.Descriptor.IsServerStreaming ? "The data of each event is one answer." : "",
        method.Descriptor.IsClientStreaming ? "A WebSocket at this path takes more than one request." : "",
    ];

    private static JsonObject Body(string description, string type, JsonObject schema) => new()
    {
        ["description"] = description, ["content"] = new JsonObject { [type] = new JsonObject { ["schema"] = schema } },
    };

    private JsonObject Refer(MessageDescriptor message)
    {
        var fields = new JsonObject();
        if (TryAdd(message, new() { ["type"] = "object", ["properties"] = fields }))
            foreach (var field in message.Fields.InDeclarationOrder())
                fields[field.JsonName] = Commented(field, SchemaOf(field));
        return Refer(message.Name);
    }

    private JsonObject Refer(EnumDescriptor type)
    {
        var names = new JsonArray([.. type.Values.Select(value => (JsonNode)value.Name)]);
        TryAdd(type, new() { ["type"] = "string", ["enum"] = names });
        return Refer(type.Name);
    }

    private static JsonObject Refer(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    private bool TryAdd(DescriptorBase type, JsonObject schema) =>
        _file["components"]!["schemas"]!.AsObject().TryAdd(type.Name, Commented(type, schema));

    private JsonObject SchemaOf(FieldDescriptor field) =>
        field.IsMap ? new() { ["type"] = "object", ["additionalProperties"] = ValueOf(field.MessageType.Fields[2]) }
        : field.IsRepeated ? new() { ["type"] = "array", ["items"] = ValueOf(field) } : ValueOf(field);

    // Protobuf writes numbers of 64 bits as strings, because JavaScript would round them.
    private JsonObject ValueOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message => Refer(field.MessageType),
        FieldType.Enum => Refer(field.EnumType),
        FieldType.Bool => new() { ["type"] = "boolean" },
        FieldType.String => new() { ["type"] = "string" },
        FieldType.Bytes => new() { ["type"] = "string", ["format"] = "byte" },
        FieldType.Double or FieldType.Float => new() { ["type"] = "number", ["format"] = "double" },
        FieldType.Int32 or FieldType.SInt32 or FieldType.SFixed32 =>
            new() { ["type"] = "integer", ["format"] = "int32" },
        FieldType.UInt32 or FieldType.Fixed32 => new() { ["type"] = "integer", ["format"] = "int64" },
        _ => new() { ["type"] = "string", ["pattern"] = "^-?[0-9]+$" },
    };

    // OpenAPI 3.0 allows no other key beside a reference.
    private static JsonObject Commented(DescriptorBase subject, JsonObject schema)
    {
        if (CommentOf(subject) is not { Length: > 0 } comment)
            return schema;
        schema = schema.ContainsKey("$ref") ? new() { ["allOf"] = new JsonArray(schema) } : schema;
        schema["description"] = comment;
        return schema;
    }

    private static string CommentOf(DescriptorBase subject) =>
        $"{subject.Declaration?.LeadingComments}{subject.Declaration?.TrailingComments}".ReplaceLineEndings("").Trim();
}
