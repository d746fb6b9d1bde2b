// Agreement and validity of the blocks that honest replicas commit, for every behaviour of at most f Byzantine replicas.
include "HotStuff.dfy"

module Safety {
  import opened Quorums
  import opened Decisions
  import opened HotStuff

  // ---------- the invariant --------------------------------------------------------------------------------------------------------

  // The lowest view that a replica's lock can have when the replica casts this vote.
  function LockWith(variant: Variant, vote: Vote): View
    requires vote.block.Node?
  { var (block, phase) := Relied(variant, vote.block, vote.phase); Locked(variant, block, phase).View() }

  ghost predicate IsBefore(a: Vote, b: Vote) { IsLater(b.block.View(), b.phase, a.block.View(), a.phase) }

  ghost predicate VoteIsSound(c: Setting, s: State, v: Vote) {
    IsPhase(c.variant, v.phase) && IsAcceptable(c.given, v.block)
    && var (block, phase) := Relied(c.variant, v.block, v.phase); IsCertified(c, s, block, phase)
  }
  // A replica's later vote is for a block whose parent is at least as high as the lock of its earlier vote, or as the lock's replacement.
  ghost predicate VotesAgree(c: Setting, s: State, v: Vote, w: Vote)
    requires v.block.Node? && w.block.Node?
  {
    (v.block.View() == w.block.View() && v.phase == w.phase ==> v == w)
    && (IsBefore(v, w) && w.phase == FirstPhase(c.variant) ==>
          w.block.parent.View() >= LockWith(c.variant, v) || PeersReplaceLock(c, s, v.block.view, w.block.parent.View()))
  }
  ghost predicate VotesAreSound(c: Setting, s: State, r: Replica) {
    (forall v <- s.votes | v.replica == r :: VoteIsSound(c, s, v))
    && (forall v <- s.votes, w <- s.votes | v.replica == r && w.replica == r :: VotesAgree(c, s, v, w))
  }

  // The safety record prevents any vote that contradicts `v`, either through its last vote and lock or through its floor.
  ghost predicate RecordCovers(c: Setting, record: Record, v: Vote)
    requires v.block.Node?
  {
    v.block.view <= record.floor
    || (!IsLater(v.block.view, v.phase, record.votedView, record.votedPhase) && record.lock.View() >= LockWith(c.variant, v))
  }
  ghost predicate RecordIsSound(c: Setting, s: State, r: Replica)
    requires r in s.locals
  {
    var (record, isLost) := (s.locals[r].record, s.locals[r].memory.Lost?);
    (forall v <- s.votes | v.replica == r && v.block.Node? && !isLost :: RecordCovers(c, record, v))
    && (forall m <- s.complaints | m.replica == r && !isLost :: m.view <= record.floor || m.view <= record.complained)
    && (forall p <- s.proposals | p.replica == r && !isLost :: p.block.View() <= record.floor || p.block.View() <= record.proposed)
    && (forall p <- s.proposals, q <- s.proposals | p.replica == r && q.replica == r && p.block.View() == q.block.View() :: p == q)
  }

  // A replica signs in a view only after a quorum has signed in the previous view, and only with a certificate that shows this.
  ghost predicate ViewsAreSound(c: Setting, s: State, r: Replica)
    requires r in s.locals
  {
    var local := s.locals[r];
    CanBeCurrent(c, s.signed, local.record.current)
    && (forall v <- s.votes | v.replica == r :: Trace(r, v.block.View()) in s.signed)
    && (forall m <- s.complaints | m.replica == r :: Trace(r, m.view) in s.signed)
    && (forall p <- s.proposals | p.replica == r :: CanBeCurrent(c, s.signed, p.block.View()))
    && (forall view: View | Trace(r, view) in s.signed ::
          CanBeCurrent(c, s.signed, view)
          && (view <= local.record.current
              || (local.memory.Floored? && view <= local.record.floor)
              || (local.memory.Lost? && Trace(r, view) in local.past)))
  }

  // The recovery responses bound the views in which a replica may have signed before it lost its record.
  ghost predicate PastIsSound(c: Setting, s: State, r: Replica)
    requires r in s.locals
  {
    var (past, losses) := (s.locals[r].past, s.locals[r].losses);
    past <= s.signed
    && (forall view: View | Trace(r, view) in past :: CanBeCurrent(c, past, view))
    && (forall p <- s.proposals | p.replica == r && s.locals[r].memory.Lost? :: CanBeCurrent(c, past, p.block.View()))
    && (forall a <- s.answers | a.to == r :: a.loss <= losses)
    && (forall a <- s.answers | a.to == r && a.loss == losses && a.isSound ::
          forall view: View | Trace(a.sender, view) in past :: view <= a.current)
  }

  // A sound replica never votes below the view from which it has responded, and its response covers the locks of all its earlier votes.
  ghost predicate AnswersAreSound(c: Setting, s: State, r: Replica)
    requires r in s.locals
  {
    var local := s.locals[r];
    (forall a <- s.answers | a.sender == r && a.isSound ::
       CanBeCurrent(c, s.signed, a.current)
       && if local.memory.Lost? then CanBeCurrent(c, local.past, a.current)
          else a.current <= local.record.current || a.current <= local.record.floor)
    && (forall a <- s.answers, v <- s.votes | a.sender == r && a.isSound && v.replica == r && v.block.Node? && v.block.view < a.current ::
          LockWith(c.variant, v) <= a.lock)
  }

  ghost predicate CommitsAreSound(c: Setting, s: State, r: Replica)
    requires r in s.locals
  {
    forall b <- s.locals[r].committed ::
      !b.Parent().IsClosed() && exists decided: Block :: IsDecided(c, s, decided) && Extends(decided, b)
  }

  ghost predicate ReplicaIsSound(c: Setting, s: State, r: Replica) {
    r in s.locals && VotesAreSound(c, s, r) && RecordIsSound(c, s, r) && ViewsAreSound(c, s, r) && PastIsSound(c, s, r)
    && AnswersAreSound(c, s, r) && CommitsAreSound(c, s, r)
  }
  ghost predicate Inv(c: Setting, s: State) {
    c.committee.Ok() && forall r | c.committee.IsHonest(r) :: ReplicaIsSound(c, s, r)
  }

  // ---------- certified blocks -----------------------------------------------------------------------------------------------------

  lemma SharedVoter(c: Setting, s: State, a: Block, p: Phase, b: Block, q: Phase) returns (r: Replica)
    requires c.committee.Ok() && a.Node? && b.Node? && IsCertified(c, s, a, p) && IsCertified(c, s, b, q)
    ensures c.committee.IsHonest(r) && Vote(r, a, p) in s.votes && Vote(r, b, q) in s.votes
  { r := c.committee.Shared(Voters(c, s, a, p), Voters(c, s, b, q), c.committee.byzantine); }

  lemma CertifiedIsSound(c: Setting, s: State, b: Block, p: Phase)
    requires Inv(c, s) && b.Node? && IsCertified(c, s, b, p)
    ensures IsAcceptable(c.given, b) && IsCertified(c, s, b.parent, b.phase) && IsCertified(c, s, b, FirstPhase(c.variant))
    decreases p
  {
    var r := SharedVoter(c, s, b, p, b, p);
    assert ReplicaIsSound(c, s, r);
    assert VoteIsSound(c, s, Vote(r, b, p));
    if p > FirstPhase(c.variant) { CertifiedIsSound(c, s, b, p - 1); }
  }

  lemma OneBlockPerView(c: Setting, s: State, a: Block, p: Phase, b: Block, q: Phase)
    requires Inv(c, s) && IsCertified(c, s, a, p) && IsCertified(c, s, b, q) && a.View() == b.View()
    ensures a == b
  {
    if a.Node? { CertifiedIsSound(c, s, a, p); }
    if b.Node? { CertifiedIsSound(c, s, b, q); }
    if a.Node? && b.Node? {
      var r := SharedVoter(c, s, a, FirstPhase(c.variant), b, FirstPhase(c.variant));
      assert ReplicaIsSound(c, s, r);
      assert VotesAgree(c, s, Vote(r, a, FirstPhase(c.variant)), Vote(r, b, FirstPhase(c.variant)));
    }
  }

  lemma ExtendsTransitive(x: Block, y: Block, z: Block)
    requires Extends(x, y) && Extends(y, z)
    ensures Extends(x, z)
  {}

  // ---------- decided blocks -------------------------------------------------------------------------------------------------------

  // The replicas whose votes decide a block are locked on that block.
  lemma DecidingVotes(c: Setting, s: State, b: Block) returns (last: Block, phase: Phase)
    requires Inv(c, s) && IsDecided(c, s, b)
    ensures last.Node? && IsCertified(c, s, last, phase) && IsPhase(c.variant, phase)
    ensures LockWith(c.variant, Vote(0, last, phase)) == b.View()
    ensures IsCertified(c, s, b, if b.Node? then FirstPhase(c.variant) else 0)
    ensures Extends(last, b) && last.view >= b.View()
    ensures forall x: Block, p: Phase | IsCertified(c, s, x, p) && b.View() <= x.View() <= last.view :: Extends(x, b)
  {
    match c.variant
    case Chained =>
      var second: Block, third: Block :| second.Node? && third.Node? && second.parent == b && third.parent == second
        && IsThreeChain(b.View(), second.view, third.view) && IsCertified(c, s, third, 0);
      last, phase := third, 0;
      CertifiedIsSound(c, s, third, 0);
      CertifiedIsSound(c, s, second, third.phase);
      if b.Node? { CertifiedIsSound(c, s, b, second.phase); }
      forall x: Block, p: Phase | IsCertified(c, s, x, p) && b.View() <= x.View() <= last.view ensures Extends(x, b) {
        if x.View() == b.View() { OneBlockPerView(c, s, x, p, b, second.phase); }
        else if x.View() == second.view { OneBlockPerView(c, s, x, p, second, third.phase); assert Extends(second.parent, b); }
        else { OneBlockPerView(c, s, x, p, third, 0); assert Extends(second.parent, b) && Extends(third.parent, b); }
      }
      assert Extends(second.parent, b) && Extends(third.parent, b);
    case HotStuff2 =>
      var second: Block :| second.Node? && second.parent == b && IsTwoChain(b.View(), second.view) && IsCertified(c, s, second, 0);
      last, phase := second, 0;
      CertifiedIsSound(c, s, second, 0);
      if b.Node? { CertifiedIsSound(c, s, b, second.phase); }
      assert Extends(second.parent, b);
      forall x: Block, p: Phase | IsCertified(c, s, x, p) && b.View() <= x.View() <= last.view ensures Extends(x, b) {
        if x.View() == b.View() { OneBlockPerView(c, s, x, p, b, second.phase); }
        else { OneBlockPerView(c, s, x, p, second, 0); }
      }
    case Basic =>
      phase :| Decides(phase) && IsCertified(c, s, b, phase);
      last := b;
      CertifiedIsSound(c, s, b, phase);
      forall x: Block, p: Phase | IsCertified(c, s, x, p) && b.View() <= x.View() <= last.view ensures Extends(x, b) {
        OneBlockPerView(c, s, x, p, b, phase);
      }
  }

  // If peers replace a lock, one of them has voted for each block that is certified up to that view.
  lemma ReplacedLockIsHighEnough(c: Setting, s: State, b: Block, p: Phase, justify: View)
    requires Inv(c, s) && b.Node? && IsCertified(c, s, b, p) && PeersReplaceLock(c, s, b.view, justify)
    ensures LockWith(c.variant, Vote(0, b, p)) <= justify
  {
    var r := c.committee.Meets(Voters(c, s, b, p), Backers(c, s, b.view, justify));
    assert ReplicaIsSound(c, s, r);
    assert Vote(r, b, p) in s.votes && LockWith(c.variant, Vote(r, b, p)) <= justify;
  }

  // The main lemma: every block that is certified in the view of a decided block, or later, extends the decided block.
  lemma DecidedIsForever(c: Setting, s: State, b: Block, x: Block, p: Phase)
    requires Inv(c, s) && IsDecided(c, s, b) && IsCertified(c, s, x, p) && x.View() >= b.View()
    ensures Extends(x, b)
    decreases x.View()
  {
    var last, phase := DecidingVotes(c, s, b);
    if x.View() > last.view {
      CertifiedIsSound(c, s, x, p);
      var r := SharedVoter(c, s, last, phase, x, FirstPhase(c.variant));
      assert ReplicaIsSound(c, s, r);
      assert VotesAgree(c, s, Vote(r, last, phase), Vote(r, x, FirstPhase(c.variant)));
      if PeersReplaceLock(c, s, last.view, x.parent.View()) { ReplacedLockIsHighEnough(c, s, last, phase, x.parent.View()); }
      assert LockWith(c.variant, Vote(r, last, phase)) == LockWith(c.variant, Vote(0, last, phase));
      DecidedIsForever(c, s, b, x.parent, x.phase);
    }
  }

  // ---------- the theorems ---------------------------------------------------------------------------------------------------------

  ghost predicate AreOneChain(a: Block, b: Block) { Extends(a, b) || Extends(b, a) }

  ghost predicate Agreement(c: Setting, s: State) {
    forall r, q | c.committee.IsHonest(r) && c.committee.IsHonest(q) && r in s.locals && q in s.locals ::
      forall a <- s.locals[r].committed, b <- s.locals[q].committed :: AreOneChain(a, b)
  }
  // Only commands that clients signed are committed, and no block is committed above the one that closes the epoch.
  ghost predicate Validity(c: Setting, s: State) {
    forall r | c.committee.IsHonest(r) && r in s.locals ::
      forall b <- s.locals[r].committed | b.Node? :: !b.parent.IsClosed() && (b.content.Commands? ==> b.content.commands in c.given)
  }

  lemma AncestorsAreOneChain(x: Block, a: Block, b: Block)
    requires Extends(x, a) && Extends(x, b)
    ensures AreOneChain(a, b)
  {}

  lemma DecidedAreOneChain(c: Setting, s: State, a: Block, b: Block)
    requires Inv(c, s) && IsDecided(c, s, a) && IsDecided(c, s, b)
    ensures AreOneChain(a, b)
  {
    var x, p := DecidingVotes(c, s, a);
    var y, q := DecidingVotes(c, s, b);
    if a.View() <= b.View() { DecidedIsForever(c, s, a, b, FirstPhase(c.variant)); }
    else { DecidedIsForever(c, s, b, a, FirstPhase(c.variant)); }
  }

  lemma InvImpliesAgreement(c: Setting, s: State)
    requires Inv(c, s)
    ensures Agreement(c, s)
  {
    forall r, q, a, b | c.committee.IsHonest(r) && c.committee.IsHonest(q) && r in s.locals && q in s.locals
                        && a in s.locals[r].committed && b in s.locals[q].committed
      ensures AreOneChain(a, b)
    {
      assert ReplicaIsSound(c, s, r) && ReplicaIsSound(c, s, q);
      var x: Block :| IsDecided(c, s, x) && Extends(x, a);
      var y: Block :| IsDecided(c, s, y) && Extends(y, b);
      DecidedAreOneChain(c, s, x, y);
      if Extends(x, y) { ExtendsTransitive(x, y, b); AncestorsAreOneChain(x, a, b); }
      else { ExtendsTransitive(y, x, a); AncestorsAreOneChain(y, a, b); }
    }
  }

  lemma AncestorIsCertified(c: Setting, s: State, x: Block, p: Phase, b: Block) returns (q: Phase)
    requires Inv(c, s) && IsCertified(c, s, x, p) && Extends(x, b)
    ensures IsCertified(c, s, b, q)
  {
    if x == b { q := p; }
    else { CertifiedIsSound(c, s, x, p); q := AncestorIsCertified(c, s, x.parent, x.phase, b); }
  }

  lemma InvImpliesValidity(c: Setting, s: State)
    requires Inv(c, s)
    ensures Validity(c, s)
  {
    forall r, b | c.committee.IsHonest(r) && r in s.locals && b in s.locals[r].committed && b.Node?
      ensures IsAcceptable(c.given, b) && !b.parent.IsClosed()
    {
      assert ReplicaIsSound(c, s, r);
      var x: Block :| IsDecided(c, s, x) && Extends(x, b);
      var last, p := DecidingVotes(c, s, x);
      ExtendsTransitive(last, x, b);
      var q := AncestorIsCertified(c, s, last, p, b);
      CertifiedIsSound(c, s, b, q);
    }
  }
}
