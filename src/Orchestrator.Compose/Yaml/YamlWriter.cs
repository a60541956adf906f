using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.Compose.Yaml;

/// <summary>
/// Writes a document so that reading it again gives the same document. Text gets quotes where YAML would take it for
/// another type, and dollar signs are doubled, because they would begin variables.
/// </summary>
internal static class YamlWriter
{
    /// <param name="isLiteral">True if the texts still have their variables.</param>
    public static string Write(YamlMapping root, bool isLiteral = false)
    {
        var text = new StringWriter { NewLine = "\n" };
        var emitter = new Emitter(text, new EmitterSettings(2, int.MaxValue, isCanonical: false, maxSimpleKeyLength: 1024, indentSequences: true));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart(null, null, isImplicit: true));
        Write(root, emitter, isLiteral);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    public static string Escape(string text, bool isLiteral) =>
        isLiteral ? text : text.Replace("$", "$$", StringComparison.Ordinal);

    private static void Write(YamlNode node, Emitter emitter, bool isLiteral)
    {
        switch (node)
        {
            case YamlScalar scalar:
                Write(scalar, scalar.IsNull ? "null" : Escape(scalar.Value, isLiteral), emitter);
                break;
            case YamlSequence list:
                var style = list.IsInline || list.Items.Count == 0 ? SequenceStyle.Flow : SequenceStyle.Block;
                emitter.Emit(new SequenceStart(null, null, isImplicit: true, style));
                foreach (var item in list.Items)
                    Write(item, emitter, isLiteral);
                emitter.Emit(new SequenceEnd());
                break;
            case YamlMapping mapping:
                emitter.Emit(new MappingStart(null, null, isImplicit: true, mapping.Entries.Count == 0 ? MappingStyle.Flow : MappingStyle.Block));
                foreach (var entry in mapping.Entries)
                {
                    Write(new YamlScalar(entry.At, entry.Key, plain: false), entry.Key, emitter);
                    Write(entry.Value, emitter, isLiteral);
                }
                emitter.Emit(new MappingEnd());
                break;
        }
    }

    private static void Write(YamlScalar scalar, string value, Emitter emitter)
    {
        var bare = new YamlScalar(scalar.At, value, plain: true);
        // Texts with unusual line breaks need quotes. Otherwise they would be read back as other characters.
        var breaks = value.AsSpan().ContainsAny("\r\u0085\u2028\u2029");
        // Texts such as "yes", "1" or "null" need quotes. Otherwise other programs would read them as another type.
        // The emitter would write a text that begins with a tab without quotes.
        var style = scalar.Plain ? ScalarStyle.Plain
            : value.Contains('\t', StringComparison.Ordinal) ? ScalarStyle.DoubleQuoted
            : RewrittenValues.Describe(bare) is not null ? ScalarStyle.DoubleQuoted
            : breaks || bare.IsNull || bare.IsBoolean || bare.IsNumber || IsOldBoolean(value) || value.Contains(':', StringComparison.Ordinal) || value == "<<" ? ScalarStyle.DoubleQuoted : ScalarStyle.Any;
        // The emitter would choose a folded block, which joins the lines that a user pastes into it.
        if (style == ScalarStyle.Any && value.Contains('\n', StringComparison.Ordinal))
            style = char.IsWhiteSpace(value[0]) ? ScalarStyle.DoubleQuoted : ScalarStyle.Literal;
        emitter.Emit(new Scalar(null, null, value, style, isPlainImplicit: true, isQuotedImplicit: true));
    }

    private static bool IsOldBoolean(string value) => value.ToLowerInvariant() is "y" or "n" or "yes" or "no" or "on" or "off";
}
