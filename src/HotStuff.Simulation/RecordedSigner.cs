using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Simulation;

/// <summary>A simulated signer process. Its signing record survives replica crashes.</summary>
internal sealed class RecordedSigner(IReplicaSigner signer, ChainId chain) : IReplicaSigner
{
    private SigningRecord _record = SigningRecord.Empty;

    /// <inheritdoc/>
    public ReplicaId Replica => signer.Replica;

    public int Refusals { get; private set; }

    /// <inheritdoc/>
    public Signature SignShare(ReadOnlySpan<byte> statement) => MaySign(statement) ? signer.SignShare(statement) : Signature.None;

    /// <inheritdoc/>
    public Signature Sign(ReadOnlySpan<byte> statement) => MaySign(statement) ? signer.Sign(statement) : Signature.None;

    private bool MaySign(ReadOnlySpan<byte> bytes)
    {
        if (StatementKind.Of(bytes) is { } kind
            && (kind.Policy == SigningPolicy.Free
                || (RecordedStatement.TryRead(chain, kind, bytes) is { } statement && _record.Add(statement, out _record) is null)))
        {
            return true;
        }

        Refusals++;
        return false;
    }
}
