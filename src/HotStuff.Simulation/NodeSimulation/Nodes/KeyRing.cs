using HotStuff.Configuration;

namespace HotStuff.NodeSimulation;

/// <summary>The keys that a replica has had, which stand in for its key files. It signs with one of them.</summary>
internal sealed class KeyRing(List<ReplicaSigner> all, ReplicaSigner current, Func<Action<byte[]>?> observer) : IEpochSigner
{
    /// <summary>Called for each share of a certificate, such as a vote.</summary>
    public required Action SignsShare { get; init; }

    public ReplicaId Replica => current.Replica;

    public string Origin => "the simulated key file";

    public bool HasKeysOf(Validator validator) => current.HasKeysOf(validator);

    public IEpochSigner? Find(EpochConfiguration configuration, Validator validator, Epoch? last) =>
        all.Find(keys => keys.HasKeysOf(validator)) is { } found ? new KeyRing(all, found, observer) { SignsShare = SignsShare } : null;

    public Signature SignShare(ReadOnlySpan<byte> statement)
    {
        SignsShare();
        return current.SignShare(Show(statement));
    }

    public Signature Sign(ReadOnlySpan<byte> statement) => current.Sign(Show(statement));

    private ReadOnlySpan<byte> Show(ReadOnlySpan<byte> statement)
    {
        observer()?.Invoke(statement.ToArray());
        return statement;
    }
}
