using System.Collections.Concurrent;

namespace HotStuff.PrivateValues;

/// <summary>Fetches values from their holders, and stores those that match their commitments.</summary>
internal sealed class Downloader(IValueNetwork network, MemberHosts hosts, TimeProvider time)
{
    // For each chunk of a response. So a holder that sends less than about 25 kB/s loses its turn.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string Member, int Slot), long> _failedAt = new();

    /// <summary>Returns the values of one sender that no holder has delivered, and why.</summary>
    public async Task<(List<ValueRow> Missing, string Reasons)> DownloadAsync(
        string self, Shelf shelf, List<ValueRow> rows, ImmutableArray<Peer> members, CancellationToken cancellation)
    {
        var reasons = new List<string>();
        var sender = rows[0].Sender;
        var holders = members.SelectMany(member => hosts.SourcesOf(member, self))
            .OrderBy(one => _failedAt.GetValueOrDefault((one.Id, one.Slot)))
            .ThenBy(one => !one.IsOwnMember).ThenBy(one => one.Id != sender);
        foreach (var holder in holders)
        {
            var wanted = rows.FindAll(row => row.StateOf(holder.Id) == HolderState.Holding);
            if (wanted.Count == 0)
                continue;
            var stored = new HashSet<Guid>();
            if (await TryAsync(holder, new FetchRequest(self, sender, [.. wanted.Select(row => row.Id)]), wanted, stored) is { } reason)
            {
                reasons.Add($"{holder.Name} {reason}");
                _failedAt[(holder.Id, holder.Slot)] = time.GetTimestamp();
            }

            rows = rows.FindAll(row => !stored.Contains(row.Id));
        }

        reasons.AddRange(members
            .Where(member => member.Id != self && member.Contacts.IsEmpty)
            .Where(member => rows.Exists(row => row.StateOf(member.Id) == HolderState.Holding))
            .Select(member => $"{member.Name} has not started a host with private values"));
        return (rows, reasons.Count > 0 ? string.Join("; ", reasons) : "no other current member has it");

        async Task<string?> TryAsync(Source holder, FetchRequest request, List<ValueRow> wanted, HashSet<Guid> stored)
        {
            using var deadline = new Deadline(Timeout, time, cancellation);
            var transfer = new Transfer(shelf, deadline, stored);
            string? reason;
            try
            {
                await using var response = await network.FetchAsync(holder, request, deadline.Token);
                reason = await transfer.ReceiveAsync(response, wanted);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                reason = "is too slow, or does not respond";
            }
            catch (TransferException failure)
            {
                reason = failure.Message;
            }
            catch (Exception failure) when (failure is IOException or HttpRequestException && !FileErrors.IsDiskFull(failure))
            {
                // The exception's message can quote the response, which must not reach a log.
                reason = $"has not completed the transfer ({failure.GetType().Name})";
            }

            await transfer.StoreSmallAsync();
            return reason;
        }
    }

    private sealed class Transfer(Shelf shelf, Deadline deadline, HashSet<Guid> stored)
    {
        private readonly List<(FileEntry Entry, byte[] Salted)> _small = [];
        private int _sinceRestart;

        /// <summary>Returns the last problem, or null.</summary>
        public async Task<string?> ReceiveAsync(Stream response, List<ValueRow> rows)
        {
            string? problem = null;
            var (buffered, isPresent) = (response, new byte[1]);
            foreach (var row in rows)
            {
                await buffered.ReadExactlyAsync(isPresent, deadline.Token);
                if (isPresent[0] == 0)
                    problem = $"lacks or withholds {row.Id}";
                else if (!await (row.Length <= ValueRow.SmallBytes ? ReceiveSmallAsync(buffered, row) : ReceiveLargeAsync(buffered, row)))
                    problem = $"has sent bytes for {row.Id} that do not match its commitment";
            }

            return problem;
        }

        public async Task StoreSmallAsync()
        {
            await shelf.AddAsync(_small);
            stored.UnionWith(_small.Select(value => value.Entry.Id));
        }

        private async Task<bool> ReceiveSmallAsync(Stream response, ValueRow row)
        {
            var salted = new byte[Commitment.SaltBytes + row.Length];
            await response.ReadExactlyAsync(salted, deadline.Token);
            Count(salted.Length);
            var isIntact = Commitment.Of(row.Sender, row.Id, salted).AsSpan().SequenceEqual(row.Commitment);
            if (isIntact)
                _small.Add((FileEntry.Of(row), salted));
            return isIntact;
        }

        private async Task<bool> ReceiveLargeAsync(Stream response, ValueRow row)
        {
            var entry = FileEntry.Of(row);
            using var draft = shelf.CreateDraft();
            using var hash = Commitment.Begin(row.Sender, row.Id);
            var (commitment, length) = await Commitment.CopyAsync(hash, response, draft.Stream, entry.SaltedLength, Count, deadline.Token);
            if (length < entry.SaltedLength)
                throw new EndOfStreamException();
            if (!commitment.AsSpan().SequenceEqual(row.Commitment))
                return false;
            // The own disk's time does not count against the holder.
            deadline.Restart(System.Threading.Timeout.InfiniteTimeSpan);
            await shelf.AddAsync(draft, entry);
            deadline.Restart(Timeout);
            return stored.Add(row.Id);
        }

        private void Count(int bytes)
        {
            if ((_sinceRestart += bytes) < Commitment.ChunkBytes)
                return;
            _sinceRestart = 0;
            deadline.Restart(Timeout);
        }
    }
}
