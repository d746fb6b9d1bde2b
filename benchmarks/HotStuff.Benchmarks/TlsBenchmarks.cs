using System.Net;
using System.Net.Sockets;
using BenchmarkDotNet.Attributes;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Benchmarks;

/// <summary>
/// A message of the size of a vote to another thread and back, over loopback: what encryption adds to the way of a message.
/// </summary>
public class TlsBenchmarks
{
    private const int MessageBytes = 200;

    private readonly byte[] _message = new byte[MessageBytes];
    private readonly byte[] _answer = new byte[MessageBytes];
    private Stream _connection = Stream.Null;

    [Params(false, true)]
    public bool Tls { get; set; }

    [GlobalSetup]
    public async Task ConnectAsync()
    {
        using var listening = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        var calling = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await calling.ConnectAsync(listening.LocalEndPoint!);
        var called = await listening.AcceptAsync();
        called.NoDelay = true;
        Stream near = new NetworkStream(calling, ownsSocket: true), far = new NetworkStream(called, ownsSocket: true);
        if (Tls)
            (near, far) = await EncryptAsync(near, far);
        _connection = near;
        _ = EchoAsync(far);
    }

    [GlobalCleanup]
    public void Disconnect() => _connection.Dispose();

    [Benchmark]
    public async Task RoundTripAsync()
    {
        await _connection.WriteAsync(_message);
        await _connection.ReadExactlyAsync(_answer);
    }

    private static async Task<(Stream Near, Stream Far)> EncryptAsync(Stream near, Stream far)
    {
        var (genesis, keys) = KeyGenerator.Create("tls", 2);
        var identities = new IdentityKeys(genesis);
        var (caller, replica) = (CertificateOf(0), CertificateOf(1));
        var accepting = ReplicaTls.AcceptAsync(far, replica.Current, Check(), default);
        return (await ReplicaTls.ConnectAsync(near, Check(), caller.Current, default), await accepting);

        OwnCertificate CertificateOf(int index)
        {
            var signer = keys[index].CreateSigner();
            return new OwnCertificate(genesis.ChainId, () => signer, TimeProvider.System);
        }

        CertificateCheck Check() => new(
            genesis.ChainId,
            null,
            (replica, message, signature) => identities.Verify(replica, message.Span, signature),
            TimeProvider.System);
    }

    private static async Task EchoAsync(Stream connection)
    {
        var message = new byte[MessageBytes];
        try
        {
            while (true)
            {
                await connection.ReadExactlyAsync(message);
                await connection.WriteAsync(message);
            }
        }
        catch (IOException)
        {
            // The benchmark is over.
        }
    }
}
