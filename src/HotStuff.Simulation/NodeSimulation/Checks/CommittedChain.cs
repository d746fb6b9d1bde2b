using HotStuff.Client;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>The blocks that honest replicas have committed, and a reference execution of them that no fault disturbs.</summary>
internal sealed class CommittedChain(NodeWorld world)
{
    private readonly Dictionary<Height, Block> _blocks = [];
    private readonly ClientKeys _clientKeys = new();
    private readonly List<LostHistory> _lost = [];
    private Epoch _restoredEpoch;

    /// <summary>The number of restores so far; null between a loss and the end of its restore.</summary>
    public int? History { get; private set; } = 0;

    public StrangerCheck Strangers { get; } = new(world);

    public AwaitedResults Awaited { get; } = new(world);

    public Height Height { get; private set; }

    /// <summary>The height of the last block with commands.</summary>
    public Height LastCommands { get; private set; }

    public Block? Find(Height height) => _blocks.GetValueOrDefault(height);

    /// <summary>Whether no loss has happened since <see cref="History"/> had that value.</summary>
    public bool IsIn(int? history) => history is not null && history == History;

    public bool IsAbandoned(Block block) => _lost.Exists(lost => lost.Has(block));

    public void Committed(SimulatedNode node, Block block)
    {
        // A node derives the opening block itself, and a restore gives even a removed node the blocks of the backup.
        if (!block.IsOpening && block.Epoch > _restoredEpoch && !world.Accomplices.Contains(node.Address.Host)
            && world.Operator.Epochs.ElementAtOrDefault((int)block.Epoch.Number)?.HasRemoved(node.Id) == true)
        {
            world.Fail(Checks.CutOff, $"the removed {node.Id} has got height {block.Height.Number} of epoch {block.Epoch.Number}");
        }

        if (node.IsByzantine)
            return;
        if (IsAbandoned(block))
            world.Fail(Checks.OneHistory, $"{node.Id} commits or installs height {block.Height.Number} of an abandoned history");
        if (!_blocks.TryAdd(block.Height, block))
        {
            if (_blocks[block.Height].Id != block.Id)
                world.Fail(Checks.OneChain, $"{node.Id} committed another block at height {block.Height.Number} than a replica before it");
            return;
        }

        RequireNoPadding(block);
        Strangers.Committed(block);
        Awaited.Committed(block);
        world.Totals.Committed(block);
        world.Pace.Committed(block);
        world.Agenda.Mix(BitConverter.ToUInt64(block.Id.Hash.ToArray()));
        if (world.IsTraced)
            world.Note($"{node.Id} is the first to commit height {block.Height.Number}, with {block.CommandCount} commands");
        Height = block.Height > Height ? block.Height : Height;
        LastCommands = block.IsEmpty || block.Height < LastCommands ? LastCommands : block.Height;
    }

    /// <summary>A committed change becomes the handover, which receipts and genesis files carry. Each key may approve it once.</summary>
    private void RequireNoPadding(Block block)
    {
        if (!world.Plan.Tactics.HasFlag(Tactics.Padding) || EpochChange.In(block) is not { } change)
            return;
        var next = NextEpoch.TryRead(change)!;
        var keys = new[] { world.Operator.Epochs[(int)block.Epoch.Number], next.Configuration }
            .SelectMany(epoch => next.ApprovedBy(epoch).Select(signer => epoch.Find(signer)!.IdentityKey))
            .ToHashSet(StringComparer.Ordinal);
        if (next.Approvals.Length > keys.Count)
            world.Fail(Checks.Bounded, $"the end of epoch {block.Epoch.Number} has {next.Approvals.Length} approvals of {keys.Count} keys");
    }

    /// <summary>Forgets the blocks after a backup, which all replicas have lost.</summary>
    public void RollBackTo(Backup backup)
    {
        VerifyLostCommands();
        _lost.Add(new LostHistory(world, backup.Last, _blocks.Values));
        world.Count("lost commands", _lost[^1].Commands);
        (History, _restoredEpoch) = (null, backup.Last.Epoch);
        var height = backup.Committed.Height;
        for (; Height > height; Height = new Height(Height.Number - 1))
            _blocks.Remove(Height);
        LastCommands = LastCommands < height ? LastCommands : height;
    }

    public void Resume() => History = _lost.Count;

    /// <summary>Without signatures, no replica can tell a lost command from a new one.</summary>
    public void VerifyLostCommands()
    {
        foreach (var lost in _lost.Where(_ => world.Genesis.Limits.SignedCommands))
        {
            foreach (var state in Replay(NewMachine()))
                state.Observer = lost;
        }
    }

    public void Accused(SimulatedNode accuser, Evidence evidence)
    {
        if (!accuser.IsByzantine && !world.Nodes[evidence.Culprit.Index].IsByzantine)
            world.Fail(Checks.NoFalseEvidence, $"{accuser.Id} accuses the honest {evidence.Culprit}: {evidence.GetType().Name}");
    }

    /// <summary>Executes all blocks on a new state, and returns that state before the first block and after each.</summary>
    public IEnumerable<ReplicatedState> Replay(IStateMachine machine)
    {
        var epochs = world.Operator.Epochs;
        var state = new ReplicatedState(
            machine, world.Genesis.Limits, world.Genesis.ChainId, world.Genesis.Limits.SignedCommands ? _clientKeys.Verify : null)
        {
            VersionIn = epoch => epochs[(int)epoch.Number].StateMachineVersion,
            LimitsIn = epoch => epochs[(int)epoch.Number].Limits,
        };
        yield return state;
        while (_blocks.TryGetValue(state.Height.Next, out var block))
        {
            state.Execute(block);
            yield return state;
        }
    }

    /// <summary>Rehearses an upgrade on all blocks, as <c>hotstuff rehearse</c> does. Both programs must do the same.</summary>
    public void Rehearse(IStateMachine old, IStateMachine next)
    {
        if (RehearsalVerdict.Of(LinesOf(old), LinesOf(next)) is (false, var verdict))
            world.Fail(Checks.EqualStates, $"the rehearsal fails: {verdict}");

        string[] LinesOf(IStateMachine machine)
        {
            using var lines = new StringWriter();
            var transcript = new Transcript(lines, machine);
            using var states = Replay(machine).GetEnumerator();
            states.MoveNext();
            var state = states.Current;
            transcript.Begin(state);
            while (states.MoveNext())
                state = states.Current;
            transcript.End(state.Height, state.Digest());
            return lines.ToString().Split(lines.NewLine);
        }
    }

    /// <summary>
    /// Compares the honest replicas with the reference. Returns the replica to wait for if one lacks commands, or else null.
    /// </summary>
    public async Task<string?> CompareReplicasAsync(SimulatedProcess judge, Height needed)
    {
        var (epoch, committee) = (world.Operator.Current.Epoch, world.Operator.Current.Committee);
        var statuses = new List<NodeStatus>();
        foreach (var node in world.Nodes.Where(node => !node.IsByzantine && world.Operator.Current.FindNode(node.Id) is not null))
        {
            if (await node.StatusAsync(judge) is not { } status)
                return $"{node.Id} to answer";
            if (status.Executed < needed || status.Epoch < epoch)
                return $"{node.Id} to catch up: it has executed height {status.Executed.Number} of {needed.Number}";
            if (node.Drive.Snapshots.All.FirstOrDefault(IsOfOtherHistory) is { } snapshot)
                world.Fail(Checks.OneHistory, $"{node.Id} serves a checkpoint at height {snapshot.Height.Number} of another history");
            if (status.Epoch == epoch && status.PeersProven > committee.Validators.Count(member => member != node.Id))
                world.Fail(Checks.ShownTruly, $"{node.Id} counts {status.PeersProven} peers among {committee.Size} validators");
            statuses.Add(status);
        }

        foreach (var state in Awaited.Check(Replay(NewMachine())))
        {
            foreach (var status in statuses.Where(status => status.Executed == state.Height && status.StateDigest != state.Digest()))
                world.Fail(Checks.EqualStates, $"the state of {status.Replica} at height {state.Height.Number} does not fit its blocks");
        }

        return null;
    }

    private IStateMachine NewMachine() => world.Workload.CreateMachine(world.Nodes.Max(node => node.Version));

    private bool IsOfOtherHistory(Storage.StoredSnapshot snapshot) =>
        snapshot.Certificate is not null && Find(snapshot.Height)?.Id != snapshot.Manifest.Block;
}
