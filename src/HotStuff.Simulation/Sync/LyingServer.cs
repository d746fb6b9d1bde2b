using HotStuff.Sync;

namespace HotStuff.Simulation;

/// <summary>
/// The catch-up server of a Byzantine replica. Random draws determine which data it serves, how fast it responds, and how often it lies.
/// </summary>
internal sealed class LyingServer(Dice dice, TimeSpan timeout)
{
    private readonly Stock _stock = dice.Chance(300) ? Stock.OldestCheckpoint : dice.Pick(Enum.GetValues<Stock>());
    private readonly Pace _pace = dice.Chance(500) ? Pace.EverSlower : dice.Pick(Enum.GetValues<Pace>());
    private readonly int _liesPerMille = dice.Pick([0, 0, 100, 900]);
    private readonly bool _sendsSingleBlocks = dice.Chance(500);
    private TimeSpan _delay = timeout / 2;
    private SyncResponse? _earlier;

    private enum Stock
    {
        Honest,

        /// <summary>The server has pruned nothing, and offers no checkpoint.</summary>
        AllBlocks,

        /// <summary>The server offers the oldest checkpoint that the requester lacks, and has all snapshots.</summary>
        OldestCheckpoint,

        /// <summary>The server offers the newest checkpoint even to a requester that lacks few blocks.</summary>
        NewestCheckpoint,
    }

    private enum Pace
    {
        Prompt,
        JustInTime,

        /// <summary>Tries to stretch the requester's timeout.</summary>
        EverSlower,
        Silent,
    }

    /// <summary>The data from which the server responds to a request.</summary>
    public ServedDisk ViewOf(ServedDisk disk, SyncRequest request)
    {
        if (_stock == Stock.Honest)
            return disk;
        if (_stock == Stock.AllBlocks || request is not SyncRequest.Blocks blocks)
            return disk.With(Height.Genesis.Next, disk.Executed);
        var useful = disk.Executed.Where(checkpoint => checkpoint.Block.Height > blocks.Above).ToList();
        return useful.Count == 0
            ? disk
            : disk.With(new Height(long.MaxValue), [_stock == Stock.OldestCheckpoint ? useful[0] : useful[^1]]);
    }

    /// <summary>The responses that the server sends in place of the true one, with their delays.</summary>
    public IEnumerable<(TimeSpan After, SyncResponse Response)> Instead(SyncRequest request, SyncResponse truth)
    {
        if (_sendsSingleBlocks && truth is SyncResponse.Blocks { NewestFirst: [var first, _, ..] } several)
            truth = several with { NewestFirst = [first], More = true };
        var earlier = _earlier ?? truth;
        _earlier = truth;

        // An offer of a checkpoint is sent immediately, so that it arrives first.
        if ((truth is SyncResponse.Blocks { Checkpoint: not null } ? TimeSpan.Zero : NextDelay()) is not { } after)
            return [];
        return (dice.Chance(_liesPerMille) ? dice.Below(6) : -1) switch
        {
            0 or 1 => [(after, NotHere(truth) with { Id = request.Id })],
            2 => [(after, Damaged(truth))],
            3 => [(after, earlier with { Id = request.Id })],
            4 => [(after, truth), (after, truth), (after + timeout, earlier)],
            5 => [(TimeSpan.Zero, truth with { Id = request.Id + dice.Between(1, 4) }), (after, truth)],
            _ => [(after, truth)],
        };
    }

    private static SyncResponse NotHere(SyncResponse truth) => truth switch
    {
        SyncResponse.Blocks => new SyncResponse.Blocks([], More: false, Checkpoint: null),
        SyncResponse.Range => new SyncResponse.Range([], Certificate: null),
        _ => new SyncResponse.Piece(Bytes: default),
    };

    private SyncResponse Damaged(SyncResponse truth) => truth switch
    {
        SyncResponse.Blocks { Checkpoint.Value: { } real } blocks => blocks with
        {
            Checkpoint = new(real with { Statement = real.Statement with { Height = new Height(real.Height.Number + 100) } }),
        },
        SyncResponse.Blocks { NewestFirst.Length: > 1 } blocks => blocks with { NewestFirst = blocks.NewestFirst.RemoveAt(dice.Below(2)) },
        SyncResponse.Range { OldestFirst.Length: > 1 } range => range with { OldestFirst = range.OldestFirst.RemoveAt(dice.Below(2)) },
        SyncResponse.Piece { Total: > 0 } piece when dice.Chance(500) => piece with { Bytes = new byte[1024], Total = 1_000_000 },
        SyncResponse.Piece piece => piece with { Bytes = new byte[piece.Bytes.Length] },
        _ => truth,
    };

    /// <summary>The delay of the next response; null if the server sends none.</summary>
    private TimeSpan? NextDelay()
    {
        if (_pace == Pace.EverSlower && _delay < 32 * timeout)
            _delay *= 1.15;
        return _pace switch
        {
            Pace.Prompt => TimeSpan.Zero,
            Pace.JustInTime => 0.8 * timeout,
            Pace.EverSlower => _delay,
            _ => null,
        };
    }
}
