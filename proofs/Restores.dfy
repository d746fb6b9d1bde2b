// The id of a history never returns, whatever the clocks say and whichever old decisions are submitted again.
include "Quorums.dfy"

module Restores {
  import opened Quorums

  // An id is a hash of the previous id and the decision, so equal ids have equal parts. `restores` are the floors that the decision names.
  // Its certificate fixes the epoch, and so the committee. `isOfQuorum` says that it is exact, and names a quorum's restores.
  datatype HistoryId = First | After(previous: HistoryId, committee: Committee, isOfQuorum: bool, restores: set<nat>, view: nat)

  // A replica's disk is in one history, and may wait for a salvage. One that starts a copy of a waiting disk counts as Byzantine.
  datatype Disk = Running(history: HistoryId) | Restored(history: HistoryId, floor: nat)

  // The rule of Salvage.MayBeFollowed, without the conditions that only restrict it.
  ghost predicate MayFollow(disk: Disk, id: HistoryId) {
    id.After? && disk.history == id.previous && if disk.Restored? then disk.floor in id.restores else !id.isOfQuorum
  }

  // `begun` has each decision that has begun a history, with the quorum that ended the epoch.
  datatype Disks = Disks(of: Replica -> Disk, begun: map<HistoryId, set<Replica>>) {
    ghost predicate IsUsed(id: HistoryId) { id.First? || id in begun }

    ghost predicate Ok() {
      (forall id | id in begun :: id.After? && id.committee.IsQuorum(begun[id]))
      && (forall id | id in begun :: IsUsed(id.previous))
      && forall id, r | id in begun && r in begun[id] && id.committee.IsHonest(r) :: !MayFollow(of(r), id)
    }

    ghost predicate MayBegin(id: HistoryId, q: set<Replica>) {
      id.After? && IsUsed(id.previous) && id.committee.Ok() && id.committee.IsQuorum(q)
      && forall r | r in q && id.committee.IsHonest(r) :: MayFollow(of(r), id)
    }

    ghost function Begin(id: HistoryId, q: set<Replica>): Disks {
      Disks((r: Replica) => if r in q then Running(id) else of(r), begun[id := q])
    }

    ghost function With(replica: Replica, disk: Disk): Disks { this.(of := (r: Replica) => if r == replica then disk else of(r)) }
  }

  lemma HoldsAtFirst()
    ensures Disks(_ => Running(First), map[]).Ok()
  {}

  // From a copy of any history. The floor need not be higher than earlier ones: it only must not repeat one to the microsecond.
  lemma RestoreKeeps(d: Disks, replica: Replica, copy: HistoryId, floor: nat)
    requires d.Ok() && forall id | id in d.begun :: floor !in id.restores
    ensures d.With(replica, Restored(copy, floor)).Ok()
  {}

  // A replica joins any history, or starts an old or empty disk. It must not return to before a salvage that intact disks may follow.
  lemma JoiningKeeps(d: Disks, replica: Replica, history: HistoryId)
    requires d.Ok() && forall id | id in d.begun :: id.isOfQuorum || id.previous != history
    ensures d.With(replica, Running(history)).Ok()
  {}

  lemma NoIdReturns(d: Disks, id: HistoryId, q: set<Replica>)
    requires d.Ok() && d.MayBegin(id, q)
    ensures !d.IsUsed(id) && d.Begin(id, q).Ok()
  {
    if id in d.begun {
      var r := id.committee.Shared(q, d.begun[id], id.committee.byzantine);
      assert id.committee.IsHonest(r);
      assert false;
    }
  }
}
