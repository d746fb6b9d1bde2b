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
        File.Copy(other[0], Path.Combine(_directory.Path, "librocksdb-jemalloc.so"));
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

        // Where the system cannot ignore the library, the store refuses to open. The relative path shows that the process stayed in place.
        var isRefused = errors.Contains("would be loaded instead of this program's RocksDB", StringComparison.Ordinal);
        Assert.True(isRefused || child.ExitCode == 0, errors);
        Assert.Equal(!isRefused, Directory.Exists(Path.Combine(_directory.Path, "data")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("native")]
    public void The_check_of_a_working_directory_names_the_library_in_it(string folder)
    {
        File.WriteAllBytes(Path.Combine(_directory.Path, "RocksDbSharp.dll"), []);
        RocksLibrary.RequireNoLibraryIn(_directory.Path);
        var library = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory.Path, folder)).FullName, LibraryName);
        File.WriteAllBytes(library, []);

        var refusal = Assert.Throws<StoreException>(() => RocksLibrary.RequireNoLibraryIn(_directory.Path));

        Assert.Contains(library, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_check_accepts_the_libraries_of_the_program_and_exact_copies_of_them()
    {
        RocksLibrary.RequireNoLibraryIn(AppContext.BaseDirectory);
        var system = OperatingSystem.IsLinux() ? "linux" : OperatingSystem.IsMacOS() ? "osx" : "win";
        var folder = $"runtimes/{system}-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}/native";
        var copy = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory.Path, folder)).FullName, LibraryName);
        var library = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, folder, LibraryName));
        File.WriteAllBytes(copy, library);
        // A program that is built for one platform has the library in its top folder.
        File.WriteAllBytes(_directory.File(LibraryName), library);
        RocksLibrary.RequireNoLibraryIn(_directory.Path);

        library[^1] ^= 1;
        File.WriteAllBytes(copy, library);

        Assert.Throws<StoreException>(() => RocksLibrary.RequireNoLibraryIn(_directory.Path));
    }
}
