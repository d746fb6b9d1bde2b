using System.Formats.Tar;
using System.IO.Compression;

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
}
