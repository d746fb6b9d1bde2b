namespace HotStuff.Testing;

/// <summary>A directory that a test has for itself.</summary>
public sealed class TemporaryDirectory : IDisposable
{
    /// <summary>Its path.</summary>
    public string Path { get; } = Directory.CreateTempSubdirectory("hotstuff-test-").FullName;

    /// <summary>The path of a file in it, with the separators of this platform.</summary>
    public string File(string name) => System.IO.Path.Combine(Path, name.Replace('/', System.IO.Path.DirectorySeparatorChar));

    /// <summary>Deletes the directory with its content.</summary>
    public void Dispose() => Directory.Delete(Path, recursive: true);
}
