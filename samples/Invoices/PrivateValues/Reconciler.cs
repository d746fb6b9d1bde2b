using HotStuff.Typed;

namespace PrivateValues;

/// <summary>Whether a pass has left nothing to do, and why a value could not be fetched.</summary>
public sealed record PassResult(bool IsComplete, string? Problem = null);

/// <summary>
/// Makes the store agree with the chain, one sender at a time. It compares states instead of following the change feed, so the same code
/// handles a new value, a long outage, and a restore of the chain or of the store.
/// </summary>
public sealed class Reconciler(TypedClient chain, ValueStore store, PeerTls tls, ValueOptions options, TimeProvider clock)
{
    // Limits how much of this member's history quota a sender can use up with the commands that it causes.
    private const int MaxValuesPerPass = 16;

    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(10);

    public async Task<PassResult> RunAsync(string self, Peer sender, CancellationToken cancellation)
    {
        var rows = await ListAsync(sender.Id, cancellation);
        if (sender.Id == self)
            await EraseSentAsync(self, rows, cancellation);
        else
            DeleteReceived(sender.Id, rows);

        var held = store.From(sender.Id).Select(entry => entry.Key).ToHashSet();
        var pending = rows.Values.Where(row => row.IsErased || IsAwaited(row)).ToList();
        // In random order, so that values which never arrive do not block the others.
        var chosen = pending.Shuffle().Take(MaxValuesPerPass).ToList();
        var problem = await FetchAsync(sender, chosen.FindAll(row => !row.IsErased && !held.Contains(row.Key)), cancellation);
        foreach (var row in chosen)
        {
            if (row.IsErased)
                await chain.SendAsync(new ConfirmErasure(row.Key), cancellationToken: cancellation);
            else if (store.Find(row.Key) is not null)
                await chain.SendAsync(new AcknowledgeValue(row.Key, row.Commitment), cancellationToken: cancellation);
        }

        return new PassResult(problem is null && chosen.Count == pending.Count, problem);

        bool IsAwaited(ValueRow row) => sender.Id != self && (!held.Contains(row.Key) || row.Undelivered.Contains(self));
    }

    private async Task<Dictionary<ValueKey, ValueRow>> ListAsync(string sender, CancellationToken cancellation)
    {
        var rows = new List<ValueRow>();
        string? cursor = null;
        do
        {
            var page = await chain.ReadAsync(new ListValues(sender, cursor), cancellation);
            rows.AddRange(page.Items);
            cursor = page.Next;
        }
        while (cursor is not null);
        return rows.ToDictionary(row => row.Key);
    }

    // The sender keeps a value that the chain does not know. Its command may be in flight, and after a restore it is the only copy.
    private async Task EraseSentAsync(string self, Dictionary<ValueKey, ValueRow> rows, CancellationToken cancellation)
    {
        foreach (var entry in store.From(self))
        {
            var row = rows.GetValueOrDefault(entry.Key);
            if (entry.IsTombstone && row is { IsErased: false })
                await chain.SendAsync(new EraseValue(entry.Key.Id), cancellationToken: cancellation);
            else if (!entry.IsTombstone && (row?.IsErased ?? await chain.ReadAsync(new IsValueErased(entry.Key.Id), cancellation)))
                store.ReplaceWithTombstone(entry.Key);
        }
    }

    // After a restore, a row can be missing, or belong to another value with the same id.
    private void DeleteReceived(string sender, Dictionary<ValueKey, ValueRow> rows)
    {
        foreach (var entry in store.From(sender))
        {
            if (rows.GetValueOrDefault(entry.Key) is not { IsErased: false } row || row.Commitment != entry.Commitment)
                store.Delete(entry.Key);
        }
    }

    /// <summary>Stores the values that arrive intact, and returns the last problem.</summary>
    private async Task<string?> FetchAsync(Peer sender, List<ValueRow> rows, CancellationToken cancellation)
    {
        if (rows.Count == 0)
            return null;
        if (sender.Contact is null)
            return "the sender has published no contact, or is no longer a member";
        if (options.HostOf(sender.Name) is not { } host)
            return $"the sender's host is unknown: set PrivateValues:Hosts:{sender.Name}";

        using var http = tls.CreateClient(host, sender.Contact);
        using var timeout = new CancellationTokenSource(FetchTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        string? problem = null;
        foreach (var row in rows)
        {
            try
            {
                var value = new SaltedValue(await http.GetByteArrayAsync($"{row.Key.Id}", either.Token));
                if (value.Matches(row))
                    store.Add(new StoredValue(row.Key, row.Commitment, row.EraseAt), value);
                else
                    problem = $"the value {row.Key.Id} does not match its commitment";
            }
            catch (HttpRequestException failure)
            {
                // The exception's message can quote the response, which must not reach a log.
                var cause = failure.StatusCode is { } status ? $"status {(int)status}" : $"{failure.HttpRequestError}";
                problem = $"GET {http.BaseAddress}{row.Key.Id} failed: {cause}";
            }
            catch (OperationCanceledException) when (timeout.IsCancellationRequested)
            {
                return $"GET {http.BaseAddress}{row.Key.Id} timed out";
            }
        }

        return problem;
    }
}
