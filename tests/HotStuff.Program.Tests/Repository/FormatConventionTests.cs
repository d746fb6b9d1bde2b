using System.Text.RegularExpressions;

namespace HotStuff.Repository.Tests;

/// <summary>Tests run the typed format of a new chain. Those for old formats alone are in a folder OldChains, or use released data.</summary>
public sealed partial class FormatConventionTests
{
    [Fact]
    public void The_tests_know_the_latest_format() => Assert.Equal(Latest.Format, Consensus.ProtocolLimits.LatestTypedFormat);

    [Fact]
    public void Outside_OldChains_no_test_or_helper_runs_only_old_formats()
    {
        string[] found =
        [
            .. from file in SourcesIn(Path.Combine(Checkout.Root, "tests"))
               where Path.GetFileName(file) != $"{nameof(FormatConventionTests)}.cs"
               from member in BetweenMembers.Split(File.ReadAllText(file).ReplaceLineEndings("\n"))
               where RunsOnlyOldFormats(member)
               select $"{Path.GetFileName(file)}: {Declaration.Match(member).Value}",
        ];

        Assert.True(found.Length == 0, $"Use Latest.Format too, or move these to a folder OldChains:\n{string.Join('\n', found)}");
    }

    [Theory]
    [InlineData("public void A() => Run(format: 2);", true)]
    [InlineData("public void A() => new Chain { TypedFormat = 5 };", true)]
    [InlineData("private void Run(int format = 1) { }", true)]
    [InlineData("[Theory]\n[InlineData(1, true)]\n[InlineData(4, false)]\npublic void A(int format, bool b) => Run(Latest.Format);", true)]
    [InlineData("[Theory]\n[InlineData(6, 1)]\npublic void A(int count, int format) { }", true)]
    [InlineData("[Theory]\n[InlineData(9, 1)]\n[InlineData(9, Latest.Format)]\npublic void A(int count, int format) { }", false)]
    [InlineData("public void A() { Run(format: 2); Run(Latest.Format); }", false)]
    [InlineData("public void A() => Run();", false)]
    public void The_convention_recognizes_defaults_arguments_and_rows(string member, bool isOld) => Assert.Equal(isOld, RunsOnlyOldFormats(member));

    [GeneratedRegex(@"\n\n(?= {0,4}\S)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex BetweenMembers { get; }

    [GeneratedRegex(@"(public|private|internal) [^(\n]*(\((?<parameters>[^)]*))?", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Declaration { get; }

    [GeneratedRegex(@"InlineData\((?<values>.*)\)\]", RegexOptions.NonBacktracking)]
    private static partial Regex Row { get; }

    [GeneratedRegex(@"[fF]ormat(""\])? ?[=:] (?<number>\d+)\b", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex FixedFormat { get; }

    private static bool RunsOnlyOldFormats(string member)
    {
        var parameters = Declaration.Match(member).Groups["parameters"].Value.Split(',', StringSplitOptions.TrimEntries);
        var column = Array.FindIndex(
            parameters, one => one.StartsWith("int ", StringComparison.Ordinal) && one.EndsWith("format", StringComparison.OrdinalIgnoreCase));
        if (column >= 0 && Row.Matches(member) is { Count: > 0 } rows)
            return !rows.Any(row => IsLatest(row.Groups["values"].Value.Split(',')[column].Trim()));
        var formats = FixedFormat.Matches(member).Select(match => match.Groups["number"].Value).ToList();
        return formats.Count > 0 && !formats.Exists(IsLatest) && !IsLatest(member);
    }

    private static bool IsLatest(string code) => code == $"{Latest.Format}"
        || code.Contains("Latest.Format", StringComparison.Ordinal) || code.Contains(".LatestTypedFormat", StringComparison.Ordinal);

    private static IEnumerable<string> SourcesIn(string folder) => Directory.GetDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "node_modules" or "OldChains" or "Released"))
        .SelectMany(SourcesIn).Concat(Directory.GetFiles(folder, "*.cs"));
}
