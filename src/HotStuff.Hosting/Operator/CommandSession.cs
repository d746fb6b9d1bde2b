using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using HotStuff.Transport;

namespace HotStuff.Operator;

/// <summary>One operator's connection.</summary>
internal sealed class CommandSession(
    CommandHostOptions options, NodeToken? generated, CommandCatalog catalog, OperatorContext context, string caller)
{
    private long _idleSince = options.TimeProvider.GetTimestamp();
    private volatile bool _isBusy;

    public bool IsBusy => _isBusy;

    /// <summary>When the connection became idle, as a TimeProvider timestamp.</summary>
    public long IdleSince => Volatile.Read(ref _idleSince);

    /// <summary>Serves the connection. No behaviour of the peer makes it throw.</summary>
    public async Task RunAsync(NetworkStream stream, CancellationToken stop)
    {
        try
        {
            await using var secured = await SecureAsync(stream, stop);
            var frames = new FrameChannel(secured, FrameChannel.MaxCallerFrame);
            if (!await IsWelcomeAsync(frames, stream.Socket, stop))
                return;
            while (await frames.ReadAsync<CallerMessage>(options.IdleBound, options.MessageBound, options.TimeProvider, stop)
                    is CallerMessage.Run run
                && await AnswerAsync(frames, run.Words, stop))
            {
                // The loop condition serves each command.
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException or AuthenticationException
            or SocketException or ObjectDisposedException)
        {
            // The peer is gone, too slow or speaks another protocol, so no reply is possible.
        }
    }

    private async Task<Stream> SecureAsync(Stream stream, CancellationToken stop)
    {
        if (options.Security is not { } security)
            return stream;
        using var late = new CancellationTokenSource(options.MessageBound, options.TimeProvider);
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        return await security.AsNodeAsync(stream, why => context.Log.Note($"an operator at {caller} was rejected: {why}"), bound.Token);
    }

    private async Task<bool> IsWelcomeAsync(FrameChannel frames, Socket socket, CancellationToken stop)
    {
        // Null only if the caller has shown a certificate.
        var expected = generated?.Value ?? options.Token;
        var hello = await ReadHelloAsync(frames, stop);
        if (hello is { Token: null } && generated is not null && ReplicaTls.IsOnThisMachine(socket))
        {
            var challenge = TokenChallenge.For(generated);
            var missing = $"the token is missing (--token-file {generated.File})";
            await WriteAsync(frames, new NodeMessage.Refusal(missing, IsUsage: true, challenge), stop);
            expected = challenge.ProofOf(generated.Value, (IPEndPoint)socket.LocalEndPoint!);
            hello = await ReadHelloAsync(frames, stop);
        }

        if (hello is null)
            return false;
        var refusal = expected is not null && !AreEqual(hello.Token ?? "", expected) ? "the token is missing or wrong (--token-file)"
            : hello.Version != CallerMessage.CurrentVersion
                ? $"the program speaks version {hello.Version} of operator commands; allowed: {CallerMessage.CurrentVersion}"
            : null;
        NodeMessage answer = refusal is null
            ? new NodeMessage.Welcome(context.Name, context.Chain, ProgramVersion.Text, context.ChainId)
            : new NodeMessage.Refusal(refusal, IsUsage: true);
        await WriteAsync(frames, answer, stop);
        return refusal is null;
    }

    private async Task<CallerMessage.Hello?> ReadHelloAsync(FrameChannel frames, CancellationToken stop) =>
        await frames.ReadAsync<CallerMessage>(options.MessageBound, options.MessageBound, options.TimeProvider, stop)
            as CallerMessage.Hello;

    // Compare digests, so that timing does not reveal the length.
    private static bool AreEqual(string shown, string expected) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(shown)), SHA256.HashData(Encoding.UTF8.GetBytes(expected)));

    /// <summary>Returns false if the connection must close.</summary>
    private async Task<bool> AnswerAsync(FrameChannel frames, string?[] words, CancellationToken stop)
    {
        _isBusy = true;
        try
        {
            return await AnswerOneAsync(frames, words, stop);
        }
        finally
        {
            Volatile.Write(ref _idleSince, options.TimeProvider.GetTimestamp());
            _isBusy = false;
        }
    }

    private async Task<bool> AnswerOneAsync(FrameChannel frames, string?[] words, CancellationToken stop)
    {
        switch (await RunAsync(words, stop))
        {
            case LineStream stream:
                await StreamAsync(frames, stream, stop);
                return false;
            case CommandResult result:
                try
                {
                    return await WriteAsync(frames, new NodeMessage.Result(result), stop)
                        || await WriteAsync(
                            frames,
                            new NodeMessage.Refusal(
                                $"the answer is longer than {FrameChannel.MaxNodeFrame} bytes; ask for less", IsUsage: false),
                            stop);
                }
                finally
                {
                    result.Afterwards?.Invoke();
                }

            case Refused refused:
                return await WriteAsync(frames, new NodeMessage.Refusal(refused.Message, refused.IsUsage), stop);
            default:
                return false;
        }
    }

    private async Task<CommandAnswer> RunAsync(string?[] words, CancellationToken stop)
    {
        if (words.Length > CallerMessage.MaxWords || words.Contains(null))
            return new Refused($"a command has at most {CallerMessage.MaxWords} words", IsUsage: true);

        using var late = new CancellationTokenSource(options.CommandBound, options.TimeProvider);
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            return await catalog.RunAsync(words!, context, caller, bound.Token);
        }
        catch (CommandProblemException problem)
        {
            return new Refused(problem.Message, problem.IsUsage);
        }
        catch (Exception exception) when (
            exception is TimeoutException || (exception is OperationCanceledException && !stop.IsCancellationRequested))
        {
            return new Refused("the node did not answer in time", IsUsage: false);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // For example, the node is stopping. Only this command fails.
            return new Refused($"the command failed: {exception.Message.ReplaceLineEndings(" ")}", IsUsage: false);
        }
    }

    private async Task StreamAsync(FrameChannel frames, LineStream stream, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var leaving = EndWhenSpokenToAsync(frames, end);
        try
        {
            await foreach (var line in stream.Lines.WithCancellation(end.Token))
                await WriteAsync(frames, new NodeMessage.Line(line), end.Token);
            await WriteAsync(frames, new NodeMessage.End(), end.Token);
        }
        finally
        {
            await end.CancelAsync();
            await leaving;
        }
    }

    /// <summary>Ends the stream on any input or disconnect.</summary>
    private async Task EndWhenSpokenToAsync(FrameChannel frames, CancellationTokenSource end)
    {
        try
        {
            await frames.ReadAsync<CallerMessage>(Timeout.InfiniteTimeSpan, options.MessageBound, options.TimeProvider, end.Token);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            // The expected disconnect.
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    private async Task<bool> WriteAsync(FrameChannel frames, NodeMessage message, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(options.MessageBound, options.TimeProvider);
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        return await frames.WriteAsync(message, FrameChannel.MaxNodeFrame, bound.Token);
    }

    private sealed record Refused(string Message, bool IsUsage) : CommandAnswer;
}
