namespace HotStuff.Repository.Tests;

/// <summary>A reader who follows a link, an error message, an alert or a comment finds the page and the section.</summary>
public sealed class LinkTests
{
    private static readonly string[] Folders =
        [".ci", ".github", "benchmarks", "docker", "docs", "fuzz", "hocon", "proofs", "samples", "src", "templates", "tests"];

    // Released files keep the paths of their release, and this file has broken references on purpose.
    private static readonly string[] Excluded =
        ["/bin", "/obj", "/node_modules", "/TestResults", "Released/Data", "Released/Lists", "/LinkTests.cs"];

    private static readonly string[] TextExtensions =
    [
        "", ".conf", ".cs", ".csproj", ".dfy", ".html", ".js", ".json", ".md", ".mjs", ".props", ".proto", ".py", ".service", ".sh",
        ".targets", ".txt", ".xml", ".yaml", ".yml",
    ];

    [Fact]
    public void Every_link_and_every_named_page_or_section_exists()
    {
        var references = (
            from file in Folders.SelectMany(FilesIn).Concat(Directory.GetFiles(Checkout.Root).Select(References.FromRoot))
            where TextExtensions.Contains(Path.GetExtension(file), StringComparer.Ordinal)
            from reference in References.In(file, Checkout.Read(file))
            select (File: file, Reference: reference)).ToList();

        var broken = references.Where(found => !References.Resolves(found.Reference)).ToList();

        Assert.True(broken.Count == 0, string.Join('\n', broken));
        string[] kinds = [".md", ".cs", ".conf", "alerts.yml", ".proto", ".dfy"];
        Assert.All(kinds, kind => Assert.Contains(references, found => found.File.EndsWith(kind, StringComparison.Ordinal)));
    }

    [Fact]
    public void Every_page_of_the_manual_is_in_an_index()
    {
        string[] indexes = ["docs/README.md", "docs/internals/README.md"];
        var listed = indexes.SelectMany(index => References.In(index, Checkout.Read(index))).Select(link => link.Target).ToList();

        var pages = Directory.GetDirectories(Path.Combine(Checkout.Root, "docs")).SelectMany(group => Directory.GetFiles(group, "*.md"));

        Assert.All(pages, page => Assert.Contains(References.FromRoot(page), listed));
    }

    [Theory]
    [InlineData("docs/start/a.md", "[terms](../README.md#terms)", "terms")]
    [InlineData("docs/README.md", "[below](#terms)", "terms")]
    [InlineData("docs/start/a.md", "[manual](../README.md)", "README")]
    [InlineData("a.proto", "// See docs/README.md.", "README")]
    [InlineData("alerts.yml", "manual: docs/README.md#look-up", "look")]
    [InlineData("a.conf", "# See docs/README.md, \"Look\r\n  # up\".", "up")]
    [InlineData("a.cs", "/// (docs/README.md,\n/// \"Terms\" and \"Look up\")", "Look")]
    [InlineData("a.cs", "Fail(\"see \\\"Terms\\\" in \"\n    + \"docs/README.md\");", "Terms")]
    public void A_misspelled_page_or_section_is_detected(string file, string text, string word)
    {
        var misspelled = text.Replace(word, word + "x", StringComparison.Ordinal);

        Assert.DoesNotContain(References.In(file, text), reference => !References.Resolves(reference));
        Assert.Single(References.In(file, misspelled), reference => !References.Resolves(reference));
    }

    [Fact]
    public void A_comment_in_a_code_block_is_not_a_heading() =>
        Assert.Equal("what-now-is", Assert.Single(References.Anchors("## What `Now` is\r\n```sh\r\n# a comment\r\n```\r\n")));

    private static IEnumerable<string> FilesIn(string folder) =>
        from entry in Directory.GetFileSystemEntries(Path.Combine(Checkout.Root, folder))
        let path = References.FromRoot(entry)
        where !Excluded.Any(end => path.EndsWith(end, StringComparison.Ordinal))
        from file in Directory.Exists(entry) ? FilesIn(path) : [path]
        select file;
}
