using System.Text;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.Hosting;

/// <summary>
/// The issuers whose claims a host uses as names. Two issuers may give one id to different people, so the host keeps to the first that it
/// meets, also after a restart. An operator may add others to the file, or * for all. Thread-safe.
/// </summary>
/// <param name="genesis">The client's chain. A host on a test chain has none, and writes no file.</param>
internal sealed class KnownIssuers(Func<Genesis?> genesis)
{
    private readonly Lock _lock = new();
    private volatile string[] _known = [];

    /// <summary>Null if the issuer's claims may be names.</summary>
    public string? WhyNot(string issuer)
    {
        if (Has(issuer))
            return null;
        var file = genesis() is { } chain ? Path.Combine(EpochMemory.FolderOf(chain)!, $"chain-{chain.ChainId}.issuers") : null;
        lock (_lock)
        {
            try
            {
                _known = file is not null ? ReadOrCreate(file, issuer) : _known is [] ? [issuer] : _known;
            }
            catch (Exception problem) when (FileErrors.Is(problem))
            {
                return $"the issuer of its name cannot be kept in {file}: {FileErrors.CauseOf(file!, problem)}. "
                    + $"Create that file with the line '{issuer}', or name a writable folder in {EpochMemory.Variable}";
            }
        }

        return Has(issuer)
            ? null
            : $"its name is from the issuer '{issuer}', and could equal that of a user of '{string.Join("', '", _known)}'. Pass "
                + $"AddEndUsers a function that includes the issuer. If equal names are the same user, add the issuer as a line to {file}";
    }

    private bool Has(string issuer) => _known.Contains(issuer) || _known.Contains("*");

    private static string[] ReadOrCreate(string file, string issuer)
    {
        if (!File.Exists(file))
        {
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(file)!);
            DurableFile.Create(file, Encoding.UTF8.GetBytes($"{issuer}\n"), overwrite: false);
        }

        return [.. File.ReadLines(file).Select(line => line.Trim())];
    }
}
