using System.Diagnostics;
using System.Text;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Ignoring;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Feeds damaged files to the parsers. Each file is accepted or refused with the one exception,
/// quickly.</summary>
public sealed class DockerfileFuzzTests
{
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(5);

    private static readonly string[] s_pieces =
    [
        "FROM a", "FROM a AS b", "\n", "\n", "\\\n", "\r\n", "RUN ", "COPY ", "ADD ", "ENV ", "ARG ", "ONBUILD ",
        "HEALTHCHECK ",
        "CMD ", "LABEL ", "EXPOSE ", "--mount=", "--from=b", "--chown=", "type=cache,target=/a", "<<EOF", "<<-'A'",
        "EOF", "A\n",
        "${A:-", "${A##*", "${A//a/", "$A", "}", "\"", "'", "\\", "[\"a\", ", "\"]", "]", "=", " ", "\t", "#", "x",
        "A=1", "*", "?",
        "\ud800", "\uFEFF", "\0", "((", "`", "1-9", "SHELL [\"a\"]", "VOLUME ", "WORKDIR ../", "USER ", "STOPSIGNAL ",
        "é",
    ];

    private static readonly string[] s_patterns =
        ["**", "*", "?", "[", "]", "^", "-", "\\", "/", "..", ".", "a", "b", "!", "#", "\n", "\n", " ", "é", "\ud800",
            "{", "$", "\t"];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Damaged_dockerfiles_are_refused_with_one_exception(int seed)
    {
        var random = new Random(seed);
        var texts = DockerfileCase.All.Select(name => new DockerfileCase(name).Text).ToArray();
        for (var i = 0; i < 3000; i++)
        {
            var text = i % 2 == 0 ? "FROM a\n" + Made(random, s_pieces, 30)
                : Damaged(random, texts[random.Next(texts.Length)]);
            Check(text, () => DockerfileErrorTests.Evaluate(text));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Damaged_ignore_files_are_refused_with_one_exception(int seed)
    {
        var random = new Random(seed);
        for (var i = 0; i < 3000; i++)
        {
            var text = Made(random, s_patterns, 20);
            Check(text, () => IgnoreRules.Parse(text, "f").Ignores("a/b/ab.a/bb"));
        }
    }

    [Theory]
    [InlineData("FROM a\nENV A=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\nENV "
        + "B=${A%%*a*a*a*a*a*a*a*a*a*a*a*b}")]
    [InlineData("FROM a\nENV A=xxxxxxxxxxxxxxxx\n@ENV A=$A$A$A$A$A$A$A$A\n")]
    [InlineData("FROM a\nENV A=@${A:-")]
    [InlineData("FROM a\nRUN @<<'a ")]
    [InlineData("@\\\n")]
    [InlineData("FROM a\n@COPY --from=0 a b\n")]
    public void Hostile_files_take_no_long_time(string pattern)
    {
        var at = pattern.IndexOf('@', StringComparison.Ordinal);
        var text = at < 0 ? pattern : pattern[..at] + string.Concat(Enumerable.Repeat(pattern[(at + 1)..], 5000));
        Check(text, () => DockerfileErrorTests.Evaluate(text));
    }

    private static void Check(string text, Action parse)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            parse();
        }
        catch (DockerfileException)
        {
            // Most damaged files are refused.
        }
        catch (Exception other)
        {
            Assert.Fail($"{other.GetType().Name} for: {text}\n{other}");
        }
        Assert.True(watch.Elapsed < s_longest, $"{watch.Elapsed} for: {text[..Math.Min(200, text.Length)]}");
    }

    private static string Made(Random random, string[] pieces, int count)
    {
        var text = new StringBuilder();
        for (var i = random.Next(count); i >= 0; i--)
            text.Append(pieces[random.Next(pieces.Length)]);
        return text.ToString();
    }

    private static string Damaged(Random random, string text)
    {
        for (var i = random.Next(4); i >= 0; i--)
        {
            var (at, piece) = (random.Next(text.Length), s_pieces[random.Next(s_pieces.Length)]);
            text = text[..at] + piece + text[Math.Min(text.Length, at + random.Next(5))..];
        }
        return text;
    }
}
