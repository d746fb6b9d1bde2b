using System.Buffers;

namespace HotStuff.PrivateValues;

/// <summary>One request to one host. It stores the values that match their commitments. Failures of the own disk are exceptions.</summary>
/// <param name="holder">This member.</param>
/// <param name="holding">Its values of the sender.</param>
/// <param name="source">The host that is asked.</param>
/// <param name="isTooSlow">Whether to give the host up at a speed in bytes per second.</param>
internal sealed class Transfer(Holder holder, Holding holding, Source source, Func<double, bool> isTooSlow)
{
    // A host must send this much within each timeout.
    private const int StepBytes = 64 * 1024;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    // The speed of a shorter transfer says more about the latency.
    private static readonly TimeSpan Trial = TimeSpan.FromSeconds(5);

    private readonly List<(FileEntry Entry, byte[] Salted)> _small = [];
    private readonly long _start = holder.Time.GetTimestamp();
    private long _received;
    private long _nextStep = StepBytes;
    private bool _hasFalseBytes;

    public HashSet<Guid> Stored { get; } = [];

    /// <summary>The last problem, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>In bytes per second; null if the host has responded quickly.</summary>
    public double? Speed { get; private set; }

    public bool HasProgressed => Stored.Count > 0 || (_received >= StepBytes && !_hasFalseBytes);

    private TimeSpan Elapsed => holder.Time.GetElapsedTime(_start);

    private double Rate => _hasFalseBytes || !HasProgressed ? 0 : _received / Math.Max(Elapsed.TotalSeconds, 0.001);

    public async Task RunAsync(List<ValueRow> rows, CancellationToken cancellation)
    {
        // Only a request's first value can be continued.
        var begun = rows.ToLookup(row => holding.Partials.LengthOf(row.Id, source.Id) > 0);
        rows = [.. begun[true].Take(1), .. begun[false]];
        var request = new FetchRequest(holding.Self, holding.Sender, [.. rows.Select(row => row.Id)])
        {
            Offset = holding.Partials.LengthOf(rows[0].Id, source.Id),
        };
        using var deadline = new Deadline(Timeout, holder.Time, cancellation);
        try
        {
            await using var response = await holder.FetchAsync(source, request, deadline.Token);
            foreach (var row in rows)
                await ReceiveAsync(response, row, deadline);
            Speed = _hasFalseBytes || Elapsed >= Trial ? Rate : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            (Problem, Speed) = ("is too slow, or does not respond", Rate);
        }
        catch (TransferException failure)
        {
            (Problem, Speed) = (failure.Message, Rate);
        }

        await holding.Shelf.AddAsync(_small);
        holding.Missing.Remove(Stored);
    }

    private async ValueTask ReceiveAsync(Stream response, ValueRow row, Deadline deadline)
    {
        var presence = new byte[1];
        await ReadAsync(response, presence, deadline);
        var isSmall = row.Length <= ValueRow.SmallBytes;
        if (presence[0] != (byte)Presence.Present)
            Problem = row.IsAt(source.Id) ? $"lacks or withholds {row.Id}" : Problem;
        else if (await (isSmall ? ReceiveSmallAsync(response, row, deadline) : ReceiveLargeAsync(response, row, deadline)))
            Stored.Add(row.Id);
        else
            Problem = $"has sent bytes for {row.Id} that do not match its commitment";
    }

    private async ValueTask<bool> ReceiveSmallAsync(Stream response, ValueRow row, Deadline deadline)
    {
        var salted = new byte[Commitment.SaltBytes + row.Length];
        for (var filled = 0; filled < salted.Length;)
            filled += await ReadAsync(response, salted.AsMemory(filled), deadline);
        var isIntact = Commitment.Matches(row, salted);
        if (isIntact)
            _small.Add((FileEntry.Of(row), salted));
        _hasFalseBytes |= !isIntact;
        return isIntact;
    }

    private async ValueTask<bool> ReceiveLargeAsync(Stream response, ValueRow row, Deadline deadline)
    {
        var entry = FileEntry.Of(row);
        var partial = holding.Partials.Take(row.Id, source.Id) ?? new PartialValue(holding.Shelf.CreateDraft(), row);
        var (buffer, filled) = (ArrayPool<byte>.Shared.Rent(Commitment.ChunkBytes), 0);
        try
        {
            while (partial.Length < entry.SaltedLength)
            {
                var chunk = buffer.AsMemory(0, Math.Min(Commitment.ChunkBytes, entry.SaltedLength - partial.Length));
                while (filled < chunk.Length)
                    filled += await ReadAsync(response, chunk[filled..], deadline);
                partial.Append(chunk.Span, source.Id);
                filled = 0;
            }

            if (!partial.IsIntact())
            {
                // The host that has completed another's bytes may be honest.
                if (partial.Sources.Count > 1)
                    holding.Partials.Dispute(row.Id);
                else
                    _hasFalseBytes = true;
                return false;
            }

            // The own disk's time does not count against the host.
            deadline.Restart(System.Threading.Timeout.InfiniteTimeSpan);
            await holding.Shelf.AddAsync(partial.Draft, entry);
            holding.Missing.Remove([row.Id]);
            deadline.Restart(Timeout);
            return true;
        }
        catch (Exception failure) when (failure is TransferException or OperationCanceledException)
        {
            if (filled > 0)
                partial.Append(buffer.AsSpan(0, filled), source.Id);
            holding.Partials.Keep(partial, source.Id);
            partial = null;
            throw;
        }
        finally
        {
            partial?.Dispose();
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        }
    }

    /// <summary>Reads at least one byte.</summary>
    private async ValueTask<int> ReadAsync(Stream response, Memory<byte> buffer, Deadline deadline)
    {
        if (_received >= _nextStep)
        {
            _nextStep = _received + StepBytes;
            deadline.Restart(Timeout);
            if (Elapsed >= Trial && isTooSlow(Rate))
                throw new TransferException("is slow");
        }

        try
        {
            var read = await response.ReadAsync(buffer, deadline.Token);
            _received += read;
            return read > 0 ? read : throw new EndOfStreamException();
        }
        catch (Exception failure) when (failure is IOException or HttpRequestException)
        {
            // The exception's message can quote the response, which must not reach a log.
            throw new TransferException($"has not completed the transfer ({failure.GetType().Name})");
        }
    }
}
