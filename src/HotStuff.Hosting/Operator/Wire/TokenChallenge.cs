using System.Net;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Crypto;

namespace HotStuff.Operator;

/// <summary>Tells a caller on the node's machine where the generated token is, and asks for proof that it can read that file.</summary>
/// <remarks>
/// Any local user can listen on a free port and name the file of a real node. So the caller never sends the token, and its proof is valid
/// only for this nonce, at the address that it has called.
/// </remarks>
internal sealed record TokenChallenge(string File, string Nonce)
{
    public const string Section = "commands";

    public static TokenChallenge For(NodeToken token) => new(token.File, TokenFile.NewToken());

    /// <summary>The proof of a caller that has connected to <paramref name="node"/>.</summary>
    /// <exception cref="ConfigurationProblemException">This user cannot read the token.</exception>
    /// <exception cref="InvalidDataException">The challenge names another kind of file.</exception>
    public string Answer(IPEndPoint node)
    {
        // A pipe would block, and Windows sends the user's credentials to the server of a network path.
        var isLocalFile = Path.IsPathFullyQualified(File) && File is not ['/' or '\\', '/' or '\\' or '?', ..];
        return isLocalFile && Path.GetFileName(File) == NodeToken.FileNameOf(Section) && !ConfigurationFile.IsPipe(File)
            ? ProofOf(TokenFile.Load(File, TokenFile.GeneratedLength), node)
            : throw new InvalidDataException("not a node's token");
    }

    public string ProofOf(string token, IPEndPoint node)
    {
        // One side may see an IPv4 address mapped to IPv6.
        var address = Convert.ToHexString(node.Address.MapToIPv6().GetAddressBytes());
        var statement = Encoding.UTF8.GetBytes($"hotstuff/operator/1 {address} {node.Port} {Nonce}");
        return Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.ASCII.GetBytes(token), statement));
    }
}
