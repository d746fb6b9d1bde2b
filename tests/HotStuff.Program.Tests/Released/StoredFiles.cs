using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;

namespace HotStuff.Released.Tests;

/// <summary>The archives in <c>Data</c>. A released binary wrote their files, and printed what those named <c>*.expected</c> hold.</summary>
internal static class StoredFiles
{
    /// <summary>The collection of the tests that start stored chains, which all have the same ports.</summary>
    public const string FixedPorts = "stored chains";

    /// <summary>Unpacks an archive such as <c>format-4/defaults</c>, and returns the path of its folder.</summary>
    public static string Extract(this TemporaryDirectory files, string archive)
    {
        var path = Path.Combine(AppContext.BaseDirectory, "Released", "Data", $"{archive}.tar.gz");
        using var content = new GZipStream(File.OpenRead(path), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(content, files.Path, overwriteFiles: false);
        return files.File(Path.GetFileName(archive));
    }

    /// <summary>Compares an audit's export in the file <c>commands</c> with the one that the release wrote.</summary>
    public static void AssertExportIsExpected(string chain)
    {
        var (expected, exported) = (File.ReadAllLines($"{chain}/commands.expected"), File.ReadAllLines($"{chain}/commands"));
        Assert.Equal(expected.Length, exported.Length);
        Assert.All(expected.Zip(exported), line => AssertHasMembers(line.First, line.Second));
    }

    /// <summary>Compares two JSON objects. Later versions may add members.</summary>
    public static void AssertHasMembers(string expected, string actual) => Assert.Subset(MembersOf(actual), MembersOf(expected));

    private static HashSet<string> MembersOf(string json) =>
        [.. JsonNode.Parse(json)!.AsObject().Select(member => $"{member.Key}: {member.Value?.ToJsonString()}")];
}
