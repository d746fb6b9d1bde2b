using System.Buffers.Binary;
using System.IO.Compression;
using System.Reflection.PortableExecutable;

namespace HotStuff.Packages.Tests;

/// <summary>One machine packs the tool for all platforms, so nothing that is tied to that machine may reach the others' packages.</summary>
[Collection(nameof(PackageFolder))]
[Trait("Run", "long")]
public sealed class MachineTypeTests(PackageFolder folder)
{
    private const string Portable = "any";
    private const string ToolPrefix = "hotstuff.";

    [Fact]
    public void Every_packed_file_has_code_for_the_platform_of_its_package_or_folder()
    {
        var binaries = folder.Packages.SelectMany(BinariesOf).ToList();

        Assert.Contains(binaries, binary => binary is { Package: "hotstuff.osx-arm64", Platforms: ["osx-arm64"] });
        Assert.All(binaries, binary => Assert.True(
            binary.Platforms is [Portable] || binary.Platforms.Contains(PlatformOf(binary.Package, binary.File)),
            $"{binary.File} in {binary.Package} is for {string.Join(" and ", binary.Platforms)}"));
    }

    private static string PlatformOf(string package, string file) => package.StartsWith(ToolPrefix, StringComparison.Ordinal)
        ? package[ToolPrefix.Length..].Replace("-musl", "", StringComparison.Ordinal)
        : file.Split('/') is ["precompiled", var platform, ..] ? platform.Replace("-musl", "", StringComparison.Ordinal) : Portable;

    private IEnumerable<(string Package, string File, string[] Platforms)> BinariesOf(string package)
    {
        using var archive = ZipFile.OpenRead(folder.PathOf(package));
        foreach (var entry in archive.Entries)
        {
            var bytes = new byte[entry.Length];
            using (var content = entry.Open())
                content.ReadExactly(bytes);
            if (PlatformsIn(bytes) is { } platforms)
                yield return (package, entry.FullName, platforms);
        }
    }

    /// <summary>Reads the header of a PE, ELF, Mach-O or universal Mach-O file. Returns null for other files.</summary>
    private static string[]? PlatformsIn(byte[] file) => file switch
    {
        [(byte)'M', (byte)'Z', ..] => [OfPe(new PEHeaders(new MemoryStream(file)))],
        [0x7f, (byte)'E', (byte)'L', (byte)'F', ..] => [OfElf(BinaryPrimitives.ReadUInt16LittleEndian(file.AsSpan(18)))],
        [0xcf, 0xfa, 0xed, 0xfe, ..] => [OfMachO(BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(4)))],
        [0xca, 0xfe, 0xba, 0xbe, 0, 0, 0, var count, ..] =>
            [.. Enumerable.Range(0, count).Select(i => OfMachO(BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(8 + (20 * i)))))],
        _ => null,
    };

    // A precompiled assembly combines its processor with a constant for its operating system.
    private static string OfPe(PEHeaders headers) => (int)headers.CoffHeader.Machine switch
    {
        (int)Machine.I386 when (headers.CorHeader?.Flags & (CorFlags.ILOnly | CorFlags.Requires32Bit)) == CorFlags.ILOnly => Portable,
        (int)Machine.Amd64 => "win-x64",
        (int)Machine.Amd64 ^ 0x7b79 => "linux-x64",
        (int)Machine.Arm64 ^ 0x7b79 => "linux-arm64",
        (int)Machine.Amd64 ^ 0x4644 => "osx-x64",
        (int)Machine.Arm64 ^ 0x4644 => "osx-arm64",
        var other => $"PE machine {other:x}",
    };

    private static string OfElf(int machine) => machine switch { 62 => "linux-x64", 183 => "linux-arm64", _ => $"ELF machine {machine}" };

    private static string OfMachO(int cpu) => cpu switch { 0x0100_0007 => "osx-x64", 0x0100_000c => "osx-arm64", _ => $"Mach-O CPU {cpu:x}" };
}
