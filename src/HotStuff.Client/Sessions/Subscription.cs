using System.Buffers;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Collects the pages that replicas push, and accepts each once f+1 have signed it (docs/internals/reads.md). Thread-safe.
/// </summary>
/// <remarks>Honest replicas push the same sequence of pages: each names the height of the one before.</remarks>
internal sealed class Subscription(EpochLinks replicas, Subscribe request, ClientId client, HostRuntime runtime)
{
    /// <summary>Bounds the accepted pages that the reader has not taken, and each replica's pages that are not accepted yet.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    private const int PageOverhead = 1024;

    private readonly Lock _lock = new();
    private readonly ByteString _topic = WireValues.ToWire(Digest.Of(request.Topic.Span));
    private readonly PageQueue[] _offered = [.. replicas.All.Select(_ => new PageQueue())];
    private readonly PageQueue _accepted = new();
    private ulong _after = request.After;
    private ReplicaSet _declined;
    private bool _isOver;
    private TaskCompletionSource? _reader;

    /// <summary>Whether no replica has declined, or pushed more than was accepted.</summary>
    public bool IsComplete
    {
        get
        {
            lock (_lock)
                return _declined.Count == 0 && Array.TrueForAll(_offered, pages => pages.First is null);
        }
    }

    /// <summary>The next page with the height of its block; null once the subscription is over. It serves one reader.</summary>
    public async ValueTask<QueryResult?> NextAsync(CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            Task changed;
            lock (_lock)
            {
                if (_accepted.TryTake() is { } page)
                    return new QueryResult(page.Page.Memory, WireValues.Height(page.Height));
                if (_isOver)
                    return null;
                changed = (_reader = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await runtime.Relay(changed).WaitAsync(cancellation);
        }
    }

    /// <summary>Counts a replica's page. Without a page, or after an invalid one, the replica no longer counts.</summary>
    public void Offer(ReplicaLink from, Signed? signed)
    {
        var position = replicas.PositionOf(from);
        var page = TryRead(signed);
        lock (_lock)
        {
            if (position < 0 || _isOver || _declined.Contains(position) || page?.After < _after)
                return;
            if (page is null || !IsSigned(signed!, from.Replica) || !_offered[position].TryAdd(page))
                _declined.Add(position);
            AcceptAgreed();
            if (_declined.Count > replicas.Committee.MaxFaulty)
                End();
        }
    }

    /// <summary>The reader still gets the pages that are accepted.</summary>
    public void End()
    {
        lock (_lock)
        {
            _isOver = true;
            _reader?.TrySetResult();
        }
    }

    /// <summary>The signature is valid on every connection, so the page itself must show that it is for this subscription.</summary>
    private PushedPage? TryRead(Signed? signed) =>
        signed is { Type: (uint)FrameType.Push, Message.Length: <= MaxBytes }
        && Frame.TryParse(Parsers.PushedPage, new ReadOnlySequence<byte>(signed.Message.Memory), out var page)
        && WireValues.Epoch(page.Epoch) == replicas.Epoch
        && WireValues.History(page.HistoryId) == replicas.Committee.HistoryId
        && page.Topic == _topic
        && (page.Session.IsEmpty || WireValues.Client(page.Session) == client)
            ? page
            : null;

    private bool IsSigned(Signed signed, ReplicaId replica) => ConnectionStatements.TryOpen(
        signed, replicas.Configuration.Identities, replicas.Committee.Chain, replica, ConnectionStatements.AnyConnection, out _, out _);

    private void AcceptAgreed()
    {
        while (Array.Find(_offered, pages => IsAgreed(pages.First))?.First is { } page)
        {
            if (!_accepted.TryAdd(page))
            {
                End();
                return;
            }

            _after = page.Height;
            _reader?.TrySetResult();
            foreach (var pages in _offered)
            {
                while (pages.First?.After < _after)
                    pages.TryTake();
            }
        }
    }

    private bool IsAgreed(PushedPage? page) =>
        page?.After == _after && _offered.Count(pages => page.Equals(pages.First)) >= replicas.Committee.MinWitnesses;

    private sealed class PageQueue
    {
        private readonly Queue<PushedPage> _pages = [];
        private int _bytes;

        public PushedPage? First => _pages.TryPeek(out var first) ? first : null;

        public bool TryAdd(PushedPage page)
        {
            if (_bytes + PageOverhead + page.Page.Length > MaxBytes)
                return false;
            _bytes += PageOverhead + page.Page.Length;
            _pages.Enqueue(page);
            return true;
        }

        public PushedPage? TryTake()
        {
            if (_pages.TryDequeue(out var page))
                _bytes -= PageOverhead + page.Page.Length;
            return page;
        }
    }
}
