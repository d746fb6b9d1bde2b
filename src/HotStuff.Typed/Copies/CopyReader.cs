using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// Produces the updates of a copy (docs/internals/reads.md, "Copies"). Every row of the copy is as it was at the feed's position, because
/// rows are listed as of that position. So the copy is consistent as soon as the listing ends.
/// </summary>
internal sealed class CopyReader(IHotStuffClient client, CopyPosition start)
{
    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    private ChangeReader _feed = ChangeReader.After(client, start.Change);
    private byte[]? _listedUpTo = start.ListedUpTo;
    private string? _resetReason = start == default ? "the copy is new" : null;

    // The height up to which the feed is read before more rows are listed; null if a recent one is needed.
    private Height? _height;

    /// <summary>Returns the next update. It waits for it, also during outages and migrations.</summary>
    public async Task<CopyUpdate> NextAsync(CancellationToken cancellation)
    {
        for (var pause = Pauses.First; ; pause = Pauses.After(pause))
        {
            try
            {
                if (await TryReadAsync(cancellation) is { } rows)
                {
                    var update = new CopyUpdate(new CopyPosition(_feed.Position, _listedUpTo), rows, _resetReason);
                    _resetReason = null;
                    return update;
                }
            }
            catch (ChangesGoneException gone)
            {
                _resetReason = gone.Problem;
            }
            catch (HotStuffClientException failure) when (Submitter.IsTransient(failure))
            {
                // The chain is unavailable or migrating, or a restore has lowered its height.
            }

            _height = null;
            await Task.Delay(pause, ClientCapabilities.Of(client).Runtime.Time, cancellation);
        }
    }

    /// <summary>Null if the reader must try again at a recent height.</summary>
    private async Task<List<RowChange>?> TryReadAsync(CancellationToken cancellation)
    {
        if (_height is { } height)
        {
            return _listedUpTo is null ? RowsOf(await _feed.NextAsync(cancellation))
                : _feed.HasMore ? RowsOf(await _feed.NextUpToAsync(height, cancellation))
                : await TryListAsync(_listedUpTo, height, cancellation);
        }

        _height = height = await ChainPoller.RecentHeightAsync(client, cancellation);
        _feed = _resetReason is null ? _feed.Copy() : await ChangeReader.AfterBlockAsync(client, height, cancellation);
        _feed.NoteReached(height);
        // The reset comes with the first rows, so a subscriber that cannot list them keeps its copy.
        return _resetReason is null
            ? RowsOf(await _feed.NextUpToAsync(height, cancellation))
            : await TryListAsync(afterKey: [], height, cancellation);
    }

    private async Task<List<RowChange>?> TryListAsync(byte[] afterKey, Height height, CancellationToken cancellation)
    {
        var request = new RowsRequest(_feed.Position, afterKey);
        var answer = (await client.QueryAsync(request.Write(), height, cancellation)).Result;
        switch (answer.Span)
        {
            case [(byte)AnswerKind.Answer, .. var page] when RowPages.TryRead(page) is { } read:
                _listedUpTo = read.LastKey;
                return read.Rows;
            case [(byte)AnswerKind.Gone or (byte)AnswerKind.Migrating]:
                return null;
            case [(byte)AnswerKind.Denied, .. var denial]:
                throw new HotStuffClientException(
                    ClientFailure.Denied, $"{_resetReason ?? "the copy is incomplete"}, and {Encoding.UTF8.GetString(denial)}");
            case [(byte)AnswerKind.Failed, .. var problem]:
                throw new HotStuffClientException(ClientFailure.WrongVersion, Encoding.UTF8.GetString(problem));
            default:
                throw Responses.NotTyped();
        }
    }

    /// <summary>The last write of each row; null if a change lacks its rows.</summary>
    private List<RowChange>? RowsOf(List<Change> changes)
    {
        // A client with a filter is then denied the listing, so its copy never becomes stale in silence.
        if (changes.Find(change => change.Rows is null || change.IsFiltered) is { } partial)
        {
            _resetReason = $"the feed lacks the rows of change {partial.Number} ({partial.Name})";
            return null;
        }

        var rows = new OrderedDictionary<(string, string), RowChange>();
        foreach (var row in changes.SelectMany(change => change.Rows!))
            rows[(row.Table, Encoding.UTF8.GetString(row.Key.Span))] = row;
        return [.. rows.Values];
    }
}
