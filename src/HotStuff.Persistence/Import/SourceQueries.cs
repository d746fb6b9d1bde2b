using Akka.Persistence.Query;

namespace HotStuff.Persistence;

/// <summary>Asks the source about the tags and offsets that the options name.</summary>
internal sealed class SourceQueries(PluginReader source, ImportOptions options)
{
    private readonly HashSet<string> _tags = [.. options.Tags, .. options.Offsets.Select(one => one.Tag).OfType<string>()];

    public static bool IsStart(Offset offset) => offset is NoOffset or Sequence { Value: <= 0 };

    /// <summary>A wrong tag or offset selects no events, so it would pass for a projection that has processed them all.</summary>
    public async Task ValidateAsync()
    {
        var started = options.Offsets.Where(one => !IsStart(one.Offset)).ToList();
        foreach (var tag in options.Tags.Union(started.Select(one => one.Tag).OfType<string>()))
        {
            if (!await source.HasEventAsync(tag, Offset.NoOffset()))
            {
                throw new InvalidDataException(
                    $"{options.ReadJournal} has no event tagged \"{tag}\"; check the name and the plugin's settings. "
                    + "If the tag really has no events, leave it out, and start its projections with NoOffset");
            }
        }

        foreach (var position in started)
        {
            if (position.Offset is Sequence { Value: var value } && !await source.HasEventAsync(position.Tag, Offset.Sequence(value - 1))
                && !await source.HasEventAsync(tag: null, Offset.Sequence(value - 1)))
            {
                var last = (await source.LastOffsetAsync(position.Tag) as Sequence)?.Value ?? 0;
                throw new InvalidDataException(
                    $"the offset {value} for {position.Tag ?? "all events"} is beyond the last event of {options.ReadJournal}. "
                    + $"If the projection has processed all events, and the latest were deleted, pass {last}");
            }
        }
    }

    /// <summary>All events. A named tag's own query decides which of them have it, because envelopes may omit or split tags.</summary>
    public async IAsyncEnumerable<StoredItem> EventsAsync()
    {
        var queries = _tags.ToDictionary(tag => tag, tag => source.QueryAsync(tag, Offset.NoOffset()).GetAsyncEnumerator());
        // The next event of each query, with the tags that wait for it.
        var next = new Dictionary<(string, long), string[]>();
        try
        {
            await AdvanceAsync(_tags);
            await foreach (var one in source.AllAsync())
            {
                var named = next.Remove((one.Id, one.Sequence), out var waiting) ? waiting : [];
                await AdvanceAsync(named);
                var others = one.Tags.Where(tag => !_tags.Contains(tag));
                yield return one with { Tags = [.. others.Union(named).Order(StringComparer.Ordinal)] };
            }

            if (next.Values.FirstOrDefault() is [var left, ..])
            {
                throw new InvalidDataException(
                    $"the source has event {queries[left].Current} tagged \"{left}\", but CurrentAllEvents lacks it or has another order");
            }
        }
        finally
        {
            foreach (var query in queries.Values)
                await query.DisposeAsync();
        }

        async ValueTask AdvanceAsync(IEnumerable<string> tags)
        {
            foreach (var tag in tags)
            {
                if (await queries[tag].MoveNextAsync() && queries[tag].Current is { Id: var id, Sequence: var sequence })
                    next[(id, sequence)] = [.. next.GetValueOrDefault((id, sequence), []), tag];
            }
        }
    }
}
