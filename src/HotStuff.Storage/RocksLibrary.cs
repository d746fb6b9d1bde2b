using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>
/// Loads RocksDB's native library from the program's directory. The binding's own loader searches the working directory first and has no
/// option against that, so anyone who can write there could run code in the process that holds the replica's keys.
/// </summary>
internal static class RocksLibrary
{
    // CLONE_FS of Linux.
    private const int DirectoryAttributes = 0x200;

    private static readonly Lock Loading = new();
    private static bool _isLoaded;

    /// <summary>Call it before any other use of the binding.</summary>
    /// <exception cref="StoreException">The working directory has another RocksDB, and the system offers no way to ignore it.</exception>
    public static void Load()
    {
        lock (Loading)
        {
            if (!_isLoaded && !TryLoadInProgramDirectory())
            {
                RequireNoLibraryIn(Environment.CurrentDirectory);
                RunLoader();
            }

            _isLoaded = true;
        }
    }

    /// <summary>Throws if the binding would find a library in this working directory that differs from the program's own.</summary>
    public static void RequireNoLibraryIn(string directory)
    {
        if (Path.GetRelativePath(AppContext.BaseDirectory, directory) == ".")
            return;
        var processor = RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
        var alias = processor switch { "x64" => "amd64", "x86" => "i386", _ => processor };
        var system = OperatingSystem.IsLinux() ? "linux" : OperatingSystem.IsMacOS() ? "osx" : "win";
        var name = system == "win" ? "rocksdb" : "librocksdb";
        var extension = system switch { "linux" => "so", "osx" => "dylib", _ => "dll" };
        string[] searched = [$"runtimes/{system}-{processor}/native", $"native/{alias}", "native", alias, ""];
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.None, MatchCasing = MatchCasing.CaseInsensitive };
        var found = searched.Select(folder => Path.Combine(directory, folder))
            .Where(Directory.Exists)
            .SelectMany(folder => Directory.EnumerateFiles(folder, $"{name}.{extension}", options)
                .Concat(Directory.EnumerateFiles(folder, $"{name}-*.{extension}", options)))
            .FirstOrDefault(file =>
                !searched.Any(own => IsCopy(file, Path.Combine(AppContext.BaseDirectory, own, Path.GetFileName(file)))));
        if (found is not null)
            throw StoreErrors.ForeignLibrary(found);
    }

    private static bool IsCopy(string file, string original) => File.Exists(original)
        && new FileInfo(file).Length == new FileInfo(original).Length
        && File.ReadAllBytes(file).AsSpan().SequenceEqual(File.ReadAllBytes(original));

    // Changing the working directory of the process would redirect the relative paths of the application's other threads. Linux can give
    // one thread its own, unless a container forbids that.
    private static bool TryLoadInProgramDirectory()
    {
        if (!OperatingSystem.IsLinux())
            return false;
        var hasOwnDirectory = false;
        ExceptionDispatchInfo? failure = null;
        var loader = new Thread(() =>
        {
            try
            {
                hasOwnDirectory = Unshare(DirectoryAttributes) == 0;
                if (!hasOwnDirectory)
                    return;
                Environment.CurrentDirectory = AppContext.BaseDirectory;
                RunLoader();
            }
            catch (Exception exception)
            {
                failure = ExceptionDispatchInfo.Capture(exception);
            }
        });
        loader.Start();
        loader.Join();
        failure?.Throw();
        return hasOwnDirectory;
    }

    private static void RunLoader() => RuntimeHelpers.RunClassConstructor(typeof(Native).TypeHandle);

    [DllImport("libc", EntryPoint = "unshare")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Unshare(int flags);
}
