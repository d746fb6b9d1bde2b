using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.Storage.Tests;

/// <summary>Where RocksDB's native library comes from.</summary>
public sealed class RocksLibraryTests : IDisposable
{
    private static readonly string LibraryName =
        OperatingSystem.IsWindows() ? "rocksdb.dll" : OperatingSystem.IsMacOS() ? "librocksdb.dylib" : "librocksdb.so";

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long")]
    public async Task A_library_in_the_working_directory_is_not_loaded()
    {
        // Any native library will do: a process that loads it finds none of RocksDB's functions.
        var pattern = "*System.IO.Compression.Native" + Path.GetExtension(LibraryName);
        var other = Directory.GetFiles(RuntimeEnvironment.GetRuntimeDirectory(), pattern);
        File.Copy(other[0], Path.Combine(_directory.Path, LibraryName));
        File.Copy(other[0], Path.Combine(_directory.Path, "librocksdb-musl.so"));
        var command = ChildProcess.CommandOf("hold", "data", Durability.Os);
        using var child = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = _directory.Path,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        child.StandardInput.Close();
        var errors = await child.StandardError.ReadToEndAsync();
        await child.WaitForExitAsync();

        Assert.True(child.ExitCode == 0, errors);
        Assert.True(Directory.Exists(Path.Combine(_directory.Path, "data")));
    }
}
