using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>A node's command port, with credentials.</summary>
/// <param name="Host">Its name or address.</param>
/// <param name="Port">Its command port.</param>
/// <param name="Token">The access token; null for none, or for the one that a node on this machine has generated.</param>
/// <param name="Security">The certificates; null: no TLS.</param>
internal sealed record CommandEndpoint(string Host, int Port, string? Token = null, CommandSecurity? Security = null)
{
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}

/// <summary>A connection failure, with a one-line message.</summary>
internal sealed class CommandConnectionException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public CommandConnectionException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    public CommandConnectionException(string message, Exception inner)
        : base(message, inner)
    {
    }
}

/// <summary>A connection to a node's command port. One command at a time.</summary>
internal sealed class CommandClient : IAsyncDisposable
{
    private static readonly TimeSpan ConnectBound = TimeSpan.FromSeconds(15);

    // Longer than the node's command timeout.
    private static readonly TimeSpan AnswerBound = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan FrameBound = TimeSpan.FromSeconds(30);

    private readonly CommandEndpoint _endpoint;
    private readonly Socket _socket;
    private readonly Stream _stream;
    private readonly FrameChannel _frames;
    private bool _isOver;

    private CommandClient(CommandEndpoint endpoint, Socket socket, Stream stream)
    {
        _endpoint = endpoint;
        _socket = socket;
        _stream = stream;
        _frames = new FrameChannel(stream, FrameChannel.MaxNodeFrame);
    }

    /// <summary>The node's reported name: a replica's, or <c>seed</c>.</summary>
    public string Name { get; private set; } = "";

    /// <summary>The node's reported chain, or null.</summary>
    public string? Chain { get; private set; }

    /// <summary>The node's reported chain id; null for a seed.</summary>
    internal string? ChainId { get; private set; }

    /// <summary>Whether the connection is reusable: false after a stream or a connection failure.</summary>
    // A node sends nothing unsolicited, so a readable socket is closed.
    public bool IsOpen => !_isOver && !_socket.Poll(0, SelectMode.SelectRead);

    /// <summary>Connects and authenticates.</summary>
    /// <exception cref="CommandConnectionException">The node is unreachable or denies access.</exception>
    public static async Task<CommandClient> ConnectAsync(CommandEndpoint endpoint, CancellationToken cancellation = default)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bound.CancelAfter(ConnectBound);
        Socket? socket = null;
        try
        {
            socket = await TcpDialer.ConnectAsync(endpoint.Host, endpoint.Port, bound.Token);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (endpoint.Security is { } security)
                stream = await security.AsCallerAsync(stream, endpoint.Host, bound.Token);
            var client = new CommandClient(endpoint, socket, stream);
            await client.GreetAsync(endpoint.Token, bound.Token);
            return client;
        }
        catch (Exception problem) when (IsOfConnection(problem, cancellation))
        {
            socket?.Dispose();
            throw Explain(
                endpoint,
                problem,
                "; check that it is a node's command port, and whether it requires TLS (--trust, --certificate). "
                + "For a provisioned node, pass your operator folder as --dir");
        }
        catch
        {
            socket?.Dispose();
            throw;
        }
    }

    /// <summary>Runs a command. Streamed lines go to <paramref name="onLine"/>. Cancellation leaves the connection unusable.</summary>
    /// <returns>The result; null when a stream ends.</returns>
    /// <exception cref="CommandProblemException">The node rejected the command, or it failed.</exception>
    /// <exception cref="CommandConnectionException">The connection broke.</exception>
    public async Task<CommandResult?> RunAsync(IReadOnlyList<string> words, Action<string> onLine, CancellationToken cancellation = default)
    {
        try
        {
            if (!await _frames.WriteAsync<CallerMessage>(new CallerMessage.Run([.. words]), FrameChannel.MaxCallerFrame, cancellation))
                throw CommandProblemException.Usage($"the command is longer than {FrameChannel.MaxCallerFrame} bytes");
            _isOver = true;
            var goesOn = false;
            while (true)
            {
                switch (await ReadAsync(goesOn ? Timeout.InfiniteTimeSpan : AnswerBound, cancellation))
                {
                    case NodeMessage.Line line:
                        goesOn = true;
                        onLine(ResultText.Clean(line.Text));
                        break;
                    case NodeMessage.Result result:
                        _isOver = false;
                        return result.Answer;
                    case NodeMessage.Refusal refusal:
                        _isOver = false;
                        throw new CommandProblemException(ResultText.Clean(refusal.Message), refusal.IsUsage);
                    case NodeMessage.End:
                        return null;
                    default:
                        throw new InvalidDataException("not a valid response");
                }
            }
        }
        catch (Exception problem) when (IsOfConnection(problem, cancellation))
        {
            throw Explain(_endpoint, problem);
        }
    }

    public ValueTask DisposeAsync() => _stream.DisposeAsync();

    private async Task GreetAsync(string? token, CancellationToken cancellation)
    {
        await _frames.WriteAsync<CallerMessage>(
            new CallerMessage.Hello(CallerMessage.CurrentVersion, token), FrameChannel.MaxCallerFrame, cancellation);
        switch (await ReadAsync(ConnectBound, cancellation))
        {
            case NodeMessage.Welcome welcome:
                (Name, Chain) = (ResultText.Clean(welcome.Name), welcome.Chain is { } chain ? ResultText.Clean(chain) : null);
                ChainId = welcome.ChainId;
                break;
            case NodeMessage.Refusal { Challenge: { } challenge } when token is null && ReplicaTls.IsOnThisMachine(_socket):
                await GreetAsync(Answer(challenge), cancellation);
                break;
            case NodeMessage.Refusal refusal:
                throw new CommandConnectionException($"{_endpoint} rejected the connection: {ResultText.Clean(refusal.Message)}");
            default:
                throw new InvalidDataException("not a valid response");
        }
    }

    private string Answer(TokenChallenge challenge)
    {
        try
        {
            return challenge.Answer((IPEndPoint)_socket.RemoteEndPoint!);
        }
        catch (ConfigurationProblemException problem)
        {
            throw new CommandConnectionException(
                $"{_endpoint} requires its token, so run pbm as the node's user, or pass a copy as --token-file: "
                + ResultText.Clean(problem.Message),
                problem);
        }
    }

    private async Task<NodeMessage> ReadAsync(TimeSpan idle, CancellationToken cancellation) =>
        await _frames.ReadAsync<NodeMessage>(idle, FrameBound, TimeProvider.System, cancellation)
            ?? throw new EndOfStreamException("the node closed the connection");

    private static bool IsOfConnection(Exception problem, CancellationToken cancellation) =>
        problem is OperationCanceledException && !cancellation.IsCancellationRequested
        || problem is SocketException or AuthenticationException or IOException or InvalidDataException;

    private static CommandConnectionException Explain(CommandEndpoint endpoint, Exception problem, string advice = "") => new(
        problem switch
        {
            SocketException or LookupPendingException => $"{endpoint} cannot be reached: {problem.Message}",
            OperationCanceledException => $"{endpoint} does not answer",
            AuthenticationException => $"the TLS handshake with {endpoint} failed: {problem.Message}",
            _ => $"{endpoint} closed the connection{advice}",
        },
        problem);
}
