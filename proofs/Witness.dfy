// The theorems are not vacuous: each variant has a behaviour in which a replica commits a block while one of four replicas is down.
include "Steps.dfy"

module Witness {
  import opened Quorums
  import opened Decisions
  import opened HotStuff
  import opened Safety
  import opened Steps

  ghost predicate IsReached(c: Setting, s: State) { exists states: seq<State> :: Behaviour(c, states) && states[|states| - 1] == s }

  lemma Continue(c: Setting, s: State, t: State)
    requires IsReached(c, s) && Next(c, s, t)
    ensures IsReached(c, t)
  {
    var states: seq<State> :| Behaviour(c, states) && states[|states| - 1] == s;
    assert Behaviour(c, states + [t]);
  }

  ghost function FourReplicas(variant: Variant): Setting { Setting(variant, Committee(4, {}), iset{}) }

  // Replicas 0, 1 and 2 have the same record. Replica 3 does nothing.
  ghost predicate AreAlike(s: State, record: Record) {
    forall r | 0 <= r < 3 :: r in s.locals && s.locals[r].record == record && s.locals[r].memory.Sound?
  }

  lemma Begin(variant: Variant) returns (s: State)
    ensures IsReached(FourReplicas(variant), s) && AreAlike(s, Initially().record)
  {
    s := State({}, {}, {}, {}, {}, map[0 := Initially(), 1 := Initially(), 2 := Initially(), 3 := Initially()]);
    assert Behaviour(FourReplicas(variant), [s]);
  }

  // Replicas 0, 1 and 2 vote, learn the certificate, and move their locks.
  lemma Round(variant: Variant, s: State, record: Record, block: Block, phase: Phase, view: View) returns (t: State, after: Record)
    requires IsReached(FourReplicas(variant), s) && AreAlike(s, record)
    requires IsPhase(variant, phase) && IsAcceptable(iset{}, block)
    requires Opens(FourReplicas(variant), block, phase, view) && view >= record.current
    requires var (certified, before) := Relied(variant, block, phase);
      IsCertified(FourReplicas(variant), s, certified, before)
      && !MovesLock(Locked(variant, certified, before).View(), record.lock.View())
    requires block.view == record.current && record.floor == 0 && record.complained == 0
    requires IsLater(block.view, phase, record.votedView, record.votedPhase)
    requires phase == FirstPhase(variant) ==> Extends(block.parent, record.lock) && block.parent.View() >= record.lock.View()
    ensures IsReached(FourReplicas(variant), t) && AreAlike(t, after) && IsCertified(FourReplicas(variant), t, block, phase) && Grows(s, t)
    ensures var locked := Locked(variant, block, phase);
      after == record.(votedView := block.view, votedPhase := phase, current := view,
                       lock := if MovesLock(locked.View(), record.lock.View()) then locked else record.lock)
  {
    var c := FourReplicas(variant);
    t := s;
    for r: nat := 0 to 3
      invariant IsReached(c, t) && Grows(s, t)
      invariant forall q | 0 <= q < 3 :: q in t.locals && t.locals[q].memory.Sound?
      invariant forall q | 0 <= q < r ::
        Vote(q, block, phase) in t.votes && t.locals[q].record == record.(votedView := block.view, votedPhase := phase)
      invariant forall q | r <= q < 3 :: t.locals[q].record == record
    {
      var u := t.(votes := t.votes + {Vote(r, block, phase)}, signed := t.signed + {Trace(r, block.view)},
                  locals := With(t, r, record.(votedView := block.view, votedPhase := phase)));
      var (certified, before) := Relied(variant, block, phase);
      CertifiedStays(c, s, t, certified, before);
      assert CastVote(c, t, u, r, block, phase, phase == FirstPhase(variant));
      Continue(c, t, u);
      t := u;
    }
    var voted := record.(votedView := block.view, votedPhase := phase);
    assert {0, 1, 2} <= Voters(c, t, block, phase) by {
      assert Vote(0, block, phase) in t.votes && Vote(1, block, phase) in t.votes && Vote(2, block, phase) in t.votes;
    }
    SubsetSize({0, 1, 2}, Voters(c, t, block, phase));
    var learned := voted.(current := view);
    for r: nat := 0 to 3
      invariant IsReached(c, t) && Grows(s, t) && IsCertified(c, t, block, phase)
      invariant forall q | 0 <= q < 3 :: q in t.locals && t.locals[q].memory.Sound?
      invariant forall q | 0 <= q < r :: t.locals[q].record == learned
      invariant forall q | r <= q < 3 :: t.locals[q].record == voted
    {
      var u := t.(locals := With(t, r, learned));
      assert LearnCertificate(c, t, u, r, block, phase, view);
      Continue(c, t, u);
      t := u;
    }
    after := learned;
    var locked := Locked(variant, block, phase);
    if MovesLock(locked.View(), record.lock.View()) {
      after := learned.(lock := locked);
      for r: nat := 0 to 3
        invariant IsReached(c, t) && Grows(s, t) && IsCertified(c, t, block, phase)
        invariant forall q | 0 <= q < 3 :: q in t.locals && t.locals[q].memory.Sound?
        invariant forall q | 0 <= q < r :: t.locals[q].record == after
        invariant forall q | r <= q < 3 :: t.locals[q].record == learned
      {
        var u := t.(locals := With(t, r, after));
        assert MoveLock(c, t, u, r, block, phase);
        Continue(c, t, u);
        t := u;
      }
    }
  }

  lemma End(variant: Variant, s: State, block: Block) returns (t: State)
    requires IsReached(FourReplicas(variant), s) && 0 in s.locals
    requires IsDecided(FourReplicas(variant), s, block) && !block.Parent().IsClosed()
    ensures IsReached(FourReplicas(variant), t) && 0 in t.locals && block in t.locals[0].committed
  {
    t := s.(locals := s.locals[0 := s.locals[0].(committed := s.locals[0].committed + {block})]);
    assert Commit(FourReplicas(variant), s, t, 0, block, block);
    Continue(FourReplicas(variant), s, t);
  }

  lemma SomethingCommits(variant: Variant) returns (s: State, block: Block)
    ensures IsReached(FourReplicas(variant), s) && 0 in s.locals && block.Node? && block in s.locals[0].committed
  {
    var c := FourReplicas(variant);
    var record := Initially().record;
    s := Begin(variant);
    var first: Phase := FirstPhase(variant);
    block := Node(1, Opening, first, Nothing, 1);
    match variant
    case Chained =>
      var second := Node(2, block, 0, Nothing, 2);
      var third := Node(3, second, 0, Nothing, 3);
      s, record := Round(variant, s, record, block, 0, 2);
      s, record := Round(variant, s, record, second, 0, 3);
      s, record := Round(variant, s, record, third, 0, 4);
      assert IsThreeChain(block.View(), second.view, third.view);
      assert IsDecided(c, s, block);
      s := End(variant, s, block);
    case HotStuff2 =>
      var second := Node(2, block, 0, Nothing, 2);
      s, record := Round(variant, s, record, block, 0, 2);
      s, record := Round(variant, s, record, second, 0, 3);
      assert IsTwoChain(block.View(), second.view);
      assert IsDecided(c, s, block);
      s := End(variant, s, block);
    case Basic =>
      s, record := Round(variant, s, record, block, 1, 1);
      s, record := Round(variant, s, record, block, 2, 1);
      s, record := Round(variant, s, record, block, 3, 2);
      assert Decides(3);
      assert IsDecided(c, s, block);
      s := End(variant, s, block);
  }
}
