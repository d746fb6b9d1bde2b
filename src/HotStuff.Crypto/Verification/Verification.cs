using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Verification result: exactly one of <see cref="Value"/> and <see cref="Reason"/> is set.</summary>
internal readonly record struct Verification<T>
    where T : class
{
    internal Verification(T value, Refusal? reason)
    {
        Value = reason is null ? new Verified<T>(value) : null;
        Reason = reason;
    }

    /// <summary>The verified value, or null.</summary>
    public Verified<T>? Value { get; }

    /// <summary>The reason for the rejection, or null.</summary>
    public Refusal? Reason { get; }
}

/// <summary>Result of combining shares: a certificate, or the signers of invalid shares.</summary>
internal readonly record struct Combination<T>
    where T : class
{
    internal Combination(T certificate)
    {
        Certificate = new Verified<T>(certificate);
        BadSigners = [];
    }

    internal Combination(IEnumerable<ReplicaId> badSigners) => BadSigners = [.. badSigners];

    /// <summary>The certificate, or null if some shares were invalid.</summary>
    public Verified<T>? Certificate { get; }

    /// <summary>Signers of invalid shares; empty on success.</summary>
    public ImmutableArray<ReplicaId> BadSigners { get; }
}
