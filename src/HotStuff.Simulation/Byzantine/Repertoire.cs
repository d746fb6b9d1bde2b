namespace HotStuff.Simulation;

/// <summary>What an event and its effects have shown an <see cref="Improviser"/>.</summary>
[Flags]
internal enum News
{
    None = 0,
    Proposal = 1,
    View = 2,
    Batch = 4,

    /// <summary>
    /// A client's batch, at this replica's gateway or in a block. Forwarded batches do not count, since another adversary may be repeating
    /// them.
    /// </summary>
    ClientCommand = 8,
}

internal enum MoveKind
{
    LaneBatch,
    Forward,
    Marks,
    ShortProposal,
    PartsRequest,
    Parts,
    Vote,
    Complaint,
    Certificates,
    Proposal,
    Replay,
}

/// <summary>How the adversary picks a number that the protocol leaves to the sender.</summary>
internal enum Numbering
{
    Rising,
    Same,
    Falling,
    Extreme,
}

/// <summary>A kind of message, and how its fields are chosen.</summary>
internal sealed record Move(MoveKind Kind, BatchChoice Batch, Numbering Numbering);

/// <summary>Builds well-formed, validly signed messages of every type from those that a replica has seen.</summary>
internal sealed class Repertoire(Notebook notes, Random random)
{
    private const int KeptMessages = 32;

    // Kinds that carry batches are listed again, so that they are drawn more often: they reach the most code.
    private static readonly MoveKind[] Kinds =
        [.. Enum.GetValues<MoveKind>(), MoveKind.LaneBatch, MoveKind.LaneBatch, MoveKind.LaneBatch, MoveKind.Forward];

    // The oldest pending batch is drawn most often, because an attack on liveness aims at the command that has waited longest.
    private static readonly BatchChoice[] Batches =
        [.. Enum.GetValues<BatchChoice>(), BatchChoice.OldestPending, BatchChoice.OldestPending, BatchChoice.OldestPending];

    private static readonly long[] Extremes = [1, Lane.MaxNumber, Lane.MaxNumber + 1, long.MaxValue];

    private readonly BatchStock _batches = new(random);
    private readonly List<ConsensusMessage> _messages = [];
    private long _number = long.MaxValue / 4;
    private News _news;

    /// <summary>The block of the latest proposal of this epoch, sent or received.</summary>
    public Block? LatestBlock { get; private set; }

    public Move DrawMove() =>
        new(random.Pick(Kinds), random.Pick(Batches), random.Next(2) == 0 ? Numbering.Rising : random.Pick<Numbering>());

    public void Note(Effect effect)
    {
        switch (effect)
        {
            case Effect.EnteredView:
                _news |= News.View;
                break;
            case Effect.Commit commit:
                _batches.Forget(commit.Blocks);
                break;
            case Effect.Broadcast broadcast:
                Note(broadcast.Message);
                break;
            case Effect.Send send:
                Note(send.Message);
                break;
        }
    }

    /// <summary>Records an event, after its effects have been recorded, and returns the news from both.</summary>
    public News Note(ReplicaEvent happened)
    {
        switch (happened)
        {
            case ReplicaEvent.Started:
                LatestBlock = null;
                break;
            case ReplicaEvent.ProposalReceived received:
                Note(received.Proposal.Value);
                break;
            case ReplicaEvent.CommandsArrived arrived:
                _news |= News.Batch | (_batches.Note(arrived.Batches) && !arrived.IsForwarded ? News.ClientCommand : News.None);
                break;
            case ReplicaEvent.DisseminationReceived { Message: LaneBatch batch }:
                _batches.Note([batch.Batch]);
                _news |= News.Batch;
                break;
            case ReplicaEvent.StatusReceived received:
                Note(received.Status.Value);
                break;
            case ReplicaEvent.EndShareReceived received:
                Note(received.Share.Value);
                break;
        }

        var news = _news;
        _news = News.None;
        return news;
    }

    /// <summary>
    /// Builds a message, and returns a function that addresses it to a recipient; null if the replica has not seen enough to build it.
    /// </summary>
    public Func<ReplicaId, Effect>? Build(ByzantineContext self, Move move)
    {
        if (move.Kind == MoveKind.Forward)
            return _batches.Choose(self, move.Batch) is { } batch ? to => new Effect.Forward(to, [batch]) : null;
        if (LaneMessage(self, move) is { } dissemination)
            return to => new Effect.Disseminate(to, dissemination);
        return ProtocolMessage(self, move) is { } message ? to => new Effect.Send(to, message) : null;
    }

    private DisseminationMessage? LaneMessage(ByzantineContext self, Move move) => (move.Kind, LatestBlock) switch
    {
        (MoveKind.LaneBatch, _) when _batches.Choose(self, move.Batch) is { } batch => new LaneBatch(Number(move.Numbering), batch),
        (MoveKind.Marks, _) =>
            new LaneWatermarks([.. self.Committee.Validators.Select(_ => move.Numbering == Numbering.Same ? 0 : Number(move.Numbering))]),
        (MoveKind.ShortProposal, { } block) => new CompactProposal(
            block.Head,
            [new LaneUse(random.Next(self.Committee.Size), Number(move.Numbering), Tag: 0)],
            [.. Enumerable.Range(0, random.Next(4)).Select(offset => new BatchPlace(0, offset))],
            []),
        (MoveKind.PartsRequest, { } block) => new PartsRequest(block.Id, [.. Enumerable.Range(-1, block.Batches.Count + 2)]),
        (MoveKind.Parts, { } block) when _batches.Choose(self, move.Batch) is { } batch =>
            new Parts(block.Id, [random.Next(-1, 3)], [batch]),
        _ => null,
    };

    private ConsensusMessage? ProtocolMessage(ByzantineContext self, Move move)
    {
        var view = self.Replica.Status.View;
        return (move.Kind, LatestBlock) switch
        {
            (MoveKind.Vote, { } block) =>
                self.Vote(new VoteStatement(block.Epoch, Near(block.View, move.Numbering), block.Id, random.Pick([.. self.Rules.Phases]))),
            (MoveKind.Complaint, _) => self.Complain(Near(view, move.Numbering), self.Replica.Record.LastVote),
            (MoveKind.Certificates, _) when notes.Certificates.Count > 0 => new NextView(
                self.Id(),
                random.Pick(notes.Certificates),
                notes.TimeoutCertificates.Count > 0 ? random.Pick(notes.TimeoutCertificates) : null),
            (MoveKind.Proposal, { } block) => self.Propose(
                Block.Create(
                    self.Committee.Chain, block.Epoch, Near(block.View, move.Numbering), block.Height, block.Time, self.Id(), block.Justify,
                    _batches.Choose(self, move.Batch) is { } batch ? [batch] : [], block.Exclusions),
                self.Replica.Record.HighTc),
            (MoveKind.Replay, _) when _messages.Count > 0 => random.Pick(_messages),
            _ => null,
        };
    }

    private void Note(ConsensusMessage message)
    {
        if (_messages.Count < KeptMessages)
            _messages.Add(message);
        else
            _messages[random.Next(KeptMessages)] = message;
        if (message is not Proposal { Block: var block } || block.View <= LatestBlock?.View)
            return;
        LatestBlock = block;
        _news |= News.Proposal | (_batches.Note(block.Batches) ? News.ClientCommand : News.None);
    }

    private long Number(Numbering numbering) => numbering switch
    {
        Numbering.Rising => ++_number,
        Numbering.Same => _number,
        Numbering.Falling => --_number,
        _ => random.Pick(Extremes),
    };

    private View Near(View view, Numbering numbering) => numbering switch
    {
        Numbering.Rising => view.Plus(random.Next(1, 4)),
        Numbering.Same => view,
        Numbering.Falling => new View(Math.Max(1, view.Number - random.Next(1, 4))),
        _ => view.Plus(1_000_000),
    };
}
