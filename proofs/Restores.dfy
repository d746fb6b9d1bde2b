// A restore begins at most one history, and the id of a history never returns, whichever old salvages are offered again.
include "Quorums.dfy"

module Restores {
  import opened Quorums

  // An id is a hash of the previous id and the whole draft, so equal ids have equal parts. `nonces` are the restores that the draft names.
  // Its certificate fixes the epoch, and so the committee. `terms` stands for the rest.
  datatype HistoryId = First | After(previous: HistoryId, committee: Committee, nonces: set<nat>, terms: nat)

  // A replica's disk is in one history, or waits for a salvage. One that keeps a copy of a waiting disk counts as Byzantine.
  datatype Disk = Running(history: HistoryId) | Restored(history: HistoryId, nonce: nat)

  ghost predicate Names(id: HistoryId, disk: Disk) { id.After? && disk.Restored? && disk.nonce in id.nonces }

  // The rule of VerifiedSalvage.WhyNotFor, without the comparison of blocks, which only restricts it.
  ghost predicate MayTake(disk: Disk, id: HistoryId) { Names(id, disk) && disk.history == id.previous }

  // `begun` has each salvage that has begun a history, with the quorum whose directories have taken it.
  datatype Disks = Disks(of: Replica -> Disk, begun: map<HistoryId, set<Replica>>) {
    ghost predicate IsUsed(id: HistoryId) { id.First? || id in begun }

    ghost predicate Ok() {
      (forall id | id in begun :: id.After? && id.committee.IsQuorum(begun[id]))
      && (forall id | id in begun :: IsUsed(id.previous))
      && forall id, r | id in begun && r in begun[id] && id.committee.IsHonest(r) :: !Names(id, of(r))
    }

    ghost predicate MayBegin(id: HistoryId, q: set<Replica>) {
      id.After? && IsUsed(id.previous) && id.committee.Ok() && id.committee.IsQuorum(q)
      && forall r | r in q && id.committee.IsHonest(r) :: MayTake(of(r), id)
    }

    ghost function Begin(id: HistoryId, q: set<Replica>): Disks {
      Disks((r: Replica) => if r in q then Running(id) else of(r), begun[id := q])
    }

    ghost function With(replica: Replica, disk: Disk): Disks { this.(of := (r: Replica) => if r == replica then disk else of(r)) }
  }

  lemma HoldsAtFirst()
    ensures Disks(_ => Running(First), map[]).Ok()
  {}

  // From a copy of any history. The nonce is random, so no earlier salvage names it.
  lemma RestoreKeeps(d: Disks, replica: Replica, copy: HistoryId, nonce: nat)
    requires d.Ok() && forall id | id in d.begun :: nonce !in id.nonces
    ensures d.With(replica, Restored(copy, nonce)).Ok()
  {}

  // A replica joins any history, cancels its restore, or starts an old or empty disk.
  lemma JoiningKeeps(d: Disks, replica: Replica, history: HistoryId)
    requires d.Ok()
    ensures d.With(replica, Running(history)).Ok()
  {}

  // So of two approved drafts for the same restores, at most one begins.
  lemma OneHistoryPerRestore(d: Disks, earlier: HistoryId, id: HistoryId, q: set<Replica>)
    requires d.Ok() && earlier in d.begun && d.MayBegin(id, q) && id.committee == earlier.committee
    ensures !(id.nonces <= earlier.nonces)
  {
    var r := id.committee.Shared(q, d.begun[earlier], id.committee.byzantine);
    assert id.committee.IsHonest(r);
    assert Names(id, d.of(r)) && !Names(earlier, d.of(r));
  }

  lemma NoIdReturns(d: Disks, id: HistoryId, q: set<Replica>)
    requires d.Ok() && d.MayBegin(id, q)
    ensures !d.IsUsed(id) && d.Begin(id, q).Ok()
  {
    if id in d.begun { OneHistoryPerRestore(d, id, id, q); }
  }

  // The rule of ReplicaChoice for a node that has something to lose. It holds even if honest members have started a cancelled salvage.
  lemma AQuorumOfWitnessesLeavesNoOther(d: Disks, committee: Committee, witnesses: set<Replica>, shown: HistoryId, q: set<Replica>)
    requires committee.Ok() && committee.IsQuorum(witnesses) && committee.IsQuorum(q)
    requires forall r | r in witnesses && committee.IsHonest(r) :: d.of(r) == Running(shown)
    ensures exists r :: r in q && committee.IsHonest(r) && d.of(r) == Running(shown)
  {
    var r := committee.Shared(q, witnesses, committee.byzantine);
    assert committee.IsHonest(r);
  }
}
