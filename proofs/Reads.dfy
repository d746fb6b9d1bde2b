// Linearizable reads without a block (docs/internals/reads.md).
//
// `before` is the state when a read begins. Each honest replica takes its tip in some later state of its own.
include "Safety.dfy"
include "Fast.dfy"

// The client's rule, for every variant.
module ReadRule {
  import opened Quorums

  datatype Reply = Reply(result: nat, height: nat)

  // `same` gave the result at the height or above. Every member of `quorum` gave the result too, or is not above the height.
  ghost predicate Accepts(replies: map<Replica, Reply>, faulty: nat, quorum: set<Replica>, same: set<Replica>, accepted: Reply) {
    |same| > faulty
    && (forall r <- same :: r in replies && replies[r].result == accepted.result && replies[r].height >= accepted.height)
    && (forall r <- quorum :: r in replies && (replies[r].result == accepted.result || replies[r].height <= accepted.height))
  }

  // If one honest member of the quorum is up to date, an honest replica that is up to date gave the accepted result.
  lemma AcceptedIsFresh(
    replies: map<Replica, Reply>, faulty: nat, byzantine: set<Replica>, quorum: set<Replica>, same: set<Replica>, accepted: Reply,
    voter: Replica)
    returns (r: Replica)
    requires |byzantine| <= faulty && Accepts(replies, faulty, quorum, same, accepted) && voter in quorum && voter !in byzantine
    ensures r in replies && r !in byzantine && replies[r].result == accepted.result && replies[r].height >= replies[voter].height
  {
    if replies[voter].result == accepted.result { return voter; }
    if same <= byzantine { SubsetSize(same, byzantine); assert false; }
    r :| r in same && r !in byzantine;
  }
}

// chained, hotstuff2 and basic.
module LockedReads {
  import opened Quorums
  import opened Decisions
  import opened HotStuff
  import opened Safety

  // The locked block, or the last committed one if that is later. A replica has no tip during recovery, or up to its floor.
  ghost predicate IsTip(c: Setting, s: State, r: Replica, tip: Block) {
    r in s.locals && !s.locals[r].memory.Lost? && IsCertified(c, s, tip, FirstPhase(c.variant))
    && tip.View() >= s.locals[r].record.lock.View()
    && (s.locals[r].record.floor == 0 || tip.View() > s.locals[r].record.floor)
  }

  lemma StaysDecided(c: Setting, s: State, t: State, b: Block)
    requires c.committee.Ok() && s.votes <= t.votes && IsDecided(c, s, b)
    ensures IsDecided(c, t, b)
  {
    forall x: Block, p: Phase | IsCertified(c, s, x, p) ensures IsCertified(c, t, x, p) {
      SubsetSize(Voters(c, s, x, p), Voters(c, t, x, p));
    }
  }

  // Every quorum has an honest member whose tip, from now on, extends a block that is decided now.
  lemma QuorumCoversDecided(c: Setting, before: State, decided: Block, quorum: set<Replica>) returns (r: Replica)
    requires Inv(c, before) && IsDecided(c, before, decided) && c.committee.IsQuorum(quorum)
    ensures r in quorum && c.committee.IsHonest(r)
    ensures forall s: State, tip: Block | Inv(c, s) && before.votes <= s.votes && IsTip(c, s, r, tip) :: Extends(tip, decided)
  {
    var last, phase := DecidingVotes(c, before, decided);
    r := c.committee.Shared(quorum, Voters(c, before, last, phase), c.committee.byzantine);
    var vote := Vote(r, last, phase);
    assert vote in before.votes && LockWith(c.variant, vote) == decided.View();
    forall s: State, tip: Block | Inv(c, s) && before.votes <= s.votes && IsTip(c, s, r, tip) ensures Extends(tip, decided) {
      assert ReplicaIsSound(c, s, r);
      assert RecordCovers(c, s.locals[r].record, vote);
      StaysDecided(c, before, s, decided);
      DecidedIsForever(c, s, decided, tip, FirstPhase(c.variant));
    }
  }

  // The read index is the height of this block, or the committed height if that is higher.
  function LastWithContent(b: Block): Block { if b.Node? && b.content.Nothing? then LastWithContent(b.parent) else b }

  // Skipping empty blocks skips no command, and a tip above the end of the epoch is closed.
  lemma IndexCoversContent(tip: Block, b: Block)
    requires Extends(tip, b) && b.Node? && !b.content.Nothing?
    ensures Extends(LastWithContent(tip), b) && (b.content.Change? ==> tip.IsClosed())
  {}
}

module FastReads {
  import opened Quorums
  import opened Fast

  // The block of the last vote, or the last committed one if that is not earlier.
  ghost predicate IsTip(c: Setting, s: State, r: Replica, tip: Block) {
    r in s.records && (tip == s.records[r].last || (IsCertified(c, s, tip) && tip.View() >= s.records[r].last.View()))
  }

  lemma QuorumCoversCertified(c: Setting, before: State, x: Block, quorum: set<Replica>) returns (r: Replica)
    requires Inv(c, before) && x.Node? && IsCertified(c, before, x) && Below(quorum, c.size) && c.IsQuorum(quorum)
    ensures r in quorum && c.IsHonest(r)
    ensures forall s: State, tip: Block | Inv(c, s) && before.votes <= s.votes && IsTip(c, s, r, tip) :: Extends(tip, x)
  {
    HonestVotersAreMany(c, before, x);
    r := SharedMember(quorum, HonestVoters(c, before, x), c.size);
    forall s: State, tip: Block | Inv(c, s) && before.votes <= s.votes && IsTip(c, s, r, tip) ensures Extends(tip, x) {
      assert ReplicaIsSound(c, s, r) && Vote(r, x) in s.votes;
      SubsetSize(Voters(c, before, x), Voters(c, s, x));
      if tip != s.records[r].last {
        CertifiedIsValid(c, s, tip);
        if tip.View() == x.view { OneBlockPerView(c, s, tip, x); }
      }
      CommittedIsForever(c, s, x, tip);
    }
  }
}
