using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>A signer's response: a signature or a refusal.</summary>
internal sealed record SignerAnswer(Signature Signature, SigningRefusal? Refusal)
{
    /// <summary>Parses an untrusted frame; null unless it is a response.</summary>
    public static SignerAnswer? TryRead(SignerFrame frame) => frame.Kind switch
    {
        SignerFrameKind.Done => new SignerAnswer(new Signature(frame.Content.ToArray()), null),
        SignerFrameKind.Refused when frame.Content.Length == 1 => new SignerAnswer(Signature.None, (SigningRefusal)frame.Content.Span[0]),
        _ => null,
    };
}

/// <summary>A pending request to the signer process, on which one thread blocks.</summary>
internal sealed class SignerCall(SignerFrameKind kind, byte[] content)
{
    private readonly object _lock = new();
    private readonly long _begun = Environment.TickCount64;
    private bool _isReader;

    public SignerFrameKind Kind => kind;

    public ReadOnlySpan<byte> Content => content;

    public bool HasEnded { get; private set; }

    /// <summary>The response; null if pending or abandoned.</summary>
    public SignerAnswer? Answer { get; private set; }

    public TimeSpan Age => TimeSpan.FromMilliseconds(Environment.TickCount64 - _begun);

    public void End(SignerAnswer? answer)
    {
        lock (_lock)
        {
            (Answer, HasEnded) = (answer, true);
            Monitor.Pulse(_lock);
        }
    }

    /// <summary>
    /// Wakes the thread that waits for this call, and makes it the one that reads the connection's responses for all callers.
    /// </summary>
    public void MakeReader()
    {
        lock (_lock)
        {
            _isReader = true;
            Monitor.Pulse(_lock);
        }
    }

    /// <summary>Blocks until the call ends (false) or this thread becomes the reader (true).</summary>
    public bool Wait()
    {
        lock (_lock)
        {
            while (!HasEnded && !_isReader)
                Monitor.Wait(_lock);
            _isReader = false;
            return !HasEnded;
        }
    }
}
