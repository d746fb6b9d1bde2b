// No reachable state is a dead end: whatever Byzantine replicas have done, the honest ones can decide another block by themselves.
//
// This is the part of liveness that does not depend on time. The rest is in docs/internals/proofs.md, "Liveness".
include "Steps.dfy"

module Progress {
  import opened Quorums
  import opened Decisions
  import opened HotStuff
  import opened Safety
  import opened Steps

  // ---------- invariants of a replica that never lost its record -------------------------------------------------------------------

  ghost predicate IsOpened(c: Setting, s: State, view: View) {
    view == 1
    || (exists block, phase :: IsCertified(c, s, block, phase) && Opens(c, block, phase, view))
    || (exists ended: View :: IsGivenUp(c, s, ended) && IsNext(view, ended))
  }
  ghost predicate IsLockable(c: Setting, s: State, block: Block) { exists phase :: IsCertified(c, s, block, phase) }

  ghost predicate IsIntact(c: Setting, s: State, local: Local) {
    local.losses == 0 ==>
      var record := local.record;
      local.memory.Sound? && record.floor == 0 && record.current >= 1 && IsOpened(c, s, record.current) && IsLockable(c, s, record.lock)
      && record.votedView <= record.current && record.complained <= record.current
  }
  ghost predicate AreIntact(c: Setting, s: State) { forall r | c.committee.IsHonest(r) :: r in s.locals && IsIntact(c, s, s.locals[r]) }

  lemma OpenedStays(c: Setting, s: State, t: State, view: View)
    requires Grows(s, t) && IsOpened(c, s, view)
    ensures IsOpened(c, t, view)
  {
    if view == 1 {}
    else if block, phase :| IsCertified(c, s, block, phase) && Opens(c, block, phase, view) { CertifiedStays(c, s, t, block, phase); }
    else {
      var ended: View :| IsGivenUp(c, s, ended) && IsNext(view, ended);
      assert Complainers(c, s, ended) <= Complainers(c, t, ended);
      SubsetSize(Complainers(c, s, ended), Complainers(c, t, ended));
      assert Below(Complainers(c, t, ended), c.committee.size);
    }
  }

  lemma IntactStays(c: Setting, s: State, t: State, local: Local)
    requires Grows(s, t) && IsIntact(c, s, local)
    ensures IsIntact(c, t, local)
  {
    if local.losses == 0 {
      OpenedStays(c, s, t, local.record.current);
      var phase :| IsCertified(c, s, local.record.lock, phase);
      CertifiedStays(c, s, t, local.record.lock, phase);
    }
  }

  lemma LockedIsLockable(c: Setting, s: State, block: Block, phase: Phase)
    requires Inv(c, s) && IsCertified(c, s, block, phase)
    ensures IsLockable(c, s, Locked(c.variant, block, phase))
  {
    assert IsCertified(c, s, Opening, 0);
    if block.Node? { CertifiedIsSound(c, s, block, phase); }
  }

  lemma NextKeepsIntact(c: Setting, s: State, t: State)
    requires Inv(c, s) && Next(c, s, t) && AreIntact(c, s)
    ensures AreIntact(c, t)
  {
    assert Grows(s, t);
    forall q: Replica | c.committee.IsHonest(q) ensures q in t.locals && IsIntact(c, t, t.locals[q]) {
      assert IsIntact(c, s, s.locals[q]);
      IntactStays(c, s, t, s.locals[q]);
      if r, block, phase, view :| LearnCertificate(c, s, t, r, block, phase, view) {
        CertifiedStays(c, s, t, block, phase);
      } else if r, block, phase :| MoveLock(c, s, t, r, block, phase) {
        LockedIsLockable(c, s, block, phase);
        var p :| IsCertified(c, s, Locked(c.variant, block, phase), p);
        CertifiedStays(c, s, t, Locked(c.variant, block, phase), p);
      } else if r, ended, view :| LearnTimeout(c, s, t, r, ended, view) {
        assert IsGivenUp(c, t, ended);
      }
    }
  }

  // ---------- reachable states -----------------------------------------------------------------------------------------------------

  ghost predicate IsReached(c: Setting, s: State) {
    Inv(c, s) && AreIntact(c, s) && exists states: seq<State> :: Behaviour(c, states) && states[|states| - 1] == s
  }

  lemma Continue(c: Setting, s: State, t: State)
    requires IsReached(c, s) && Next(c, s, t)
    ensures IsReached(c, t) && Grows(s, t)
  {
    var states: seq<State> :| Behaviour(c, states) && states[|states| - 1] == s;
    assert Behaviour(c, states + [t]);
    NextKeepsInv(c, s, t);
    NextKeepsIntact(c, s, t);
  }

  lemma AllAreReached(c: Setting, states: seq<State>)
    requires Behaviour(c, states)
    ensures IsReached(c, states[|states| - 1])
  {
    if |states| == 1 {
      SafetyHolds(c, states, 0);
      assert IsCertified(c, states[0], Opening, 0);
    } else {
      var before := states[..|states| - 1];
      AllAreReached(c, before);
      Continue(c, before[|before| - 1], states[|states| - 1]);
    }
  }

  // ---------- steps of the honest replicas -----------------------------------------------------------------------------------------

  const Last: View := 0x7fff_ffff_ffff_fff0

  // No honest replica has lost its record, and no view number is about to overflow.
  ghost predicate IsWhole(c: Setting, s: State) {
    IsReached(c, s) && forall r | c.committee.IsHonest(r) :: s.locals[r].losses == 0 && s.locals[r].record.current < Last
  }

  ghost predicate InView(c: Setting, s: State, r: Replica, view: View) { Exists(c, s, r) && s.locals[r].record.current == view }

  lemma HighestView(c: Setting, s: State) returns (view: View)
    requires IsWhole(c, s)
    ensures IsOpened(c, s, view) && 1 <= view < Last
    ensures view == 1 || exists r :: c.committee.IsHonest(r) && s.locals[r].record.current == view
    ensures forall r | c.committee.IsHonest(r) :: s.locals[r].record.current <= view
  {
    view := 1;
    for r: nat := 0 to c.committee.size
      invariant IsOpened(c, s, view) && 1 <= view < Last
      invariant view == 1 || exists q :: c.committee.IsHonest(q) && s.locals[q].record.current == view
      invariant forall q: Replica | c.committee.IsHonest(q) && q < r :: s.locals[q].record.current <= view
    { if c.committee.IsHonest(r) && s.locals[r].record.current > view { view := s.locals[r].record.current; } }
  }

  // There is a certified block whose view is at least that of every honest replica's lock.
  lemma HighestLock(c: Setting, s: State) returns (lock: Block, phase: Phase)
    requires IsWhole(c, s)
    ensures IsCertified(c, s, lock, phase)
    ensures forall r | c.committee.IsHonest(r) :: s.locals[r].record.lock.View() <= lock.View()
  {
    lock, phase := Opening, 0;
    for r: nat := 0 to c.committee.size
      invariant IsCertified(c, s, lock, phase)
      invariant forall q: Replica | c.committee.IsHonest(q) && q < r :: s.locals[q].record.lock.View() <= lock.View()
    {
      if c.committee.IsHonest(r) && s.locals[r].record.lock.View() > lock.View() {
        assert IsIntact(c, s, s.locals[r]);
        lock := s.locals[r].record.lock;
        phase :| IsCertified(c, s, lock, phase);
      }
    }
  }

  // The honest replicas differ between the two states only in their current views.
  ghost predicate SameButView(c: Setting, s: State, t: State) {
    forall r | c.committee.IsHonest(r) :: r in s.locals && r in t.locals
      && t.locals[r] == s.locals[r].(record := s.locals[r].record.(current := t.locals[r].record.current))
  }

  // Every lagging replica learns the certificate that opened the highest view.
  lemma AllEnter(c: Setting, s: State, view: View) returns (t: State)
    requires IsWhole(c, s) && IsOpened(c, s, view) && 1 <= view < Last
    requires forall r | c.committee.IsHonest(r) :: s.locals[r].record.current <= view
    ensures IsWhole(c, t) && Grows(s, t) && SameButView(c, s, t)
    ensures forall r | c.committee.IsHonest(r) :: InView(c, t, r, view)
  {
    t := s;
    for r: nat := 0 to c.committee.size
      invariant IsWhole(c, t) && Grows(s, t) && SameButView(c, s, t)
      invariant forall q: Replica | c.committee.IsHonest(q) :: t.locals[q].record.current <= view
      invariant forall q: Replica | c.committee.IsHonest(q) && q < r :: InView(c, t, q, view)
    {
      if c.committee.IsHonest(r) && t.locals[r].record.current < view {
        OpenedStays(c, s, t, view);
        assert IsIntact(c, t, t.locals[r]);
        var u := t.(locals := With(t, r, t.locals[r].record.(current := view)));
        if block, phase :| IsCertified(c, t, block, phase) && Opens(c, block, phase, view) {
          assert LearnCertificate(c, t, u, r, block, phase, view);
        } else {
          var ended: View :| IsGivenUp(c, t, ended) && IsNext(view, ended);
          assert LearnTimeout(c, t, u, r, ended, view);
        }
        Continue(c, t, u);
        t := u;
      }
    }
  }

  // All honest replicas time out. This opens a new view, in which none of them has signed anything.
  lemma AllGiveUp(c: Setting, s: State, view: View) returns (t: State)
    requires IsWhole(c, s) && 1 <= view < Last - 1 && forall r | c.committee.IsHonest(r) :: InView(c, s, r, view)
    ensures IsWhole(c, t) && Grows(s, t) && IsOpened(c, t, view + 1)
    ensures forall r | c.committee.IsHonest(r) :: InView(c, t, r, view) && t.locals[r].record.lock == s.locals[r].record.lock
  {
    t := s;
    for r: nat := 0 to c.committee.size
      invariant IsWhole(c, t) && Grows(s, t)
      invariant forall q: Replica | c.committee.IsHonest(q) :: InView(c, t, q, view) && t.locals[q].record.lock == s.locals[q].record.lock
      invariant forall q: Replica | c.committee.IsHonest(q) && q < r :: Complaint(q, view) in t.complaints
    {
      if c.committee.IsHonest(r) {
        var u := t.(complaints := t.complaints + {Complaint(r, view)}, signed := t.signed + {Trace(r, view)},
                    locals := With(t, r, t.locals[r].record.(complained := Later(view, t.locals[r].record.complained))));
        assert Complain(c, t, u, r, view);
        Continue(c, t, u);
        t := u;
      }
    }
    forall r | 0 <= r < c.committee.size ensures r in Complainers(c, t, view) {
      if c.committee.IsHonest(r) { assert Complaint(r, view) in t.complaints; }
    }
    EverybodyIsQuorum(c, Complainers(c, t, view));
    assert IsGivenUp(c, t, view) && IsNext(view + 1, view);
  }

  lemma EverybodyIsQuorum(c: Setting, q: set<Replica>)
    requires c.committee.Ok() && Below(q, c.committee.size) && forall r | 0 <= r < c.committee.size :: r in q
    ensures c.committee.IsQuorum(q)
  { SizeOfAll(q, c.committee.size); }
  lemma SizeOfAll(q: set<Replica>, n: nat)
    requires forall r | 0 <= r < n :: r in q
    ensures |q| >= n
  { if n > 0 { SizeOfAll(q - {n - 1}, n - 1); } }

  // All honest replicas are in the view, have not voted in this phase or a later one, and have no lock above `lock`.
  ghost predicate AreReady(c: Setting, s: State, view: View, phase: Phase, lock: Block) {
    forall r | c.committee.IsHonest(r) ::
      InView(c, s, r, view) && IsLater(view, phase, s.locals[r].record.votedView, s.locals[r].record.votedPhase)
      && s.locals[r].record.complained < view && s.locals[r].record.lock.View() <= lock.View()
  }

  // The replica's last vote is for this block and phase.
  ghost predicate HasVoted(c: Setting, s: State, r: Replica, block: Block, phase: Phase)
    requires block.Node?
  {
    InView(c, s, r, block.view) && Vote(r, block, phase) in s.votes
    && var record := s.locals[r].record;
    record.votedView == block.view && record.votedPhase == phase && record.complained < block.view && record.lock.View() <= block.view
  }

  // All honest replicas vote for the block in this phase.
  lemma AllVote(c: Setting, s: State, block: Block, phase: Phase) returns (t: State)
    requires IsWhole(c, s) && IsAcceptable(c.given, block) && IsPhase(c.variant, phase)
    requires var (certified, before) := Relied(c.variant, block, phase);
      IsCertified(c, s, certified, before) && AreReady(c, s, block.view, phase, certified)
    ensures IsWhole(c, t) && Grows(s, t) && IsCertified(c, t, block, phase)
    ensures forall r | c.committee.IsHonest(r) :: HasVoted(c, t, r, block, phase)
  {
    var (certified, before) := Relied(c.variant, block, phase);
    t := s;
    for r: nat := 0 to c.committee.size
      invariant IsWhole(c, t) && Grows(s, t)
      invariant forall q: Replica | c.committee.IsHonest(q) && q >= r :: t.locals[q] == s.locals[q]
      invariant forall q: Replica | c.committee.IsHonest(q) && q < r :: HasVoted(c, t, q, block, phase)
    { if c.committee.IsHonest(r) { t := OneVotes(c, s, t, r, block, phase); } }
    forall r | 0 <= r < c.committee.size ensures r in Voters(c, t, block, phase) {
      if c.committee.IsHonest(r) { assert Vote(r, block, phase) in t.votes; }
    }
    EverybodyIsQuorum(c, Voters(c, t, block, phase));
  }

  lemma OneVotes(c: Setting, start: State, s: State, r: Replica, block: Block, phase: Phase) returns (t: State)
    requires IsWhole(c, s) && Grows(start, s) && c.committee.IsHonest(r) && r in start.locals && s.locals[r] == start.locals[r]
    requires IsAcceptable(c.given, block) && IsPhase(c.variant, phase)
    requires var (certified, before) := Relied(c.variant, block, phase);
      IsCertified(c, start, certified, before) && AreReady(c, start, block.view, phase, certified)
    ensures IsWhole(c, t) && Grows(s, t) && HasVoted(c, t, r, block, phase)
    ensures forall q: Replica | c.committee.IsHonest(q) && q != r :: t.locals[q] == s.locals[q]
  {
    var (certified, before) := Relied(c.variant, block, phase);
    CertifiedStays(c, start, s, certified, before);
    if certified.Node? { CertifiedIsSound(c, s, certified, before); }
    var locked := Locked(c.variant, certified, before);
    var u := s;
    if MovesLock(locked.View(), s.locals[r].record.lock.View()) {
      u := s.(locals := With(s, r, s.locals[r].record.(lock := locked)));
      assert MoveLock(c, s, u, r, certified, before);
      Continue(c, s, u);
    }
    var record := u.locals[r].record;
    assert IsIntact(c, u, u.locals[r]);
    CertifiedStays(c, s, u, certified, before);
    var extendsLock := phase == FirstPhase(c.variant) && block.parent == record.lock;
    if phase == FirstPhase(c.variant) && block.parent.View() == record.lock.View() {
      var p :| IsCertified(c, u, record.lock, p);
      OneBlockPerView(c, u, block.parent, block.phase, record.lock, p);
    }
    t := u.(votes := u.votes + {Vote(r, block, phase)}, signed := u.signed + {Trace(r, block.view)},
            locals := With(u, r, record.(votedView := block.view, votedPhase := phase)));
    assert CastVote(c, u, t, r, block, phase, extendsLock);
    Continue(c, u, t);
  }

  // ---------- the theorem ----------------------------------------------------------------------------------------------------------

  lemma CertifiedInPast(c: Setting, s: State, block: Block, phase: Phase, view: View)
    requires IsWhole(c, s) && IsCertified(c, s, block, phase) && forall r | c.committee.IsHonest(r) :: s.locals[r].record.current <= view
    ensures block.View() <= view
  {
    if block.Node? {
      var r := SharedVoter(c, s, block, phase, block, phase);
      assert ReplicaIsSound(c, s, r) && IsIntact(c, s, s.locals[r]);
      assert VoteIsSound(c, s, Vote(r, block, phase));
      assert RecordCovers(c, s.locals[r].record, Vote(r, block, phase));
    }
  }

  // A view with an honest leader: all honest replicas vote for its block in every phase, and enter the next view.
  lemma GoodView(c: Setting, s: State, parent: Block, phase: Phase, view: View) returns (t: State, block: Block)
    requires IsWhole(c, s) && IsCertified(c, s, parent, phase) && parent.View() < view < Last - 1
    requires AreReady(c, s, view, FirstPhase(c.variant), parent)
    ensures IsWhole(c, t) && Grows(s, t) && block == Node(view, parent, phase, Nothing, 0)
    ensures IsCertified(c, t, block, LastPhase(c.variant)) && AreReady(c, t, view + 1, FirstPhase(c.variant), block)
  {
    block := Node(view, parent, phase, Nothing, 0);
    t := AllVote(c, s, block, FirstPhase(c.variant));
    if c.variant.Basic? {
      t := AllVote(c, t, block, 2);
      t := AllVote(c, t, block, 3);
    }
    assert Opens(c, block, LastPhase(c.variant), view + 1);
    assert IsOpened(c, t, view + 1);
    var voted := t;
    t := AllEnter(c, voted, view + 1);
    CertifiedStays(c, voted, t, block, LastPhase(c.variant));
  }

  // From every reachable state the honest replicas can decide a block of a view that none of them has been in.
  lemma NoDeadEnd(c: Setting, s: State) returns (t: State, block: Block)
    requires IsReached(c, s) && forall r | c.committee.IsHonest(r) :: s.locals[r].losses == 0 && s.locals[r].record.current < Last - 8
    ensures IsReached(c, t) && Grows(s, t) && IsDecided(c, t, block)
    ensures forall r | c.committee.IsHonest(r) :: s.locals[r].record.current < block.View()
  {
    var view := HighestView(c, s);
    t := AllEnter(c, s, view);
    t := AllGiveUp(c, t, view);
    var lock, phase := HighestLock(c, t);
    CertifiedInPast(c, t, lock, phase, view);
    var before := t;
    t := AllEnter(c, before, view + 1);
    CertifiedStays(c, before, t, lock, phase);
    var first, second, third;
    t, first := GoodView(c, t, lock, phase, view + 1);
    t, second := GoodView(c, t, first, LastPhase(c.variant), view + 2);
    t, third := GoodView(c, t, second, LastPhase(c.variant), view + 3);
    block := first;
    CertifiedIsSound(c, t, third, LastPhase(c.variant));
    CertifiedIsSound(c, t, second, second.phase);
    assert IsThreeChain(first.view, second.view, third.view) && IsTwoChain(first.view, second.view) && Decides(3);
  }
}
