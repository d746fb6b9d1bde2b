// An epoch has one successor, and the chains of all replicas are one chain across epochs. A replica that installs a
// checkpoint stays on that chain, also if keys are retired, and after a restore whose owners sign a second end of an epoch.
include "Restores.dfy"
include "Steps.dfy"

module Epochs {
  import opened Quorums
  import opened HotStuff
  import opened Safety
  import opened Restores

  ghost predicate Closes(block: Block) { block.Node? && block.content.Change? }

  // A quorum has signed that it committed the block that closes the epoch.
  ghost predicate IsEnd(c: Setting, s: State, closing: Block) {
    Closes(closing)
    && exists q: set<Replica> :: c.committee.IsQuorum(q) && HaveCommitted(c, s, q, closing)
  }
  ghost predicate HaveCommitted(c: Setting, s: State, q: set<Replica>, block: Block) {
    forall r | r in q && c.committee.IsHonest(r) :: r in s.locals && block in s.locals[r].committed
  }

  lemma WhoCommittedTheEnd(c: Setting, s: State, closing: Block) returns (r: Replica)
    requires Inv(c, s) && IsEnd(c, s, closing)
    ensures c.committee.IsHonest(r) && r in s.locals && closing in s.locals[r].committed
  {
    var q: set<Replica> :| c.committee.IsQuorum(q) && HaveCommitted(c, s, q, closing);
    r := c.committee.Shared(q, q, c.committee.byzantine);
  }

  lemma ClosedAbove(x: Block, closing: Block)
    requires Extends(x, closing) && Closes(closing)
    ensures x.IsClosed()
  {}

  // Every block that was committed in the epoch is the closing block or one of its ancestors.
  lemma AllIsBelowTheEnd(c: Setting, s: State, closing: Block, r: Replica, block: Block)
    requires Inv(c, s) && IsEnd(c, s, closing) && c.committee.IsHonest(r) && r in s.locals && block in s.locals[r].committed
    ensures Extends(closing, block)
  {
    var q := WhoCommittedTheEnd(c, s, closing);
    InvImpliesAgreement(c, s);
    InvImpliesValidity(c, s);
    assert AreOneChain(closing, block);
    if !Extends(closing, block) { ClosedAbove(block.parent, closing); }
  }

  lemma OneSuccessor(c: Setting, s: State, a: Block, b: Block)
    requires Inv(c, s) && IsEnd(c, s, a) && IsEnd(c, s, b)
    ensures a == b
  {
    var r := WhoCommittedTheEnd(c, s, a);
    var q := WhoCommittedTheEnd(c, s, b);
    AllIsBelowTheEnd(c, s, a, q, b);
    AllIsBelowTheEnd(c, s, b, r, a);
    Antisymmetric(a, b);
  }

  function Height(b: Block): nat { if b.Opening? then 0 else 1 + Height(b.parent) }
  lemma Higher(a: Block, b: Block)
    requires Extends(a, b)
    ensures a == b || Height(a) > Height(b)
  {}
  lemma Antisymmetric(a: Block, b: Block)
    requires Extends(a, b) && Extends(b, a)
    ensures a == b
  { Higher(a, b); Higher(b, a); }

  // ---------- the whole chain ------------------------------------------------------------------------------------------------------

  // Each epoch has its own committee, of which at most f members are Byzantine until the epoch's end is certified. An epoch starts from the
  // change that closed the previous epoch. Its signatures name its number and its history. If it `isSalvaged`, the members have
  // signed its end offline, which is no step of its run.
  datatype Epoch = Epoch(c: Setting, s: State, closing: Block, isSalvaged: bool, history: HistoryId)

  ghost predicate Chain(epochs: seq<Epoch>) {
    forall i | 0 <= i < |epochs| ::
      Inv(epochs[i].c, epochs[i].s) && (i < |epochs| - 1 && !epochs[i].isSalvaged ==> IsEnd(epochs[i].c, epochs[i].s, epochs[i].closing))
  }

  // The blocks that a replica has executed: all earlier epochs up to their ends, and this epoch up to the given block.
  ghost predicate Executed(epochs: seq<Epoch>, i: nat, block: Block) {
    i < |epochs| && exists r :: Committed(epochs[i], r, block)
  }
  ghost predicate Committed(e: Epoch, r: Replica, block: Block) {
    e.c.committee.IsHonest(r) && r in e.s.locals && block in e.s.locals[r].committed
  }

  // Of the histories that two replicas have executed, one is a prefix of the other, unless a salvage has given it up.
  lemma OneChain(epochs: seq<Epoch>, i: nat, a: Block, j: nat, b: Block)
    requires Chain(epochs) && Executed(epochs, i, a) && Executed(epochs, j, b) && i <= j
    ensures i == j ==> AreOneChain(a, b)
    ensures i < j && !epochs[i].isSalvaged ==> Extends(epochs[i].closing, a)
  {
    var r :| Committed(epochs[i], r, a);
    var q :| Committed(epochs[j], q, b);
    if i == j { InvImpliesAgreement(epochs[i].c, epochs[i].s); }
    else if !epochs[i].isSalvaged { AllIsBelowTheEnd(epochs[i].c, epochs[i].s, epochs[i].closing, r, a); }
  }

  // ---------- salvages and retired keys --------------------------------------------------------------------------------------------

  datatype Abandoned = Abandoned(epoch: nat, history: HistoryId, block: Block)

  // `abandoned` has the blocks that replicas committed in epochs which a salvage has ended or given up.
  // A quorum of the keys of a `retired` epoch signs anything. `stateAfter` is the deterministic state machine.
  datatype History = History(epochs: seq<Epoch>, abandoned: iset<Abandoned>, retired: set<nat>, stateAfter: (nat, Block) -> nat) {
    ghost predicate HasEnded(i: nat) { i < |epochs| - 1 }
    ghost predicate Ok() {
      |epochs| > 0 && Chain(epochs) && (forall i | i in retired :: HasEnded(i))
      && forall lost | lost in abandoned :: lost.history != epochs[|epochs| - 1].history
    }
    ghost predicate IsKnownTo(d: Disks) {
      (forall i | 0 <= i < |epochs| :: d.IsUsed(epochs[i].history)) && forall lost | lost in abandoned :: d.IsUsed(lost.history)
    }
    ghost predicate Includes(i: nat, block: Block) { if HasEnded(i) then Extends(epochs[i].closing, block) else Executed(epochs, i, block) }
  }

  // A salvage ends epoch k with a closing block on any block, and gives up all later epochs. If epoch k had ended already, its members
  // have now signed two ends, and the later epoch numbers are used again.
  ghost function Salvage(h: History, k: nat, closing: Block, next: Epoch): History
    requires k < |h.epochs|
  {
    h.(epochs := h.epochs[..k] + [h.epochs[k].(closing := closing, isSalvaged := true), next],
       retired := (set i | i in h.retired && i <= k),
       abandoned := h.abandoned + iset lost: Abandoned |
         k <= lost.epoch && Executed(h.epochs, lost.epoch, lost.block) && lost.history == h.epochs[lost.epoch].history)
  }

  lemma SalvageKeepsWhatWasRestored(h: History, k: nat, closing: Block, next: Epoch, d: Disks, q: set<Replica>)
    requires h.Ok() && k < |h.epochs| && h.IsKnownTo(d) && d.Ok() && d.MayBegin(next.history, q)
    requires Closes(closing) && Inv(next.c, next.s)
    ensures Salvage(h, k, closing, next).Ok() && Salvage(h, k, closing, next).IsKnownTo(d.Begin(next.history, q))
    ensures forall i: nat, block | i < k && h.Includes(i, block) :: Salvage(h, k, closing, next).Includes(i, block)
    ensures forall block :: Salvage(h, k, closing, next).Includes(k, block) <==> block == closing || Extends(closing.parent, block)
  {
    hide Inv, IsEnd;
    NoIdReturns(d, next.history, q);
    var after := Salvage(h, k, closing, next).epochs;
    assert forall i | 0 <= i < k :: after[i] == h.epochs[i];
  }

  // So the signatures of a lost epoch stay invalid when the restored chain reaches its number.
  lemma ChangeKeepsTheHistory(h: History, next: Epoch)
    requires h.Ok() && Inv(next.c, next.s)
    requires var last := h.epochs[|h.epochs| - 1]; IsEnd(last.c, last.s, last.closing) && next.history == last.history
    ensures h.(epochs := h.epochs + [next]).Ok()
  {
    hide Inv, IsEnd;
  }

  // The rule of ReplicaChoice.Follows for an empty disk. `sent` has the end that each replica claims, out of any number that the members
  // have signed. A replica that runs on a lost or rehearsed disk counts as Byzantine.
  lemma WitnessesShowTheTrueEnd(e: Epoch, sent: map<Replica, Block>, witnesses: set<Replica>, offered: Block)
    requires e.c.committee.Ok() && forall r | r in sent && e.c.committee.IsHonest(r) :: sent[r] == e.closing
    requires Below(witnesses, e.c.committee.size) && |witnesses| > e.c.committee.MaxFaulty()
    requires forall r | r in witnesses :: r in sent && sent[r] == offered
    ensures offered == e.closing
  {
    if witnesses <= e.c.committee.byzantine { SubsetSize(witnesses, e.c.committee.byzantine); }
    var r :| r in witnesses && r !in e.c.committee.byzantine;
    assert e.c.committee.IsHonest(r);
  }

  lemma RetiringKeysKeepsTheHistory(h: History, i: nat)
    requires h.Ok() && h.HasEnded(i)
    ensures h.(retired := h.retired + {i}).Ok()
  {}

  // ---------- installing a checkpoint ----------------------------------------------------------------------------------------------

  datatype Checkpoint = Checkpoint(epoch: nat, block: Block, state: nat)

  ghost predicate HasTrueState(h: History, p: Checkpoint) { p.state == h.stateAfter(p.epoch, p.block) }

  // The checkpoints for which a valid certificate can exist.
  ghost predicate IsSigned(h: History, p: Checkpoint) {
    p.epoch in h.retired
    || (p.epoch < |h.epochs| && HasTrueState(h, p)
        && (Executed(h.epochs, p.epoch, p.block) || Abandoned(p.epoch, h.epochs[p.epoch].history, p.block) in h.abandoned))
  }

  // An honest witness has computed the snapshot, although possibly in an abandoned run.
  ghost predicate AreWitnesses(h: History, p: Checkpoint, committee: Committee, witnesses: set<Replica>) {
    committee.Ok() && Below(witnesses, committee.size) && forall r | r in witnesses && committee.IsHonest(r) :: HasTrueState(h, p)
  }

  // The rule of CheckpointClaim, for a replica that knows whether the checkpoint's epoch has ended.
  ghost predicate MayInstall(h: History, p: Checkpoint, committee: Committee, witnesses: set<Replica>) {
    IsSigned(h, p)
    && (h.HasEnded(p.epoch) ==> Extends(h.epochs[p.epoch].closing, p.block))
    && (p.epoch in h.retired ==> |witnesses| > committee.MaxFaulty())
  }

  lemma InstallsOnlyTheHistory(h: History, p: Checkpoint, committee: Committee, witnesses: set<Replica>)
    requires h.Ok() && AreWitnesses(h, p, committee, witnesses) && MayInstall(h, p, committee, witnesses)
    ensures h.Includes(p.epoch, p.block)
    ensures HasTrueState(h, p)
  {
    hide Inv, IsEnd;
    if |witnesses| > committee.MaxFaulty() {
      if witnesses <= committee.byzantine { SubsetSize(witnesses, committee.byzantine); }
      var r :| r in witnesses && r !in committee.byzantine;
      assert committee.IsHonest(r);
    }
  }

  // Each block that a salvage abandons has a valid checkpoint certificate that is not in the history.
  lemma SignaturesAreNotEnough(h: History, k: nat, closing: Block, next: Epoch, lost: Block) returns (p: Checkpoint)
    requires h.Ok() && Executed(h.epochs, k, lost) && !Extends(closing, lost)
    ensures IsSigned(Salvage(h, k, closing, next), p) && !Salvage(h, k, closing, next).Includes(p.epoch, p.block)
  {
    hide Inv, IsEnd;
    p := Checkpoint(k, lost, h.stateAfter(k, lost));
    assert Abandoned(k, h.epochs[k].history, lost) in Salvage(h, k, closing, next).abandoned;
  }

  // Without a new history, a replica that is restored to before an epoch change installs a checkpoint of the lost epoch.
  lemma EpochNumbersAreNotEnough(h: History, k: nat, closing: Block, next: Epoch, lost: Block) returns (p: Checkpoint)
    requires h.Ok() && Executed(h.epochs, k + 1, lost) && next.history == h.epochs[k + 1].history && forall r :: !Committed(next, r, lost)
    ensures MayInstall(Salvage(h, k, closing, next), p, next.c.committee, {}) && !Salvage(h, k, closing, next).Includes(p.epoch, p.block)
  {
    hide Inv, IsEnd;
    p := Checkpoint(k + 1, lost, h.stateAfter(k + 1, lost));
    assert Abandoned(k + 1, next.history, lost) in Salvage(h, k, closing, next).abandoned;
  }
}
