using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Reads the change feed page by page. Every query checks that the chain still has the reader's last change.</summary>
internal sealed class ChangeReader(IHotStuffClient client, PageRequest next)
{
    private static readonly TimeSpan MigrationPause = TimeSpan.FromMilliseconds(250);

    private readonly ChainPoller _poller = new(client) { Topic = PageRequest.Topic };
    private PageRequest _next = next;

    /// <summary>The last change before the next page.</summary>
    public ChangePosition Position => new(_next.After, _next.History ?? 0);

    /// <summary>Whether the next page is available without a new block.</summary>
    public bool HasMore { get; private set; }

    public static ChangeReader After(IHotStuffClient client, ChangePosition position) =>
        new(client, new PageRequest(position.Number, 0, 0, position.History));

    /// <summary>Returns a reader after the position, or from now on. Throws if the change feed cannot be read from there.</summary>
    public static async Task<ChangeReader> OpenAsync(IHotStuffClient client, ChangePosition? after, CancellationToken cancellation)
    {
        if (after is { } position)
        {
            var reader = After(client, position);
            var checking = await client.QueryAsync(reader._next.Write(), cancellation);
            PageOf(await reader.SettleAsync(checking.Result, reader._next, cancellation), reader._next);
            return reader;
        }

        // A query sees this client's commands. Without one, a faulty replica could pass off any old height as the current one.
        if (ClientCapabilities.Of(client).Observer is null)
            await client.SubmitAsync(Envelope.Tick, cancellation);
        var height = (await client.QueryAsync(new PageRequest(long.MaxValue, 0, 0).Write(), cancellation)).Height;
        return await AfterBlockAsync(client, height, cancellation);
    }

    /// <summary>Returns a reader after the changes up to a height.</summary>
    public static async Task<ChangeReader> AfterBlockAsync(IHotStuffClient client, Height height, CancellationToken cancellation)
    {
        var request = new PageRequest(PageRequest.Last, height.Next.Number, 0, History: 0);
        var last = (await client.QueryAsync(request.Write(), height, cancellation)).Result;
        return After(client, PageOf(last, request).Changes is [var change] ? change.Position : default);
    }

    /// <summary>Returns an independent reader with the same next change.</summary>
    public ChangeReader Copy() => new(client, _next);

    /// <summary>Returns the next changes. It waits for them, also during outages.</summary>
    /// <exception cref="ChangesGoneException">The replicas do not have the next change, or have another history.</exception>
    public async Task<List<Change>> NextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var answer = await _poller.NextAsync(upTo => (_next with { UpTo = upTo.Number }).Write(), HasMore, cancellation);
            try
            {
                answer = await SettleAsync(answer, _next with { UpTo = _poller.UpTo.Number }, cancellation);
            }
            catch (HotStuffClientException failure) when (Submitter.IsTransient(failure))
            {
                HasMore = true;
                continue;
            }

            if (answer.Span is [(byte)AnswerKind.Migrating])
            {
                HasMore = true;
                await Task.Delay(MigrationPause, ClientCapabilities.Of(client).Runtime.Time, cancellation);
                continue;
            }

            (var changes, HasMore) = PageOf(answer, _next);
            // A reader can start ahead of the replicas' height. Then it has the changes that they push, or some of them.
            if (_poller.IsPushed && changes[0].Number != _next.After + 1)
            {
                HasMore = true;
            }
            else if (changes is [.., var last])
            {
                try
                {
                    await AddPartsAsync(last, cancellation);
                }
                catch (HotStuffClientException failure) when (Submitter.IsTransient(failure))
                {
                    HasMore = true;
                    await Task.Delay(MigrationPause, ClientCapabilities.Of(client).Runtime.Time, cancellation);
                    continue;
                }

                _next = _next with { After = last.Number, History = last.Position.History };
                return changes;
            }
        }
    }

    /// <summary>Returns the next changes up to a height that the chain has reached, possibly none. It does not retry.</summary>
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    public async Task<List<Change>> NextUpToAsync(Height height, CancellationToken cancellation)
    {
        var changes = await PageUpToAsync(height, cancellation);
        if (changes is [.., var last])
        {
            await AddPartsAsync(last, cancellation);
            _next = _next with { After = last.Number, History = last.Position.History };
        }

        return changes;
    }

    /// <summary>Returns the position of the next change up to such a height, if any, without fetching the parts of a large one.</summary>
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    public async Task<ChangePosition?> PeekUpToAsync(Height height, CancellationToken cancellation) =>
        await PageUpToAsync(height, cancellation) is [var change, ..] ? change.Position : null;

    /// <summary>Keeps replicas below this height from responding to the next query, which would take a command to settle.</summary>
    public void NoteReached(Height height) => _poller.StartAt(height);

    private static (List<Change> Changes, bool HasMore) PageOf(ReadOnlyMemory<byte> answer, PageRequest request) =>
        answer.Span is [(byte)AnswerKind.Answer, .. var page] && Journal.TryReadPage(page) is { } read
            ? read
            : throw FailureOf(answer.Span, request);

    private static HotStuffException FailureOf(ReadOnlySpan<byte> answer, PageRequest request) => answer switch
    {
        [(byte)AnswerKind.Gone] => ChangesGoneException.Dropped(request.After < 0 ? $"of height {request.From}" : $"after {request.After}"),
        [(byte)AnswerKind.NoSuchChange] => ChangesGoneException.OtherHistory($"the chain has no change {request.After}"),
        [(byte)AnswerKind.OtherHistory] => ChangesGoneException.OtherHistory($"the chain has a different change {request.After}"),
        [(byte)AnswerKind.Migrating] => Responses.Migrating(),
        _ => Responses.NotTyped(),
    };

    private async Task<List<Change>> PageUpToAsync(Height height, CancellationToken cancellation)
    {
        var request = _next with { UpTo = height.Number };
        var answer = await client.QueryAsync(request.Write(), height, cancellation);
        (var changes, HasMore) = PageOf(await SettleAsync(answer.Result, request, cancellation), request);
        return changes;
    }

    /// <summary>Fetches the rows of a change that has <see cref="RowParts"/>. Such a change is the last one of its page.</summary>
    private async Task AddPartsAsync(Change change, CancellationToken cancellation)
    {
        if (change.Parts == default)
            return;
        var rows = new List<RowChange>();
        for (var index = 0; index < change.Parts.Count; index++)
        {
            var request = new PartRequest(change.Position, index);
            var answer = (await client.QueryAsync(request.Write(), change.Height, cancellation)).Result;
            if (answer.Span is not [(byte)AnswerKind.Answer, var isFiltered, .. var part])
                throw FailureOf(answer.Span, request.Check);
            rows.AddRange(RowParts.RowsIn(part));
            change.IsFiltered |= isFiltered != 0;
        }

        change.Rows = rows;
    }

    /// <summary>Repeats a request whose response is not final.</summary>
    private async Task<ReadOnlyMemory<byte>> SettleAsync(ReadOnlyMemory<byte> answer, PageRequest request, CancellationToken cancellation)
    {
        if (answer.Span is not [(byte)AnswerKind.NoSuchChange])
            return answer;
        // The replicas that responded may only be behind. Those that have executed a new command are not.
        var again = (request with { UpTo = 0 }).Write();
        if (ClientCapabilities.Of(client).Observer is { } observer)
            return (await client.QueryAsync(again, await observer.ValidatorsHeight(cancellation), cancellation)).Result;
        await client.SubmitAsync(Envelope.Tick, cancellation);
        return (await client.QueryAsync(again, cancellation)).Result;
    }
}
