using System.Net;
using System.Net.Sockets;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Signer;

/// <summary>Listens for nodes at a signer process's address.</summary>
internal sealed class SignerListener : IDisposable
{
    private const int Backlog = 128;
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(10);

    private readonly Socket? _unixSocket;
    private readonly TcpPort? _port;
    private readonly CancellationTokenSource _stop = new();
    private readonly SignerAddress _address;
    private readonly OwnCertificate _certificate;
    private readonly string _token;

    private SignerListener(SignerAddress address, OwnCertificate certificate, string token)
    {
        (_address, _certificate, _token) = (address, certificate, token);
        if (address is SignerAddress.Local local)
            _unixSocket = ListenOn(local.Path);
        else
            _port = ListenOn((SignerAddress.Remote)address);
    }

    /// <summary>Empty for a Unix socket.</summary>
    public IReadOnlyList<IPEndPoint> LocalEndPoints => _port?.LocalEndPoints ?? [];

    /// <summary>Starts listening. Certificate and token apply only to TCP, which requires both.</summary>
    /// <exception cref="ConfigurationProblemException">The address cannot be listened on, or needs a token.</exception>
    public static SignerListener Start(SignerAddress address, OwnCertificate certificate, string token)
    {
        if (address is SignerAddress.Remote && token.Length == 0)
        {
            throw new ConfigurationProblemException(
                $"{address} is reachable from other machines, so it requires a token: pass --token-file, and give the node the same token");
        }

        try
        {
            return new SignerListener(address, certificate, token);
        }
        // An overlong Unix socket path throws ArgumentOutOfRangeException.
        catch (Exception e) when (e is SocketException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationProblemException($"{address} cannot be listened on: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>Accepts connections, and blocks until the listener is disposed.</summary>
    public void Accept(Action<Socket> accepted)
    {
        _port?.AcceptAsync((socket, _) => accepted(socket), TimeProvider.System, _stop.Token).GetAwaiter().GetResult();
        while (_unixSocket is not null)
        {
            try
            {
                accepted(_unixSocket.Accept());
            }
            catch (SocketException)
            {
                Thread.Sleep(TcpPort.AcceptPause);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
        }
    }

    /// <summary>Authenticates a connection; null if the caller lacks the token. Unix sockets rely on file permissions alone.</summary>
    /// <exception cref="IOException">The connection has closed.</exception>
    /// <exception cref="SocketException">The connection was already closed.</exception>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The TLS handshake failed.</exception>
    /// <exception cref="OperationCanceledException">The handshake timed out.</exception>
    public async Task<Stream?> SecureAsync(NetworkStream connection)
    {
        connection.WriteTimeout = (int)Bound.TotalMilliseconds;
        if (_address is SignerAddress.Local)
            return connection;
        using var bound = new CancellationTokenSource(Bound);
        return await SignerHandshake.AcceptAsync(connection, _certificate.Current, _token, bound.Token).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _port?.Dispose();
        _unixSocket?.Dispose();
        if (_address is SignerAddress.Local { Path: var path })
            File.Delete(path);
    }

    private static Socket ListenOn(string path)
    {
        RemoveLeftOver(path);
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        // No race: connections are impossible before Listen.
        PrivateFiles.RestrictFile(path);
        if (!OperatingSystem.IsWindows() && IsSharedWithGroup(folder))
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        socket.Listen(Backlog);
        return socket;
    }

    // Only this exact mode is taken as a wish to share. A team's folder or a pod's volume has the setgid bit too, but its group can write.
    private static bool IsSharedWithGroup(DirectoryInfo folder) => folder.UnixFileMode == (UnixFileMode)Convert.ToInt32("2750", 8);

    private static TcpPort ListenOn(SignerAddress.Remote address) => TcpPort.Listen(
        HostAddresses.ToListenOnAsync(address.Host, CancellationToken.None).GetAwaiter().GetResult(), address.Port, Backlog);

    /// <summary>Removes the stale socket of a killed process, but never a regular file or a live socket.</summary>
    private static void RemoveLeftOver(string path)
    {
        if (!File.Exists(path) || IsFile(path))
            return;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            File.Delete(path);
        }
    }

    private static bool IsFile(string path)
    {
        try
        {
            File.OpenHandle(path).Dispose();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
