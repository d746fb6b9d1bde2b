using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>Connects a node to its signer process. The shared token applies to TCP, and is empty if not configured.</summary>
internal sealed record SignerAccess(SignerAddress Address, ChainId Chain, string Token)
{
    /// <summary>The node's files whose directories are searched for a <see cref="SignerToken"/>.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>Lets a signer whose token is lost switch to its next keys.</summary>
    public KeySuccession? Succession { get; init; }

    /// <summary>Timeout for connecting and for writes.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(10);

    /// <exception cref="SignerUnavailableException">The signer is unreachable or busy, or authentication failed.</exception>
    public async Task<SignerSession> ConnectAsync(CancellationToken cancellation)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bound.CancelAfter(Bound);
        Stream? stream = null;
        try
        {
            var connection = Address is SignerAddress.Remote remote
                ? await OpenAsync(remote, bound.Token).ConfigureAwait(false)
                : Open((SignerAddress.Local)Address);
            stream = connection;
            var isSignedBy = (ReplicaId _, string _) => true;
            if (Address is SignerAddress.Remote port)
            {
                // Read after connecting: the signer may only just have created the token.
                var token = Token.Length == 0 && port.IsOfThisMachine ? SignerToken.Find(Files, port) : Token;
                (stream, isSignedBy) = await SignerHandshake.ConnectAsync(stream, Chain, token, bound.Token).ConfigureAwait(false)
                    ?? throw new SignerUnavailableException(token.Length == 0
                        ? $"the signer at {Address} requires a token, but this node has none (hotstuff.signer.token-file)"
                        : $"the signer at {Address} has a different token than this node");
            }

            var session = SignerSession.Begin(connection.Socket, stream, Succession)
                ?? throw new SignerUnavailableException($"the process at {Address} is not a signer, or its version is incompatible");
            return isSignedBy(session.Greeting.Replica, session.Greeting.Keys.Identity)
                ? session
                : throw new SignerUnavailableException($"the signer at {Address} does not have the identity key that it claims");
        }
        catch (Exception e)
        {
            if (stream is not null)
                await stream.DisposeAsync().ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            if (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
                throw new SignerUnavailableException($"the signer at {Address} is unavailable: {WhyNot(e)}", e);
            if (e is ConfigurationProblemException)
                throw new SignerUnavailableException(e.Message, e);
            throw;
        }
    }

    private static string WhyNot(Exception problem) => problem switch
    {
        OperationCanceledException and not LookupPendingException => "it does not answer",
        // .NET reports a missing Unix socket as AddressNotAvailable.
        SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.AddressNotAvailable } =>
            "nothing listens there; start it, or check the address",
        _ => problem.Message.ReplaceLineEndings(" "),
    };

    // Connects synchronously: after one asynchronous call, every later call on the socket wakes an extra thread.
    private static NetworkStream Open(SignerAddress.Local address)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified)
        {
            // Also bounds Connect, which blocks when a hung signer's backlog is full.
            SendTimeout = (int)Bound.TotalMilliseconds,
        };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(address.Path));
            return StreamOf(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<NetworkStream> OpenAsync(SignerAddress.Remote address, CancellationToken cancellation)
    {
        var socket = await TcpDialer.ConnectAsync(address.Host, address.Port, cancellation).ConfigureAwait(false);
        try
        {
            return StreamOf(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static NetworkStream StreamOf(Socket socket) => new(socket, ownsSocket: true)
    {
        ReadTimeout = (int)Bound.TotalMilliseconds,
        WriteTimeout = (int)Bound.TotalMilliseconds,
    };
}

/// <summary>A connection to a signer process, after its greeting.</summary>
internal sealed record SignerSession(Socket Socket, Stream Stream, SignerFrameReader Reader, SignerGreeting Greeting)
{
    public SignerFrameWriter Writer { get; } = new(Stream);

    /// <summary>Whether data has arrived or the connection has closed.</summary>
    public bool HasSomethingToRead
    {
        get
        {
            try
            {
                return Socket.Poll(0, SelectMode.SelectRead);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Reads the greeting; null on any other input.</summary>
    /// <exception cref="IOException">The connection failed, or the signer is busy.</exception>
    public static SignerSession? Begin(Socket socket, Stream stream, KeySuccession? succession)
    {
        var reader = new SignerFrameReader(stream);
        if (reader.Read() is not { } frame)
            return null;
        if (frame.Kind == SignerFrameKind.Busy)
            throw new IOException("it serves another node");
        if (frame.Kind == SignerFrameKind.HsmUnavailable)
        {
            if (SignerGreeting.TryDecode(frame.Content.Span) is { } lost && succession?.RequestFor(lost) is { } request)
            {
                var writer = new SignerFrameWriter(stream);
                writer.Add(SignerFrameKind.Find, 0, request);
                writer.Flush();
            }

            throw new IOException("it cannot use its PKCS#11 token, and its log says why");
        }

        if (frame.Kind != SignerFrameKind.Greeting || SignerGreeting.TryDecode(frame.Content.Span) is not { } greeting)
            return null;
        // The signer stays silent while the node sends no requests.
        stream.ReadTimeout = Timeout.Infinite;
        return new SignerSession(socket, stream, reader, greeting);
    }
}

/// <summary>The signer process is unavailable. The one-line message says why.</summary>
internal sealed class SignerUnavailableException(string message, Exception? cause = null) : HotStuffException(message, cause);
