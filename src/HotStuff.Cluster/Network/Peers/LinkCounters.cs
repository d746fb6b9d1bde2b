namespace HotStuff.Cluster;

/// <summary>Why a handshake message was rejected.</summary>
internal enum LinkRefusal
{
    /// <summary>The sender is not another validator.</summary>
    NotAPeer,

    /// <summary>The wire protocol version differs.</summary>
    WrongVersion,

    /// <summary>The rate limit was exceeded.</summary>
    TooMany,

    /// <summary>The message addresses another replica.</summary>
    WrongRecipient,

    /// <summary>The nonce is unknown or used: a second answer to a repeated challenge, or a replay.</summary>
    UnknownNonce,

    /// <summary>The signature is invalid.</summary>
    BadSignature,
}

/// <summary>Counts rejected handshake messages. Thread-safe.</summary>
internal sealed class LinkCounters
{
    private readonly long[] _refused = new long[Enum.GetValues<LinkRefusal>().Length];

    /// <summary>Number of rejections for a reason.</summary>
    public long Refused(LinkRefusal reason) => Interlocked.Read(ref _refused[(int)reason]);

    internal void Count(LinkRefusal reason) => Interlocked.Increment(ref _refused[(int)reason]);
}
