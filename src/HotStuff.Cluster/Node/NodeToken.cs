using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The token that a node generates for a port whose settings name no credentials.</summary>
internal sealed class NodeToken : IDisposable
{
    private readonly ScratchDirectory? _scratch;

    private NodeToken(string file, string value, ScratchDirectory? scratch) => (File, Value, _scratch) = (file, value, scratch);

    /// <summary>The full path of its private file.</summary>
    public string File { get; }

    public string Value { get; }

    /// <summary>Reads or creates a token. The node must have started, because it checks first whether its directory is empty.</summary>
    /// <param name="dataDirectory">Null for a process that stores nothing. Its token is temporary too.</param>
    /// <param name="section">The port's section of the settings, which also names the file.</param>
    /// <exception cref="ConfigurationProblemException">The token cannot be written.</exception>
    public static NodeToken Open(string? dataDirectory, string section)
    {
        ScratchDirectory? scratch = null;
        try
        {
            var file = Path.GetFullPath(Path.Combine(dataDirectory ?? (scratch = ScratchDirectory.Create()).Path, FileNameOf(section)));
            return new NodeToken(file, Read(file) ?? TokenFile.Generate(file), scratch);
        }
        catch (Exception problem) when (problem is IOException or ConfigurationProblemException)
        {
            scratch?.Dispose();
            throw new ConfigurationProblemException($"{problem.Message}; name your own token in hotstuff.{section}.token-file", problem);
        }
    }

    public static string FileNameOf(string section) => $"{section}.token";

    public void Dispose() => _scratch?.Dispose();

    private static string? Read(string file)
    {
        try
        {
            return TokenFile.Load(file, TokenFile.GeneratedLength);
        }
        catch (ConfigurationProblemException)
        {
            // The file is missing or damaged, or others could read it, for example after a copy. It gets a new token.
            return null;
        }
    }
}
