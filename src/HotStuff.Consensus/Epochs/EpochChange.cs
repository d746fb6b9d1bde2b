namespace HotStuff.Consensus;

/// <summary>
/// The batch that ends an epoch. Its sequence number is the next epoch. Its concatenated commands hold the configuration and approvals,
/// which <c>HotStuff.Crypto</c> verifies.
/// </summary>
/// <remarks>It is the only batch in the closing block. Descendants are empty, so that no command is lost or executed twice.</remarks>
internal static class EpochChange
{
    /// <summary>Reserved client id, which cannot be derived from any key.</summary>
    public static ClientId Client => new(UInt128.MaxValue);

    /// <summary>
    /// Splits the approved configuration of epoch 1 or later into commands. Ordinary changes have no <paramref name="salvage"/>.
    /// </summary>
    public static CommandBatch Create(
        Epoch next, ReadOnlyMemory<byte> configuration, int maxCommandBytes = int.MaxValue, Salvage? salvage = null)
    {
        var commands = new List<ReadOnlyMemory<byte>>();
        ReadOnlyMemory<byte> content = salvage is null ? configuration : (byte[])[.. salvage.Encode(), .. configuration.Span];
        for (var rest = content; !rest.IsEmpty; rest = rest[commands[^1].Length..])
            commands.Add(rest[..Math.Min(rest.Length, Math.Max(1, maxCommandBytes))]);
        return CommandBatch.Create(Client, next.Number, commands);
    }

    /// <summary>Whether the batch changes the epoch.</summary>
    public static bool IsChange(CommandBatch batch) => batch.Client == Client;

    /// <summary>A closing block's change, otherwise null.</summary>
    public static CommandBatch? In(Block block) => block.Batches is [var only] && IsChange(only) ? only : null;

    /// <summary>Whether a block illegally combines a change with other batches.</summary>
    public static bool IsMixed(Block block) => block.Batches.Count > 1 && block.Batches.Any(IsChange);

    /// <summary>The epoch that a change begins.</summary>
    public static Epoch NextOf(CommandBatch change) => new(change.FirstSequence);

    /// <summary>The new configuration, with approvals.</summary>
    public static ReadOnlyMemory<byte> ConfigurationOf(CommandBatch change)
    {
        var content = ContentOf(change);
        _ = Salvage.TryRead(ref content);
        return content;
    }

    /// <summary>The salvage decision, if any.</summary>
    public static Salvage? SalvageOf(CommandBatch change)
    {
        var content = ContentOf(change);
        return Salvage.TryRead(ref content);
    }

    private static ReadOnlyMemory<byte> ContentOf(CommandBatch change)
    {
        var (content, length) = (new byte[change.Body.Length].AsMemory(), 0);
        foreach (var command in change)
        {
            command.CopyTo(content[length..]);
            length += command.Length;
        }

        return content[..length];
    }
}
