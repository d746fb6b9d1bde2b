using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Shared storage errors.</summary>
internal static class StoreErrors
{
    // Recovery makes wiping a store safe, for at most f replicas at once.
    public static StoreException Damaged(string what, string how, Exception? cause = null)
    {
        var message = $"{what} is damaged ({how}): check the disk, then remove the data directory, "
            + "not those of more than f replicas at a time, and start again: "
            + "the replica asks the others what it has signed, and fetches blocks and state from them.";
        return cause is null ? new StoreException(message) : new StoreException(message, cause);
    }

    public static StoreException LostWrites(string directory, ulong flushed, ulong found) =>
        Damaged($"The store in {directory}", $"write {flushed} was flushed to its log, and write {found} is the last that can be read");

    public static StoreException WrongChain(string what, ChainId owner, ChainId wanted) =>
        new($"{what} belongs to chain {owner}, not to chain {wanted}: "
            + "start with that chain's genesis file, or use another data directory.")
        {
            IsWrongDirectory = true,
        };

    // A replica must never adopt another's safety record.
    public static StoreException WrongReplica(string what, ReplicaId owner, ReplicaId wanted) =>
        new($"{what} belongs to replica {owner}, not to {wanted}: start with the key file of {owner}, or use another data directory; "
            + "a replica with an empty one fetches all it needs.")
        {
            IsWrongDirectory = true,
        };

    public static void ThrowUnlessAbove(Block root, Height committed)
    {
        ArgumentNullException.ThrowIfNull(root);
        if (root.Height <= committed)
            throw new ArgumentException($"Block {root} is not above the last committed height {committed}.", nameof(root));
    }

    public static void ThrowUnlessNext(IReadOnlyList<Block> blocks, Height height, BlockId tip)
    {
        ArgumentNullException.ThrowIfNull(blocks);
        foreach (var block in blocks)
        {
            if (block.Height != height.Next || block.Parent != tip)
                throw new ArgumentException($"Block {block} does not follow the committed block {tip} {height}.", nameof(blocks));
            height = block.Height;
            tip = block.Id;
        }
    }
}
