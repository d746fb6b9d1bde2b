using Akka.Actor;
using Akka.Persistence.Query;

namespace HotStuff.Persistence;

/// <summary>
/// The steps of an import. The chain always holds a prefix of the source, so a run needs no record of earlier ones, and never overwrites.
/// </summary>
internal sealed class ImportRun(ActorSystem application, ActorSystem raw, ImportOptions options, CancellationToken cancellation)
{
    private const int IdsInFlight = 16;

    private readonly PluginReader _source = new(raw, options.Journal, options.SnapshotStore, options.ReadJournal, cancellation);
    private readonly PluginReader _chain =
        new(raw, options.TargetJournal, options.TargetSnapshotStore, RawSystem.TargetQueries, cancellation);

    private readonly ImportWriter _writer = new(application, options.TargetJournal, options.TargetSnapshotStore, cancellation);
    private readonly ImportComparison _comparison = new(application);

    // Sorted, because without a read journal the ids decide the order of the events, which each run must repeat.
    private readonly SortedSet<string> _ids = new(options.PersistenceIds, StringComparer.Ordinal);

    private SourceQueries Queries => new(_source, options);

    private ParallelOptions Parallelism => new() { MaxDegreeOfParallelism = IdsInFlight, CancellationToken = cancellation };

    public async Task<ImportResult> RunAsync()
    {
        var hasNamedIds = _ids.Count > 0;
        await _source.StartAsync();
        var listed = await _source.IdsAsync().ToListAsync(cancellation);
        await Parallel.ForEachAsync(_ids.Except(listed, StringComparer.Ordinal), Parallelism, async (id, _) => await RequireKnownAsync(id));
        _ids.UnionWith(listed);
        if (_ids.Count == 0 && !await SourceEventsAsync().AnyAsync(cancellation))
            throw new InvalidDataException($"{options.Journal} has no events, and no persistence ids were given; check its settings");
        if (!await _writer.IsUnfinishedAsync())
            await Parallel.ForEachAsync(_chain.IdsAsync(), Parallelism, async (id, _) => await RequireFromSourceAsync(id));
        await _writer.BeginAsync();
        await Queries.ValidateAsync();
        var deleted = new DeletedEvents(_source, options);
        var events = await CopyEventsAsync(deleted);

        // Adds ids that only the query of events has shown, and ids that are not from the source, for the comparison to find.
        await foreach (var id in _chain.IdsAsync())
            _ids.Add(id);
        await ForEachIdAsync("copying highest numbers", async id => await deleted.CheckAsync(id, await CopyHighestAsync(id), cancellation));
        // Before any snapshot is copied, so that the next run may name another snapshot store.
        deleted.RequireConsent();
        deleted.RequireAllIds(hasNamedIds);
        await ForEachIdAsync("copying snapshots", CopySnapshotsAsync);

        var tagged = await CompareEventsAsync(events);
        var snapshots = 0L;
        await ForEachIdAsync("comparing recoveries", async id => Interlocked.Add(ref snapshots, await CompareAsync(id)));
        var offsets = new List<ProjectionOffset>();
        foreach (var position in options.Offsets)
            offsets.Add(await TranslateAsync(position, events));
        var ids = await _chain.IdsAsync().LongCountAsync(cancellation);
        await _writer.FinishAsync();
        return new ImportResult(ids, events, tagged, snapshots, offsets);
    }

    private static InvalidDataException Conflict() =>
        new("an application has written to one of the two sides, or another import is running; stop it, and import into an empty space");

    private IAsyncEnumerable<StoredItem> SourceEventsAsync() =>
        options.ReadJournal is null ? _ids.ToAsyncEnumerable().SelectMany(id => _source.ReplayAsync(id)) : Queries.EventsAsync();

    private async Task<bool> IsInSourceAsync(string id) =>
        await _source.HighestAsync(id) > 0 || await _source.SnapshotsAsync(id).AnyAsync(cancellation);

    /// <summary>The ids come from the database, so an unknown one is a damaged name, whose actor would be lost.</summary>
    private async Task RequireKnownAsync(string id)
    {
        if (!await IsInSourceAsync(id))
        {
            throw new InvalidDataException(
                $"the source has no event and no snapshot of the persistence id \"{id}\". Pass the ids exactly as the database has them, "
                + "without headers, quotes or padding, and name the snapshot store that the application used");
        }
    }

    /// <summary>The replicas accept an import into a space whose application saves only snapshots, and the mark would stop it.</summary>
    private async Task RequireFromSourceAsync(string id)
    {
        if (!await IsInSourceAsync(id))
            throw ImportComparison.Difference("persistence ids", "no more", $"\"{id}\"");
        await _comparison.MissingAsync("snapshots", _source.SnapshotsAsync(id), _chain.SnapshotsAsync(id)).AnyAsync(cancellation);
    }

    private async Task<long> CopyEventsAsync(DeletedEvents deleted)
    {
        // The last command of a killed import may still run after this one has read the end.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var (step, end) = (new ImportStep(options.Progress, "copying events"), await _writer.EndAsync());
            var source = ImportWriter.CheckOrderAsync(SourceEventsAsync()).Select(deleted.Note);
            var missing = _comparison.MissingAsync("events", source, _chain.AllAsync(), step);
            if (await _writer.TryAppendAsync(missing, end, step))
                return step.Finish();
        }

        throw Conflict();
    }

    private async Task<long> CopyHighestAsync(string id)
    {
        var highest = await _source.HighestAsync(id);
        if (highest > await _chain.HighestAsync(id) && !await _writer.TryRaiseHighestAsync(id, highest))
            throw Conflict();
        return highest;
    }

    private async Task CopySnapshotsAsync(string id)
    {
        await foreach (var snapshot in _comparison.MissingAsync("snapshots", _source.SnapshotsAsync(id), _chain.SnapshotsAsync(id)))
            await _writer.SaveAsync(snapshot);
    }

    /// <summary>Returns the number of events with a tag.</summary>
    private async Task<long> CompareEventsAsync(long total)
    {
        var (step, tagged) = (new ImportStep(options.Progress, "comparing events", total), 0L);
        var copies = _chain.AllAsync().Select(one =>
        {
            tagged += one.Tags.Length > 0 ? 1 : 0;
            return one;
        });
        await _comparison.RequireSameAsync("events", SourceEventsAsync(), copies, step);
        return tagged;
    }

    /// <summary>Finds events that the source's query has skipped. Returns the number of snapshots.</summary>
    private async Task<long> CompareAsync(string id)
    {
        await _comparison.RequireSameAsync("recoveries", Replay(_source), Replay(_chain));
        if ((await _source.HighestAsync(id), await _chain.HighestAsync(id)) is var (expected, actual) && expected != actual)
            throw ImportComparison.Difference($"highest sequence numbers of \"{id}\"", $"{expected}", $"{actual}");
        return await _comparison.RequireSameAsync("snapshots", _source.SnapshotsAsync(id), _chain.SnapshotsAsync(id));

        // Not every journal reports timestamps in a recovery.
        IAsyncEnumerable<StoredItem> Replay(PluginReader side) => side.ReplayAsync(id).Select(one => one with { Ticks = 0 });
    }

    // Only the source can interpret its offsets: they may count per tag, or name a deleted event. So ask it for the next event.
    private async Task<ProjectionOffset> TranslateAsync(ProjectionOffset old, long end)
    {
        var next = await _source.QueryAsync(old.Tag, old.Offset).FirstOrDefaultAsync(cancellation);
        var offset = SourceQueries.IsStart(old.Offset) ? Offset.Sequence(0)
            : next is null ? StoredOffsets.Of(end, _writer.History)
            : Offset.Sequence(await _chain.OffsetOfAsync(next) - 1);
        var subject = old.Tag is null ? $"events after offset {old.Offset}" : $"events tagged \"{old.Tag}\" after offset {old.Offset}";
        var step = new ImportStep(options.Progress, $"comparing {subject}");
        await _comparison.RequireSameAsync(subject, Query(_source, old.Offset), Query(_chain, offset), step);
        return new ProjectionOffset(old.Tag, offset);

        // Some journals report only the tag that was asked for.
        IAsyncEnumerable<StoredItem> Query(PluginReader side, Offset after) =>
            side.QueryAsync(old.Tag, after).Select(one => one with { Tags = [] });
    }

    private async Task ForEachIdAsync(string name, Func<string, Task> action)
    {
        var step = new ImportStep(options.Progress, name, _ids.Count);
        await Parallel.ForEachAsync(_ids, Parallelism, async (id, _) =>
        {
            await action(id);
            step.Add();
        });
        step.Finish();
    }
}
