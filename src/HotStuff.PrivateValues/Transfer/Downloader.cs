using System.Collections.Concurrent;

namespace HotStuff.PrivateValues;

/// <summary>
/// Chooses the hosts from which values are fetched. It asks the fastest holder first, and leaves a slow one for another that may be twice
/// as fast. Thread-safe.
/// </summary>
internal sealed class Downloader(Holder holder)
{
    // After this time, a host that was slow or down gets another chance.
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(30);

    // A fetch from a slow holder must learn of new holders, and of the new contact of one that has restarted.
    private static readonly TimeSpan ListAge = TimeSpan.FromSeconds(5);

    // Only of hosts whose last transfer has failed, or has taken long.
    private readonly ConcurrentDictionary<(string Member, int Slot), (double BytesPerSecond, long At)> _speeds = new();

    /// <summary>Returns the values of one sender that no holder has delivered, and why.</summary>
    public async Task<(List<ValueRow> Missing, string Reasons)> DownloadAsync(
        Holding holding, List<ValueRow> rows, ImmutableArray<Peer> members, CancellationToken cancellation)
    {
        var (sources, latest, readAt) = (Sources(), new Dictionary<Guid, ValueRow>(), holder.Time.GetTimestamp());
        var (failed, reasons) = (new Dictionary<Source, long>(), new OrderedDictionary<Source, string>());
        for (var source = Next(SpeedOf); source is not null && rows.Count > 0;)
        {
            var (asked, isListed) = (source, IsListed(source));
            var transfer = new Transfer(holder, holding, source, speed => Candidates().Any(one => one != asked && Hope(one) > 2 * speed));
            var running = transfer.RunAsync(rows, cancellation);
            try
            {
                while (!await running.EndsWithinAsync(ListAge, holder.Time))
                    await RefreshAsync();
            }
            finally
            {
                await running;
            }

            rows = rows.FindAll(row => !transfer.Stored.Contains(row.Id));
            if (transfer.Speed is { } speed)
                _speeds[(source.Id, source.Slot)] = (speed, holder.Time.GetTimestamp());
            else if (transfer.Stored.Count > 0)
                _speeds.TryRemove((source.Id, source.Slot), out _);
            if (isListed && transfer.Problem is { } problem)
                reasons[source] = $"{source.Name} {problem}";
            // Only progress brings failed hosts back, so the loop ends.
            if (transfer.HasProgressed)
                failed = failed.Where(one => !HasRested(one.Key)).ToDictionary();
            else
                failed[source] = holder.Time.GetTimestamp();
            if (transfer.HasProgressed && rows.Count > 0 && holder.Time.GetElapsedTime(readAt) >= ListAge)
                await RefreshAsync();
            source = Next(transfer.HasProgressed ? Hope : SpeedOf);
        }

        var silent = members.Where(one => one.Id != holding.Self && one.Contacts.IsEmpty && rows.Exists(row => row.IsAt(one.Id)))
            .Select(member => $"{member.Name} has not started a host with private values");
        return (rows, string.Join("; ", reasons.Values.Concat(silent).DefaultIfEmpty("no other current member has it")));

        async Task RefreshAsync()
        {
            (latest, members) = await holding.ReadAsync(rows.ConvertAll(row => row.Id), cancellation);
            (sources, readAt) = (Sources(), holder.Time.GetTimestamp());
        }

        List<Source> Sources() => members.SelectMany(member => holder.Hosts.SourcesOf(member, holding.Self))
            .OrderBy(one => !one.IsOwnMember).ThenBy(one => one.Id != holding.Sender).ToList();

        bool IsListed(Source one) => rows.Exists(row => latest.GetValueOrDefault(row.Id, row).IsAt(one.Id));

        // By this fetch's own failure, because other fetches also change the speeds.
        bool HasRested(Source one) => !failed.TryGetValue(one, out var at) || holder.Time.GetElapsedTime(at) > Memory;

        IEnumerable<Source> Candidates() => sources.Where(one => IsListed(one) && HasRested(one));

        // After a restore, the only copy may be at a member that the chain does not list.
        Source? Next(Func<Source, double> speed) => sources.Where(IsListed).Except(failed.Keys).MaxBy(speed)
            ?? sources.Except(failed.Keys).FirstOrDefault(one => Hope(one) > 0);
    }

    private double SpeedOf(Source source) =>
        _speeds.TryGetValue((source.Id, source.Slot), out var last) ? last.BytesPerSecond : double.PositiveInfinity;

    private double Hope(Source source) => IsForgotten(source) ? double.PositiveInfinity : SpeedOf(source);

    private bool IsForgotten(Source source) =>
        _speeds.TryGetValue((source.Id, source.Slot), out var last) && holder.Time.GetElapsedTime(last.At) > Memory;
}
