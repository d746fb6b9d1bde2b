using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Crypto;

/// <summary>
/// Default token for a loopback TCP port, which every local user can reach. The signer writes it beside the key file. The node searches
/// beside its own files.
/// </summary>
internal static class SignerToken
{
    /// <summary>Minimum length, so that a captured proof does not allow guessing the token.</summary>
    public const int MinLength = 16;

    private const int Bytes = 24;

    public static string New() => RandomNumberGenerator.GetHexString(2 * Bytes, lowercase: true);

    /// <summary>
    /// Finds or creates the token file. Returns null if it is unwritable, because released command lines must still work without a token.
    /// </summary>
    public static string? MakeFile(string keyFile, SignerAddress.Remote address, Action<string> log)
    {
        var file = FileBeside(keyFile, address);
        if (File.Exists(file))
            return file;
        try
        {
            ConfigurationFile.ReplaceSecret(file, Encoding.ASCII.GetBytes(New()));
            log($"made {file}: a node that does not find it beside its genesis file needs a copy (hotstuff.signer.token-file)");
            return file;
        }
        catch (ConfigurationProblemException problem)
        {
            log($"every user of this machine can have this signer sign: give it --token-file, because {problem.Message}");
            return null;
        }
    }

    /// <summary>Reads a local signer's token beside one of the files; empty if absent.</summary>
    /// <exception cref="ConfigurationProblemException">The token file is unusable.</exception>
    public static string Find(IEnumerable<string> files, SignerAddress.Remote address) =>
        files.Select(file => FileBeside(file, address)).FirstOrDefault(File.Exists) is { } found ? TokenFile.Load(found, MinLength) : "";

    private static string FileBeside(string file, SignerAddress.Remote address) =>
        Path.Combine(Path.GetDirectoryName(file) ?? "", $"signer-{address.Port}.token");
}
