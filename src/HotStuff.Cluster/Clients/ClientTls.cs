using System.Security.Authentication;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Clients;

/// <summary>TLS on the client port. Only the replica has a certificate; clients authenticate with their session key.</summary>
internal sealed record ClientTls(OwnCertificate Own, bool IsRequired)
{
    /// <summary>Accepts a TLS or plain connection. The stream is null if the handshake fails.</summary>
    /// <exception cref="IOException">The connection ended before its first bytes.</exception>
    public async Task<(Stream? Stream, bool IsEncrypted)> AcceptAsync(Stream connection, CancellationToken cancellation)
    {
        var first = new byte[ReplicaTls.FirstBytes];
        await connection.ReadExactlyAsync(first, cancellation);
        var replayed = new ReplayedStream(first, connection);
        if (!ReplicaTls.IsHandshake(first))
            return (replayed, false);
        try
        {
            return (await ReplicaTls.AcceptAsync(replayed, Own.Present, check: null, cancellation), true);
        }
        catch (Exception exception) when (exception is AuthenticationException or IOException)
        {
            return (null, true);
        }
    }
}
