using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.Compose.Yaml;

/// <summary>
/// Builds the tree of a YAML document from the events of YamlDotNet's parser. YamlDotNet could also build a tree
/// itself. But unlike YamlDotNet, this class limits the expansion of aliases, reports both lines of a duplicate key,
/// and needs no reflection.
/// </summary>
internal sealed class YamlReader
{
    public const int MaxNodes = 200_000;
    public const int MaxDepth = 64;
    private const int MaxDocuments = 32;

    private static readonly string[] s_plainTags = ["int", "float", "bool", "null", "merge", "timestamp"];

    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private readonly Report _report;
    private readonly Origin _origin;
    private readonly string[] _path = new string[MaxDepth + 1];
    private readonly Dictionary<AnchorName, YamlNode> _anchors = [];

    private YamlReader(string text, Origin origin, Report report)
    {
        _origin = origin;
        _scanner = new Scanner(new StringReader(text), skipComments: true);
        _parser = new Parser(_scanner);
        _report = report;
    }

    /// <summary>Returns the YAML documents of a text, without empty ones. If the text is not valid YAML, this reports
    /// an error and returns null.</summary>
    public static IReadOnlyList<YamlNode>? Read(string text, Origin origin, Report report)
    {
        var reader = new YamlReader(text, origin, report);
        try
        {
            return reader.ReadDocuments();
        }
        catch (RefusedYamlException e)
        {
            report.Error(At(e.Start, origin), "", e.Message);
        }
        catch (YamlException e)
        {
            var at = At(e.Start, origin);
            // Invalid YAML often has a tab in its indentation. For some errors, the parser reports the line in which
            // the value began. So search a tab there first, and then in the line that the scanner has reached.
            if ((TabNear(text, at.Line) ?? TabNear(text, (int)reader._scanner.CurrentPosition.Line)) is { } line)
                report.Error(new Position(line, 1, origin), "",
                    "not valid YAML: the line is indented with a tab; use spaces");
            else if (NoBreakSpaceNear(text, at.Line) is { } odd)
                report.Error(new Position(odd, 1, origin), "",
                    "not valid YAML: the line has a no-break space (U+00A0); replace it by an ordinary space");
            else
                report.Error(at, "", $"not valid YAML: {e.Message}");
        }
        return null;
    }

    private List<YamlNode> ReadDocuments()
    {
        Advance();
        Expect<StreamStart>();
        var roots = new List<YamlNode>();
        while (_parser.Current is DocumentStart start)
        {
            if (roots.Count == MaxDocuments)
                throw Refuse(start.Start, $"the file has more than {MaxDocuments} YAML documents");
            Advance();
            _anchors.Clear();
            if (ReadNode(1) is var root and not YamlScalar { IsNull: true })
                roots.Add(root);
            Expect<DocumentEnd>();
        }
        return roots;
    }

    private YamlNode ReadNode(int depth)
    {
        var current = _parser.Current!;
        if (depth > MaxDepth)
            throw Refuse(current.Start, $"nested deeper than {MaxDepth} levels");
        YamlNode node = current switch
        {
            AnchorAlias alias => ReadAlias(alias, depth),
            Scalar scalar => ReadScalar(scalar),
            SequenceStart start => ReadSequence(start, depth),
            MappingStart start => ReadMapping(start, depth),
            _ => throw Refuse(current.Start, "a value is missing"),
        };
        if (current is NodeEvent { Anchor.IsEmpty: false } anchored)
            _anchors[anchored.Anchor] = node;
        return node;
    }

    private YamlNode ReadAlias(AnchorAlias alias, int depth)
    {
        if (!_anchors.TryGetValue(alias.Value, out var node))
            throw Refuse(
                alias.Start,
                $"*{alias.Value} repeats a value that is not marked above it; write &{alias.Value} in front of that "
                + "value");
        if (depth + node.Depth > MaxDepth)
            throw Refuse(alias.Start, $"*{alias.Value} nests deeper than {MaxDepth} levels");
        Advance();
        return node;
    }

    private YamlScalar ReadScalar(Scalar scalar)
    {
        // A value without quotes keeps its type even if it has a tag such as !reset. So "!reset null" is null, and not
        // the text "null".
        var plain = scalar.Style is ScalarStyle.Plain && !IsTag(scalar, "str");
        if (!plain || !Array.Exists(s_plainTags, tag => IsTag(scalar, tag)))
            RefuseOtherTags(scalar, "str");
        Advance();
        return new YamlScalar(At(scalar.Start), scalar.Value, plain) { Mark = MarkOf(scalar) };
    }

    private YamlSequence ReadSequence(SequenceStart start, int depth)
    {
        RefuseOtherTags(start, "seq");
        Advance();
        var items = new List<YamlNode>();
        var size = 1;
        while (_parser.Current is not SequenceEnd)
        {
            _path[depth] = $"[{items.Count}]";
            var item = ReadNode(depth + 1);
            size = Grow(size, item);
            items.Add(item);
        }
        Advance();
        return new YamlSequence(At(start.Start), items) { Mark = MarkOf(start) };
    }

    private YamlMapping ReadMapping(MappingStart start, int depth)
    {
        RefuseOtherTags(start, "map");
        Advance();
        var entries = new MappingEntries();
        var size = 1;
        while (_parser.Current is not MappingEnd)
        {
            var key = ReadKey();
            _path[depth] = depth == 1 ? key.Value : $".{key.Value}";
            var value = ReadNode(depth + 1);
            size = Grow(size + 1, value);
            if (entries.Add(key, value) is { } error)
                _report.Error(key.At, string.Concat(_path.AsSpan(1, depth)), error);
        }
        Advance();
        return new YamlMapping(At(start.Start), entries.Merged()) { Mark = MarkOf(start) };
    }

    private YamlScalar ReadKey() => _parser.Current is Scalar scalar
        ? ReadScalar(scalar)
        : throw Refuse(_parser.Current!.Start, "a key must be text, not a list, a mapping or an alias");

    private static int Grow(int size, YamlNode child) => size + child.Size <= MaxNodes
        ? size + child.Size
        : throw new RefusedYamlException(child.At,
            $"the file has more than {MaxNodes} values when all aliases (*NAME) are replaced by their values; use "
            + "fewer aliases");

    private void Expect<T>() where T : ParsingEvent
    {
        if (_parser.Current is not T)
            throw Refuse(_parser.Current?.Start ?? Mark.Empty, "the document ends early");
        Advance();
    }

    // For some invalid texts the parser throws an unrelated exception without a position. Catch it, and report the
    // position that the scanner has reached.
    private void Advance()
    {
        try
        {
            _parser.MoveNext();
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or IndexOutOfRangeException or NullReferenceException)
        {
            throw Refuse(_scanner.CurrentPosition, "not valid YAML: there is a mistake here or in the line above");
        }
    }

    private static bool IsTag(NodeEvent node, string name) => !node.Tag.IsEmpty && node.Tag.Value == $"tag:yaml.org,2002:{name}";

    private static void RefuseOtherTags(NodeEvent node, string accepted)
    {
        if (!node.Tag.IsEmpty && !node.Tag.IsNonSpecific && !IsTag(node, accepted) && MarkOf(node) == MergeMark.None)
            throw Refuse(node.Start, $"the YAML tag {node.Tag.Value} is not supported; leave it out");
    }

    private static MergeMark MarkOf(NodeEvent node) => node.Tag.IsEmpty ? MergeMark.None : node.Tag.Value switch
    {
        "!reset" => MergeMark.Reset,
        "!override" => MergeMark.Override,
        _ => MergeMark.None,
    };

    private static RefusedYamlException Refuse(Mark at, string message) => new(At(at, null), message);

    private Position At(Mark mark) => At(mark, _origin);

    private static Position At(Mark mark, Origin? origin) => new((int)mark.Line, (int)mark.Column, origin);

    // Returns the line with a tab in its indentation. The parser reports the error in that line or in the one before
    // it, so both are checked.
    private static int? TabNear(string text, int line) =>
        text.Split('\n').Skip(line - 1).Take(2).Select((l, i) => (Indent: l.TakeWhile(char.IsWhiteSpace), Line: line + i))
            .Where(l => l.Indent.Contains('\t')).Select(l => (int?)l.Line).FirstOrDefault();

    // The parser takes the character for a letter, so it often fails only in the next line.
    private static int? NoBreakSpaceNear(string text, int line) =>
        text.Split('\n').Index().Skip(line - 2).Take(3).Where(each => each.Item.Contains('\u00a0'))
            .Select(each => (int?)each.Index + 1).FirstOrDefault();

    private sealed class RefusedYamlException(Position at, string message)
        : YamlException(new Mark(0, at.Line, at.Column), new Mark(0, at.Line, at.Column), message);
}
