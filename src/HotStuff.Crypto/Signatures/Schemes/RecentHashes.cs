namespace HotStuff.Signatures;

/// <summary>
/// Thread-safe hash-to-curve cache. Signing, combining and verifying each spend a tenth of their time hashing the same statement.
/// </summary>
internal sealed class RecentHashes(Func<ReadOnlySpan<byte>, HashedMessage> hash)
{
    private const int Kept = 16;

    private readonly Lock _lock = new();
    private readonly (byte[] Statement, HashedMessage Hash)?[] _recent = new (byte[], HashedMessage)?[Kept];

    // Unsigned, because the counter wraps around within months.
    private uint _next;

    public HashedMessage Of(ReadOnlySpan<byte> statement)
    {
        lock (_lock)
        {
            foreach (var entry in _recent)
            {
                if (entry is var (known, point) && statement.SequenceEqual(known))
                    return point;
            }
        }

        var hashed = hash(statement);
        lock (_lock)
            _recent[_next++ % Kept] = (statement.ToArray(), hashed);
        return hashed;
    }
}
