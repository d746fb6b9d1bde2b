using System.Buffers.Binary;

namespace HotStuff.Simulation;

/// <summary>
/// Simulated signatures: 64-bit hashes of signer and statement that cost nanoseconds. They are forgeable, so simulated adversaries must
/// refrain from forging them. Quorums, distinct signers and statements are checked as usual.
/// </summary>
internal sealed class ModelScheme(Committee committee) : IQuorumScheme
{
    private const int ShareSize = 8;

    public bool CombinesAtOnce => true;

    public bool VerifyShare(ReadOnlySpan<byte> statement, SignatureShare share) =>
        committee.Contains(share.Signer) && IsSignature(share.Signer, statement, share.Signature.Bytes.Span);

    public bool ProvesShare(ReadOnlySpan<byte> statement, SignatureShare share) => VerifyShare(statement, share);

    public CombineResult Combine(ReadOnlySpan<byte> statement, IReadOnlyList<SignatureShare> shares)
    {
        var bad = new List<ReplicaId>();
        foreach (var share in shares)
        {
            if (!VerifyShare(statement, share))
                bad.Add(share.Signer);
        }

        if (bad.Count > 0)
            return new CombineResult.BadShares(bad);

        var signers = shares.Select(share => share.Signer).Distinct().Order().Take(committee.Quorum).ToList();
        var combined = new byte[signers.Count * (1 + ShareSize)];
        for (var i = 0; i < signers.Count; i++)
        {
            combined[i * (1 + ShareSize)] = (byte)signers[i].Index;
            BinaryPrimitives.WriteUInt64LittleEndian(combined.AsSpan((i * (1 + ShareSize)) + 1), Hash(signers[i], statement));
        }

        return new CombineResult.Combined(new Signature(combined));
    }

    public bool VerifyCombined(ReadOnlySpan<byte> statement, Signature combined)
    {
        var rest = combined.Bytes.Span;
        if (rest.Length != SizeOf(committee))
            return false;
        for (var previous = -1; !rest.IsEmpty; rest = rest[(1 + ShareSize)..])
        {
            var signer = new ReplicaId(rest[0]);
            if (signer.Index <= previous || !committee.Contains(signer) || !IsSignature(signer, statement, rest.Slice(1, ShareSize)))
                return false;
            previous = signer.Index;
        }

        return true;
    }

    /// <summary>Bytes of a combined signature.</summary>
    internal static int SizeOf(Committee committee) => committee.Quorum * (1 + ShareSize);

    internal static Signature Sign(ReplicaId signer, ReadOnlySpan<byte> statement)
    {
        var signature = new byte[ShareSize];
        BinaryPrimitives.WriteUInt64LittleEndian(signature, Hash(signer, statement));
        return new Signature(signature);
    }

    internal static bool IsSignature(ReplicaId signer, ReadOnlySpan<byte> statement, ReadOnlySpan<byte> signature) =>
        signature.Length == ShareSize && BinaryPrimitives.ReadUInt64LittleEndian(signature) == Hash(signer, statement);

    private static ulong Hash(ReplicaId signer, ReadOnlySpan<byte> statement) =>
        Mix(((ulong)(uint)signer.Index << 32) | (uint)statement.Length, statement);

    internal static ulong Mix(ulong seed, ReadOnlySpan<byte> statement)
    {
        // Each step is a bijection of the state. This is not cryptographic, but avoids collisions within a run.
        var state = Dice.Mix(seed);
        for (; statement.Length >= 8; statement = statement[8..])
            state = Dice.Mix(state ^ BinaryPrimitives.ReadUInt64LittleEndian(statement));
        Span<byte> rest = stackalloc byte[8];
        rest.Clear();
        statement.CopyTo(rest);
        return Dice.Mix(state ^ BinaryPrimitives.ReadUInt64LittleEndian(rest));
    }
}

/// <summary>The keys of a simulated replica.</summary>
internal sealed class ModelSigner(ReplicaId replica) : IReplicaSigner
{
    public ReplicaId Replica => replica;

    public Signature SignShare(ReadOnlySpan<byte> statement) => ModelScheme.Sign(replica, statement);

    public Signature Sign(ReadOnlySpan<byte> statement) => ModelScheme.Sign(replica, statement);
}

/// <summary>The identity keys of simulated replicas.</summary>
internal sealed class ModelIdentityKeys : IIdentityKeys
{
    public bool Verify(ReplicaId replica, ReadOnlySpan<byte> message, Signature signature) =>
        ModelScheme.IsSignature(replica, message, signature.Bytes.Span);
}
