namespace HotStuff.NodeSimulation;

/// <summary>What must hold in every run of whole nodes. A failure has one of these names.</summary>
internal static class Checks
{
    /// <summary>Honest replicas commit the same blocks.</summary>
    public const string OneChain = nameof(OneChain);

    /// <summary>No block, checkpoint or command that a restore gave up ever returns.</summary>
    public const string OneHistory = nameof(OneHistory);

    /// <summary>Honest replicas, and a rehearsal of the upgrade, have the state that an undisturbed execution gives.</summary>
    public const string EqualStates = nameof(EqualStates);

    /// <summary>No honest replica is accused.</summary>
    public const string NoFalseEvidence = nameof(NoFalseEvidence);

    /// <summary>No honest replica stops or logs an error, unless its disk has failed.</summary>
    public const string NeverStops = nameof(NeverStops);

    /// <summary>Soon after the faults, and beside attackers, all clients are served, all timers fire, and replicas catch up.</summary>
    public const string Recovers = nameof(Recovers);

    /// <summary>On a fast network, a late leader alone costs a bounded number of timeouts.</summary>
    public const string KeepsPace = nameof(KeepsPace);

    /// <summary>Commands and reads are linearizable, and queries see the client's own commands.</summary>
    public const string Linearizable = nameof(Linearizable);

    /// <summary>A command that was reported as not run never runs.</summary>
    public const string MayHaveRun = nameof(MayHaveRun);

    /// <summary>A request or idempotency key runs once.</summary>
    public const string RunsOnce = nameof(RunsOnce);

    /// <summary>A retry gets the results that its client still lacks, unless the replicas have run out of room for them.</summary>
    public const string KeepsResults = nameof(KeepsResults);

    /// <summary>A timer fires once, and not early.</summary>
    public const string TimerFiresOnce = nameof(TimerFiresOnce);

    /// <summary>A subscriber sees every change once, in order.</summary>
    public const string ChangesInOrder = nameof(ChangesInOrder);

    /// <summary>Receipts and proofs of values verify, and say what the chain says.</summary>
    public const string ProofsAreTrue = nameof(ProofsAreTrue);

    /// <summary>A client does only what its grant allows. Batches without a grant stay within the gateways' budgets.</summary>
    public const string Rights = nameof(Rights);

    /// <summary>What operators see agrees with the chain.</summary>
    public const string ShownTruly = nameof(ShownTruly);

    /// <summary>
    /// A backup has every block that was committed before it began, except with the protocol fast. A restored chain keeps the backup's
    /// blocks and tells its clients, and no replica contradicts a signature.
    /// </summary>
    public const string Restores = nameof(Restores);

    /// <summary>The honest archives together pass an audit, whose export agrees with the change feed and the state.</summary>
    public const string Auditable = nameof(Auditable);

    /// <summary>An observer signs no vote, and no replica fetches from it.</summary>
    public const string OnlyObserves = nameof(OnlyObserves);

    /// <summary>
    /// A removed node gets no later blocks, unless a hostile validator directs its own traffic there. Nodes that start after the removal
    /// send it no commands or state digests.
    /// </summary>
    public const string CutOff = nameof(CutOff);

    /// <summary>
    /// Collections stay within <see cref="KnownBounds"/>. Memory, disk use and traffic are in proportion to the blocks, apart from the
    /// answers to Byzantine peers.
    /// </summary>
    public const string Bounded = nameof(Bounded);

    /// <summary>Only the hosts of members that the rules have made readers get a private value, and only with a valid grant.</summary>
    public const string OnlyReadersHold = nameof(OnlyReadersHold);

    /// <summary>No honest host deletes a private value without a recorded erasure, unless the chain has not known it for 30 days.</summary>
    public const string KeepsValues = nameof(KeepsValues);

    /// <summary>An erasure reaches every honest disk, also a full one.</summary>
    public const string ErasuresArrive = nameof(ErasuresArrive);

    /// <summary>A private value with one honest holder soon reaches every honest reader. A reader reports any other as missing.</summary>
    public const string ValuesArrive = nameof(ValuesArrive);

    /// <summary>No member's private values delay another member's requests, or use its storage quota.</summary>
    public const string OwnCosts = nameof(OwnCosts);

    /// <summary>The service's own invariant holds, and its state machine does not throw.</summary>
    public const string Invariant = nameof(Invariant);

    /// <summary>No work has left the simulation's thread.</summary>
    public const string Replayable = nameof(Replayable);
}
