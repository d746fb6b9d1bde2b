namespace HotStuff.Storage;

/// <summary>Storage errors, each with cause, location and remedy.</summary>
internal static class StoreErrors
{
    // An empty store is safe for at most f replicas at once, because a replica then recovers its signatures from its peers.
    public static StoreException Damaged(string what, string how, Exception? cause = null) => new(
        $"{what} is damaged ({how}): check the disk, then move the data directory away and start again: the replica asks the others what "
        + "it has signed, and fetches blocks and state from them. Never do this on more than f replicas at a time.",
        cause!)
    {
        Damage = $"the store is damaged ({how})",
    };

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
        new(
            $"{what} belongs to replica {owner}, not to {wanted}: start with the key file of {owner}, or use another data directory; "
            + "a replica with an empty one fetches everything from the others.")
        {
            IsWrongDirectory = true,
        };

    public static void ThrowUnlessAbove(Block root, Height committed)
    {
        if (root.Height <= committed)
            throw new ArgumentException($"Block {root} is not above the last committed height {committed}.", nameof(root));
    }

    public static void ThrowUnlessNext(IReadOnlyList<Block> blocks, Height height, BlockId tip)
    {
        foreach (var block in blocks)
        {
            if (block.Height != height.Next || block.Parent != tip)
                throw new ArgumentException($"Block {block} does not follow the committed block {tip} {height}.", nameof(blocks));
            height = block.Height;
            tip = block.Id;
        }
    }

    public static StoreException Unusable(string path, Exception e) => Full(path, e) ?? WrongDirectory(
        $"The data directory {path} cannot be used ({OneLine(e)}): "
        + $"{FileErrors.RemedyFor(e) ?? "make it a directory that this user may write"}.",
        e);

    public static StoreException Unopened(string path, RocksException e)
    {
        var reason = OneLine(e);
        if (FileErrors.IsDatabaseLocked(e) || (OperatingSystem.IsWindows() && IsOpenElsewhere(Path.Combine(path, "LOCK"))))
        {
            return WrongDirectory(
                $"The store in {path} is in use by another process or another node: stop that one, or use another data directory.", e);
        }

        if (FileErrors.IsUnsupported(e))
            return NewerFormat(path, "parts that this binary does not support", e);
        if (FileErrors.IsCorruption(e))
            return Damaged($"The store in {path}", reason, e);
        return Full(path, e) ?? WrongDirectory(
            $"The store in {path} cannot be opened ({reason}): "
            + $"{FileErrors.RemedyFor(e) ?? "check that this user may read and write all of the directory"}.",
            e);
    }

    public static StoreException NewerFormat(string path, string what, Exception? cause = null) =>
        new($"The store in {path} has {what}: use the binary that wrote it, or use another data directory.", cause!);

    public static StoreException Unwritable(string path, Exception e) => Failed(path, "written", e);

    // The advice for damage gives up the data, which is intact if the process only lacks a permission or a resource.
    public static StoreException Unreadable(string path, Exception e) =>
        FileErrors.IsLocal(e) ? Failed(path, "read", e) : Damaged($"The store in {path}", OneLine(e), e);

    private static StoreException Failed(string path, string access, Exception e) => new(
        $"The store in {path} cannot be {access} ({OneLine(e)}): "
        + $"{FileErrors.RemedyFor(e) ?? "free disk space or check the disk"}, then start again.",
        e);

    // Windows translates its messages, and RocksDB drops the code.
    private static bool IsOpenElsewhere(string file)
    {
        try
        {
            File.OpenHandle(file).Dispose();
            return false;
        }
        catch (Exception e) when (FileErrors.Is(e))
        {
            return e is IOException problem && FileErrors.IsLocked(problem);
        }
    }

    private static StoreException? Full(string path, Exception e) => FileErrors.IsDiskFull(e)
        ? new($"The disk of {path} is full ({OneLine(e)}): free some space, and try again.", e)
        : FileErrors.IsTooLarge(e)
            ? new($"A file in {path} is too large for its file system, or for the limit of ulimit -f.", e)
            : null;

    private static StoreException WrongDirectory(string message, Exception cause) => new(message, cause) { IsWrongDirectory = true };

    private static string OneLine(Exception e) => e.Message.ReplaceLineEndings(" ").Trim();
}
