using System.Buffers;
using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>Serves the values that this member holds to their sender and their readers.</summary>
internal sealed class ValueServer(Holder holder)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<string, Asker> _askers = new(StringComparer.Ordinal);
    private volatile ILookup<string, string> _membersByFingerprint = Array.Empty<string>().ToLookup(one => one);

    /// <summary>Sets who may connect. The chain still decides on each request.</summary>
    public void Admit(IEnumerable<Peer> members) => _membersByFingerprint = members
        .SelectMany(member => member.Contacts, (member, contact) => (member.Id, contact.Fingerprint))
        .ToLookup(one => one.Fingerprint, one => one.Id);

    public bool IsAdmitted(string fingerprint) => _membersByFingerprint.Contains(fingerprint);

    public bool IsAdmitted(string fingerprint, string member) => _membersByFingerprint[fingerprint].Contains(member);

    /// <summary>False if the request is not from a host of the current member that it names.</summary>
    public async Task<bool> RespondAsync(string fingerprint, FetchRequest request, Stream response, CancellationToken cancellation)
    {
        var self = await holder.SelfAsync(cancellation);
        if (request.OnlyPresence && request.Reader != self)
            return false;
        var shelf = holder.StoredSenders(self).Contains(request.Sender) ? holder.ShelfOf(self, request.Sender) : null;
        if (await LookUpAsync(fingerprint, request, shelf, cancellation) is not { } rows)
            return false;
        var erased = request.OnlyPresence ? shelf?.RecordedAmong(request.Values.Except(rows.Keys).ToHashSet()) : null;
        var buffer = ArrayPool<byte>.Shared.Rent(Commitment.ChunkBytes);
        var (name, file, used) = ("", new ValueFile(null), 0);
        try
        {
            foreach (var id in request.Values)
            {
                var row = rows.GetValueOrDefault(id);
                if (row is not null && Shelf.NameOf(id, row.Length) is var next && next != name)
                {
                    file.Dispose();
                    (name, file) = (next, shelf!.Open(next));
                }

                var isPresent = row is not null && file.Has(row) && (!request.OnlyPresence || holder.Role == HostRole.Active);
                var length = isPresent && !request.OnlyPresence ? Commitment.SaltBytes + row!.Length : 0;
                var skipped = id == request.Values[0] ? Math.Min(request.Offset, length) : 0;
                await MakeRoomAsync();
                buffer[used++] = (byte)(isPresent ? Presence.Present : erased?.Contains(id) is true ? Presence.Erased : Presence.Absent);
                if (skipped < length)
                    file.SeekTo(id).Position += skipped;
                for (var left = length - skipped; left > 0;)
                {
                    await MakeRoomAsync();
                    var count = Math.Min(left, Commitment.ChunkBytes - used);
                    file.Stream.ReadExactly(buffer, used, count);
                    (used, left) = (used + count, left - count);
                }
            }

            await response.WriteAsync(buffer.AsMemory(0, used), cancellation);
            return true;
        }
        finally
        {
            file.Dispose();
            ArrayPool<byte>.Shared.Return(buffer, clearArray: true);
        }

        async ValueTask MakeRoomAsync()
        {
            if (used < Commitment.ChunkBytes)
                return;
            await response.WriteAsync(buffer.AsMemory(0, used), cancellation);
            used = 0;
        }
    }

    /// <summary>Returns the rows of the values that the reader may have, or null if the asker is none of its hosts.</summary>
    /// <remarks>The chain charges the reads to this member, so each other member gets only one at a time.</remarks>
    private async Task<Dictionary<Guid, ValueRow>?> LookUpAsync(
        string fingerprint, FetchRequest request, Shelf? shelf, CancellationToken cancellation)
    {
        var asker = _askers.GetOrAdd(request.Reader, _ => new Asker());
        (Dictionary<Guid, ValueRow> Rows, ImmutableArray<Peer> Members, Height Height) found;
        using (await asker.Turns.TakeAsync(cancellation))
        {
            if (MinInterval - holder.Time.GetElapsedTime(asker.LastAt) is { Ticks: > 0 } rest)
                await Task.Delay(rest, holder.Time, cancellation);
            asker.LastAt = holder.Time.GetTimestamp();
            ImmutableArray<Guid> stored = shelf is null ? [] : [.. request.Values.Except(shelf.Lacking(request.Values))];
            if (stored.IsEmpty && !request.OnlyPresence)
                return [];
            // The files of a host that has just returned may still have erased values.
            found = await holder.Chain.QueryAsync(request.Sender, stored, cancellation);
        }

        // No member is looked up by its fingerprint, so publishing another's gains nothing and blocks nobody.
        return found.Members.Any(member => member.Id == request.Reader && member.Contacts.Any(one => one.Fingerprint == fingerprint))
            && (holder.Grants is not { } grants || await grants.AllowsAsync(fingerprint, request, found.Height, cancellation))
            ? found.Rows.Where(row => row.Value.IsFor(request.Reader)).ToDictionary()
            : null;
    }

    private sealed class Asker
    {
        public Turns Turns { get; } = new();

        public long LastAt { get; set; }
    }
}
