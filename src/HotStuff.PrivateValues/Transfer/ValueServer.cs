using System.Buffers;

namespace HotStuff.PrivateValues;

/// <summary>Serves the values that this member holds to their sender and their readers.</summary>
internal sealed class ValueServer(Holder holder)
{
    private volatile ILookup<string, string> _membersByFingerprint = Array.Empty<string>().ToLookup(one => one);

    /// <summary>Sets who may connect. The chain still decides on each request.</summary>
    public void Admit(IEnumerable<Peer> members) => _membersByFingerprint = members
        .SelectMany(member => member.Contacts, (member, contact) => (member.Id, contact.Fingerprint))
        .ToLookup(one => one.Fingerprint, one => one.Id);

    public bool IsAdmitted(string fingerprint) => _membersByFingerprint.Contains(fingerprint);

    public bool IsAdmitted(string fingerprint, string member) => _membersByFingerprint[fingerprint].Contains(member);

    /// <summary>False if the certificate is not that of the current member that the request names.</summary>
    public async Task<bool> RespondAsync(string fingerprint, FetchRequest request, Stream response, CancellationToken cancellation)
    {
        // The files of a host that has just returned may still have erased values.
        var (rows, members) = await holder.Chain.QueryAsync(request.Sender, request.Values, cancellation);
        // No member is looked up by its fingerprint, so publishing another's gains nothing and blocks nobody.
        if (!members.Any(member => member.Id == request.Reader && member.Contacts.Any(contact => contact.Fingerprint == fingerprint)))
            return false;
        var shelf = rows.Count == 0 ? null : (await holder.HoldingOfAsync(request.Sender, cancellation)).Shelf;
        var buffer = ArrayPool<byte>.Shared.Rent(Commitment.ChunkBytes);
        var (name, file, used) = ("", new ValueFile(null), 0);
        try
        {
            foreach (var id in request.Values)
            {
                var row = rows.GetValueOrDefault(id) is { } known && known.IsFor(request.Reader) ? known : null;
                if (row is not null && Shelf.NameOf(id, row.Length) is var next && next != name)
                {
                    file.Dispose();
                    (name, file) = (next, shelf!.Open(next));
                }

                var isPresent = row is not null && file.Has(row) && (!request.OnlyPresence || holder.Role == HostRole.Active);
                var left = isPresent && !request.OnlyPresence ? Commitment.SaltBytes + row!.Length : 0;
                await MakeRoomAsync();
                buffer[used++] = isPresent ? (byte)1 : (byte)0;
                for (var source = left > 0 ? file.SeekTo(id) : null; left > 0;)
                {
                    await MakeRoomAsync();
                    var count = Math.Min(left, Commitment.ChunkBytes - used);
                    source!.ReadExactly(buffer, used, count);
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
}
