using System.Text.RegularExpressions;

namespace HotStuff.Repository.Tests;

/// <summary>Tests run what users run, and say so when they cannot.</summary>
public sealed class TestConventionTests
{
    private static readonly string[] UsersOfOldFormats =
    [
        // Test tools and simulators.
        "Operator.cs", "SimulatedChain.cs", "RealKeys.cs", "TestCluster.cs",
        // Tests of old formats.
        "ClientCommandTests.cs", "ConnectTests.cs", "EpochSubmissionTests.cs", "FakeCluster.cs", "GenesisTests.cs",
        "OldPrintedStepTests.cs", "UnsignedChain.cs", "VersionStartTests.cs",
    ];

    private static readonly (string Name, string Text)[] Sources =
    [
        .. from folder in (string[])["src", "tests", "samples", "templates", "benchmarks", "docs"]
           from file in FilesIn(Path.Combine(Checkout.Root, folder))
           where Path.GetExtension(file) is ".cs" or ".md"
           select (Path.GetFileName(file), File.ReadAllText(file)),
    ];

    [Fact]
    public void Only_code_for_old_formats_generates_an_old_chain() =>
        Assert.Empty(FilesWith(@"KeyGenerator\.CreateInAnyFormat\(").Except(UsersOfOldFormats, StringComparer.Ordinal));

    [Fact]
    public void No_test_returns_early_instead_of_skipping() => Assert.DoesNotContain(
        FilesWith(@"if \(.*(OperatingSystem\.|IsSupported|SystemProgram\.).*\s+return;"),
        name => name.EndsWith("Tests.cs", StringComparison.Ordinal));

    private static string[] FilesWith(string pattern) =>
        [.. Sources.Where(file => Regex.IsMatch(file.Text, pattern, RegexOptions.ExplicitCapture, Eventually.Deadline)).Select(file => file.Name)];

    private static IEnumerable<string> FilesIn(string folder) => Directory.GetDirectories(folder)
        .Where(child => Path.GetFileName(child) is not ("bin" or "obj" or "node_modules"))
        .SelectMany(FilesIn).Concat(Directory.GetFiles(folder));
}
