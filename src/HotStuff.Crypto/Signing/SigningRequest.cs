using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A node's request for a signature over untrusted bytes.</summary>
internal sealed record SigningRequest(uint Id, ReplicaSigner Keys, SigningKey Key, byte[] Statement)
{
    /// <summary>Signs without any check.</summary>
    public Signature Sign() => Key == SigningKey.Share ? Keys.SignShare(Statement) : Keys.Sign(Statement);
}

/// <summary>Receives responses from any thread. Must not throw.</summary>
internal interface ISigningClient
{
    /// <summary>Sends a signature or a refusal, possibly buffered until <see cref="Flush"/>.</summary>
    void Answer(uint id, Signature signature, SigningRefusal? refusal);

    void Flush();
}
