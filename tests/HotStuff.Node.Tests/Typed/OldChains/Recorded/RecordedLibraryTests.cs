using HotStuff.Consensus;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>
/// Release 0.6 has produced recorded-library.txt, and 0.7 its lines for format 5. A line has the format, the case, the kinds of its
/// responses, and a digest of responses, writes and state. Never record it again: a difference means that this build would fork an
/// existing chain.
/// </summary>
public sealed class RecordedLibraryTests
{
    private const string File = "tests/HotStuff.Node.Tests/Typed/OldChains/Recorded/recorded-library.txt";

    private static readonly Dictionary<string, Func<Blocks, byte[][]>> Cases = new()
    {
        ["missing-member"] = chain => [chain.Send(nameof(Buy), """{"lines":[{"item":"tea"}]}""")],
        ["null-element"] = chain => [chain.Send(nameof(Buy), """{"lines":[],"tags":[null]}""")],
        ["invalid-text"] = chain =>
            [chain.Run(chain.CommandOf([.. Machines.Call(nameof(Keep), """{"later":true,"document":"K"""), 0xe4, .. "se\"}"u8]))],
        ["scope"] = chain => [chain.Send(new Shelve(0, 1, 1), Machines.Grant("notes", scope: "notes/"))],
        ["culture"] = chain => [Blocks.InGermany(() => chain.Send(new Buy([new Line("tea", 1250)], [])))],
        ["second-within"] = chain => [chain.Send(new Shelve(0, 3, 1)), chain.Run(Blocks.Query(new InDistrict(1, 1)))],
        ["budget"] = chain => [chain.Send(new Walk(100_001))],
        ["large-change"] = chain => [chain.Send(new Shelve(0, 3, 500_000)), chain.Ask(new PageRequest(0, 0, long.MaxValue).Write())],
        ["large-row"] = chain => [chain.Send(new Shelve(0, 1, 8 << 20))],
        ["large-page"] = chain =>
            [chain.Send(new Shelve(0, 5, 1 << 20)), chain.Run(Blocks.Query(new ListBooks(5))), chain.Ask(Blocks.Query(new ListBooks(5, true)))],
        ["deep-page"] = chain => [chain.Send(nameof(Keep), Nested(63)), chain.Run(Blocks.Query(new ListDocuments()))],
        ["deep-command"] = chain => [chain.Send(nameof(Keep), Nested(64))],
        ["deep-timer"] = chain => [.. Enumerable.Range(62, 3).Select(levels => chain.Send(new Pack(levels)))],
        ["full-block"] = chain => [.. Enumerable.Range(0, 4).Select(number => chain.Send(new Shelve(number, 1, 20_000)))],
        ["due-timers"] = chain => [chain.Send(new ShelveLater(100, 1000)), chain.Next(1000).Send(new Shelve(0, 1, 1))],
    };

    [Theory]
    [Trait("Run", "long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public void What_typed_format_5_changes_keeps_its_recorded_result_in_each_format(int format)
    {
        Assert.Equal(RecordedIn(format), Cases.Keys.Select(name => $"{format} {name} {Outcome(name, format)}"));
    }

    private static IEnumerable<string> RecordedIn(int format) => Checkout.Read(File).Split('\n').Where(line => line.StartsWith($"{format} ", StringComparison.Ordinal));

    private static string Nested(int levels) => $$"""{"document":{{new string('[', levels)}}{{new string(']', levels)}}}""";

    private static string Outcome(string name, int format)
    {
        var library = new Library();
        var responses = Cases[name](new Blocks(library, format));
        var writes = BitConverter.GetBytes(((IStoredMachine)library).TakeWritesChecksum());
        var digest = Digest.Of([.. responses.SelectMany(one => Digest.Of(one).ToArray()), .. writes, .. ((IStateMachine)library).Digest().ToArray()]);
        return $"{string.Join(',', responses.Select(one => (AnswerKind)one[0]))} {Convert.ToHexStringLower(digest.ToArray())[..16]}";
    }
}
