using System.Security.Cryptography;
using System.Text;
using HotStuff.Crypto;

namespace HotStuff.Web;

/// <summary>The callers' secret, compared in constant time. Browsers get a derived cookie that does not reveal it.</summary>
internal sealed class AccessToken
{
    public const int MinLength = 16;

    private readonly byte[] _digest;
    private readonly byte[] _cookieDigest;

    /// <summary>Takes at least <see cref="MinLength"/> visible ASCII characters.</summary>
    public AccessToken(string token)
    {
        _digest = Digest(token);
        Cookie = Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(token), "hotstuff http cookie 1"u8));
        _cookieDigest = Digest(Cookie);
    }

    /// <summary>64 hex digits.</summary>
    public string Cookie { get; }

    /// <exception cref="ConfigurationProblemException">The file is unreadable, readable by others, or holds no token.</exception>
    public static AccessToken Load(string path) => new(TokenFile.Load(path, MinLength));

    public bool IsToken(string shown) => CryptographicOperations.FixedTimeEquals(Digest(shown), _digest);

    public bool IsCookie(string shown) => CryptographicOperations.FixedTimeEquals(Digest(shown), _cookieDigest);

    private static byte[] Digest(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
