using System.Diagnostics.CodeAnalysis;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>What keeps a replica from submitting an epoch change. These numbers go over the wire.</summary>
[Flags]
internal enum Obstacles : uint
{
    None = 0,

    /// <summary>The replica has not made the change pending.</summary>
    Declined = 1,

    /// <summary>The change lacks approvals.</summary>
    Approvals = 2,

    /// <summary>The change is pending until its new validators are connected.</summary>
    NewValidators = 4,

    /// <summary>The replica cannot load its keys of the next epoch.</summary>
    NewKeys = 8,
}

/// <summary>Why a replica has not submitted an epoch change: a line for the operator, and codes for the tool.</summary>
internal sealed record Objection(string Text, Obstacles Obstacles)
{
    [return: NotNullIfNotNull(nameof(text))]
    public static implicit operator Objection?(string? text) => text is null ? null : new(text, Obstacles.Declined);

    public static Objection OfNewValidators(string names) =>
        new($"{names} must follow the chain first: start with this file, and wait until it is connected", Obstacles.NewValidators);

    public static Objection OfNewKeys(ReplicaId replica) => new(
        $"{replica} cannot load its new keys: "
        + "the .next file beside its key file is missing, belongs to a different draft, or is unusable (see the log of its node or signer)",
        Obstacles.NewKeys);

    public Objection And(Objection? other) => other is null ? this : new($"{Text}; {other.Text}", Obstacles | other.Obstacles);
}
