// Every step preserves the invariant of Safety.dfy, so agreement and validity hold in every reachable state.
include "Safety.dfy"

module Steps {
  import opened Quorums
  import opened Decisions
  import opened HotStuff
  import opened Safety

  // ---------- monotonicity: facts that further messages preserve -------------------------------------------------------------------

  ghost predicate Grows(s: State, t: State) {
    s.votes <= t.votes && s.complaints <= t.complaints && s.proposals <= t.proposals && s.answers <= t.answers && s.signed <= t.signed
  }

  lemma CertifiedStays(c: Setting, s: State, t: State, b: Block, p: Phase)
    requires Grows(s, t) && IsCertified(c, s, b, p)
    ensures IsCertified(c, t, b, p)
  {
    if b.Node? {
      assert Voters(c, s, b, p) <= Voters(c, t, b, p);
      SubsetSize(Voters(c, s, b, p), Voters(c, t, b, p));
      assert Below(Voters(c, t, b, p), c.committee.size);
    }
  }

  lemma DecidedStays(c: Setting, s: State, t: State, b: Block)
    requires Grows(s, t) && IsDecided(c, s, b)
    ensures IsDecided(c, t, b)
  {
    match c.variant
    case Chained =>
      var second: Block, third: Block :| second.Node? && third.Node? && second.parent == b && third.parent == second
        && IsThreeChain(b.View(), second.view, third.view) && IsCertified(c, s, third, 0);
      CertifiedStays(c, s, t, third, 0);
    case HotStuff2 =>
      var second: Block :| second.Node? && second.parent == b && IsTwoChain(b.View(), second.view) && IsCertified(c, s, second, 0);
      CertifiedStays(c, s, t, second, 0);
    case Basic =>
      var phase: Phase :| Decides(phase) && IsCertified(c, s, b, phase);
      CertifiedStays(c, s, t, b, phase);
  }

  lemma CurrentStays(c: Setting, signed: set<Trace>, more: set<Trace>, view: View)
    requires signed <= more && CanBeCurrent(c, signed, view)
    ensures CanBeCurrent(c, more, view)
  {
    if view > 1 {
      var q: set<Replica> :| c.committee.IsQuorum(q) && HaveSigned(c, signed, q, view - 1);
      assert HaveSigned(c, more, q, view - 1);
    }
  }

  lemma ReplacementStays(c: Setting, s: State, t: State, view: View, earlier: View, justify: View)
    requires s.answers <= t.answers && earlier <= view && PeersReplaceLock(c, s, view, justify)
    ensures PeersReplaceLock(c, t, earlier, justify)
  { SubsetSize(Backers(c, s, view, justify), Backers(c, t, earlier, justify)); }

  // ---------- parts of the invariant that a step does not affect -------------------------------------------------------------------

  lemma VoteStaysSound(c: Setting, s: State, t: State, v: Vote)
    requires VoteIsSound(c, s, v) && Grows(s, t)
    ensures VoteIsSound(c, t, v)
  { var (block, phase) := Relied(c.variant, v.block, v.phase); CertifiedStays(c, s, t, block, phase); }

  lemma VotesStaySound(c: Setting, s: State, t: State, r: Replica)
    requires VotesAreSound(c, s, r) && Grows(s, t)
    requires forall v <- t.votes | v.replica == r :: v in s.votes
    ensures VotesAreSound(c, t, r)
  {
    forall v | v in t.votes && v.replica == r ensures VoteIsSound(c, t, v) { VoteStaysSound(c, s, t, v); }
    forall v, w | v in t.votes && w in t.votes && v.replica == r && w.replica == r ensures VotesAgree(c, t, v, w) {
      VotesStillAgree(c, s, t, v, w);
    }
  }

  lemma VotesStillAgree(c: Setting, s: State, t: State, v: Vote, w: Vote)
    requires v.block.Node? && w.block.Node? && VotesAgree(c, s, v, w) && s.answers <= t.answers
    ensures VotesAgree(c, t, v, w)
  {
    var justify := w.block.parent.View();
    if PeersReplaceLock(c, s, v.block.view, justify) { ReplacementStays(c, s, t, v.block.view, v.block.view, justify); }
  }

  lemma AnswersStayOpen(c: Setting, s: State, t: State, r: Replica)
    requires r in s.locals && AnswersAreSound(c, s, r) && Grows(s, t)
    ensures forall a <- s.answers | a.sender == r && a.isSound :: CanBeCurrent(c, t.signed, a.current)
  {
    forall a | a in s.answers && a.sender == r && a.isSound ensures CanBeCurrent(c, t.signed, a.current) {
      CurrentStays(c, s.signed, t.signed, a.current);
    }
  }

  // If a replica's only new signature is in a view that satisfies CanBeCurrent, all views in which it has signed still satisfy it.
  lemma ViewsStayOpen(c: Setting, s: State, t: State, r: Replica, view: View)
    requires Inv(c, s) && Grows(s, t) && Exists(c, s, r) && CanBeCurrent(c, s.signed, view)
    requires forall u: View | Trace(r, u) in t.signed :: Trace(r, u) in s.signed || u == view
    ensures forall u: View | Trace(r, u) in t.signed :: CanBeCurrent(c, t.signed, u)
  {
    assert ReplicaIsSound(c, s, r);
    forall u: View | Trace(r, u) in t.signed ensures CanBeCurrent(c, t.signed, u) { CurrentStays(c, s.signed, t.signed, u); }
  }

  lemma ProposalsStayOpen(c: Setting, s: State, t: State, r: Replica)
    requires Exists(c, s, r) && ViewsAreSound(c, s, r) && Grows(s, t)
    ensures forall p <- s.proposals | p.replica == r :: CanBeCurrent(c, t.signed, p.block.View())
  {
    forall p | p in s.proposals && p.replica == r ensures CanBeCurrent(c, t.signed, p.block.View()) {
      CurrentStays(c, s.signed, t.signed, p.block.View());
    }
  }

  lemma CommitsStaySound(c: Setting, s: State, t: State, r: Replica)
    requires r in s.locals && CommitsAreSound(c, s, r) && Grows(s, t)
    requires r in t.locals && t.locals[r].committed == s.locals[r].committed
    ensures CommitsAreSound(c, t, r)
  {
    forall b | b in t.locals[r].committed ensures exists decided: Block :: IsDecided(c, t, decided) && Extends(decided, b) {
      var decided: Block :| IsDecided(c, s, decided) && Extends(decided, b);
      DecidedStays(c, s, t, decided);
    }
  }

  // A step of another replica preserves this replica's invariant, provided that the step adds no recovery response.
  lemma OthersStaySound(c: Setting, s: State, t: State, r: Replica)
    requires Inv(c, s) && Grows(s, t) && c.committee.IsHonest(r) && r in t.locals && t.locals[r] == s.locals[r] && t.answers == s.answers
    requires forall v <- t.votes | v.replica == r :: v in s.votes
    requires forall m <- t.complaints | m.replica == r :: m in s.complaints
    requires forall p <- t.proposals | p.replica == r :: p in s.proposals
    requires forall view: View | Trace(r, view) in t.signed :: Trace(r, view) in s.signed
    ensures ReplicaIsSound(c, t, r)
  {
    assert ReplicaIsSound(c, s, r);
    VotesStaySound(c, s, t, r);
    CurrentStays(c, s.signed, t.signed, s.locals[r].record.current);
    ViewsStayOpen(c, s, t, r, 1);
    ProposalsStayOpen(c, s, t, r);
    AnswersStayOpen(c, s, t, r);
    CommitsStaySound(c, s, t, r);
  }

  // ---------- views ----------------------------------------------------------------------------------------------------------------

  lemma HonestSigner(c: Setting, signed: set<Trace>, view: View) returns (r: Replica)
    requires c.committee.Ok() && view > 1 && CanBeCurrent(c, signed, view)
    ensures c.committee.IsHonest(r) && Trace(r, view - 1) in signed
  {
    var q: set<Replica> :| c.committee.IsQuorum(q) && HaveSigned(c, signed, q, view - 1);
    r := c.committee.Shared(q, q, c.committee.byzantine);
  }

  // If CanBeCurrent holds for a view, it holds for every earlier view.
  lemma EarlierViews(c: Setting, s: State, view: View, earlier: View)
    requires Inv(c, s) && CanBeCurrent(c, s.signed, view) && earlier <= view
    ensures CanBeCurrent(c, s.signed, earlier)
    decreases view
  {
    if 1 < earlier < view {
      var r := HonestSigner(c, s.signed, view);
      assert ReplicaIsSound(c, s, r);
      EarlierViews(c, s, view - 1, earlier);
    }
  }

  lemma CertificateOpens(c: Setting, s: State, b: Block, p: Phase, view: View)
    requires Inv(c, s) && IsCertified(c, s, b, p) && Opens(c, b, p, view)
    ensures CanBeCurrent(c, s.signed, view)
  {
    if b.Node? {
      var q := Voters(c, s, b, p);
      forall r | r in q && c.committee.IsHonest(r) ensures Trace(r, b.view) in s.signed {
        assert ReplicaIsSound(c, s, r);
        assert Vote(r, b, p) in s.votes;
      }
      assert HaveSigned(c, s.signed, q, b.view);
      var h := c.committee.Shared(q, q, c.committee.byzantine);
      assert ReplicaIsSound(c, s, h);
    }
  }

  lemma TimeoutOpens(c: Setting, s: State, ended: View, view: View)
    requires Inv(c, s) && IsGivenUp(c, s, ended) && IsNext(view, ended)
    ensures CanBeCurrent(c, s.signed, view)
  {
    var q := Complainers(c, s, ended);
    forall r | r in q && c.committee.IsHonest(r) ensures Trace(r, ended) in s.signed {
      assert ReplicaIsSound(c, s, r);
      assert Complaint(r, ended) in s.complaints;
    }
    assert HaveSigned(c, s.signed, q, ended);
  }

  // The floor covers every view that could be current when the record was lost, because one of the responders had signed in the previous
  // view.
  lemma FloorIsAboveOpen(c: Setting, s: State, t: State, r: Replica, answers: set<Answer>, highest: View, view: View)
    requires Inv(c, s) && Recover(c, s, t, r, answers, highest) && CanBeCurrent(c, s.locals[r].past, view)
    ensures view <= FloorAbove(highest)
  {
    assert ReplicaIsSound(c, s, r);
    var past := s.locals[r].past;
    if view > 1 {
      var q: set<Replica> :| c.committee.IsQuorum(q) && HaveSigned(c, past, q, view - 1);
      var doubtful := set a <- answers | !a.isSound :: a.sender;
      var h := c.committee.Shared(q, set a <- answers :: a.sender, c.committee.byzantine + doubtful);
      var a :| a in answers && a.sender == h;
      assert a.isSound;
      assert Trace(a.sender, view - 1) in past;
    }
  }

  // The floor therefore covers every view in which the replica has signed.
  lemma FloorIsHighEnough(c: Setting, s: State, t: State, r: Replica, answers: set<Answer>, highest: View, view: View)
    requires Inv(c, s) && Recover(c, s, t, r, answers, highest) && Trace(r, view) in s.signed
    ensures view <= FloorAbove(highest)
  {
    assert ReplicaIsSound(c, s, r);
    var past := s.locals[r].past;
    if Trace(r, view) in past { FloorIsAboveOpen(c, s, t, r, answers, highest, view); }
  }

  // ---------- each step ------------------------------------------------------------------------------------------------------------

  lemma LearningKeepsInv(c: Setting, s: State, t: State, r: Replica, lock: Block, view: View)
    requires Inv(c, s) && Exists(c, s, r) && CanBeCurrent(c, s.signed, view)
    requires lock.View() >= s.locals[r].record.lock.View()
    requires var record := s.locals[r].record;
      t == s.(locals := With(s, r, record.(lock := lock, current := Later(view, record.current))))
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else { VotesStaySound(c, s, t, r); CommitsStaySound(c, s, t, r); }
    }
  }

  lemma VotingKeepsInv(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase, extendsLock: bool)
    requires Inv(c, s) && CastVote(c, s, t, r, block, phase, extendsLock)
    ensures Inv(c, t)
  {
    var vote := Vote(r, block, phase);
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        forall v | v in t.votes && v.replica == r ensures VoteIsSound(c, t, v) {
          if v in s.votes { VoteStaysSound(c, s, t, v); }
          else {
            var (certified, before) := Relied(c.variant, block, phase);
            CertifiedStays(c, s, t, certified, before);
          }
        }
        forall v | v in s.votes && v.replica == r
          ensures IsBefore(v, vote) && VotesAgree(c, t, v, vote) && VotesAgree(c, t, vote, v)
        { OldVotesAgree(c, s, t, r, block, phase, extendsLock, v); }
        forall v, w | v in s.votes && w in s.votes && v.replica == r && w.replica == r ensures VotesAgree(c, t, v, w) {
          VotesStillAgree(c, s, t, v, w);
        }
        assert VotesAreSound(c, t, r);
        CurrentStays(c, s.signed, t.signed, block.view);
        ViewsStayOpen(c, s, t, r, block.view);
        ProposalsStayOpen(c, s, t, r);
        AnswersStayOpen(c, s, t, r);
        CommitsStaySound(c, s, t, r);
      }
    }
  }

  lemma OldVotesAgree(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase, extendsLock: bool, v: Vote)
    requires Inv(c, s) && v in s.votes && v.replica == r && CastVote(c, s, t, r, block, phase, extendsLock)
    ensures IsBefore(v, Vote(r, block, phase))
    ensures VotesAgree(c, t, v, Vote(r, block, phase)) && VotesAgree(c, t, Vote(r, block, phase), v)
  {
    assert ReplicaIsSound(c, s, r);
    assert VoteIsSound(c, s, v);
    var record := s.locals[r].record;
    assert RecordCovers(c, record, v);
    LockIsNotAboveVote(c, s, v);
    if v.block.view <= record.floor && PeersReplaceLock(c, s, record.floor, block.parent.View()) {
      ReplacementStays(c, s, t, record.floor, v.block.view, block.parent.View());
    }
    if phase == FirstPhase(c.variant) && v.block.view > record.floor && extendsLock {
      ExtendsIsLater(c, s, block.parent, block.phase, record.lock);
    }
  }

  lemma LockIsNotAboveVote(c: Setting, s: State, v: Vote)
    requires Inv(c, s) && VoteIsSound(c, s, v)
    ensures LockWith(c.variant, v) <= v.block.view
  { if v.phase == FirstPhase(c.variant) && v.block.parent.Node? { CertifiedIsSound(c, s, v.block.parent, v.block.phase); } }

  lemma ExtendsIsLater(c: Setting, s: State, x: Block, p: Phase, y: Block)
    requires Inv(c, s) && IsCertified(c, s, x, p) && Extends(x, y)
    ensures x.View() >= y.View()
  { if x != y { CertifiedIsSound(c, s, x, p); ExtendsIsLater(c, s, x.parent, x.phase, y); } }

  lemma ComplainingKeepsInv(c: Setting, s: State, t: State, r: Replica, view: View)
    requires Inv(c, s) && Complain(c, s, t, r, view)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        VotesStaySound(c, s, t, r);
        CurrentStays(c, s.signed, t.signed, view);
        ViewsStayOpen(c, s, t, r, view);
        ProposalsStayOpen(c, s, t, r);
        AnswersStayOpen(c, s, t, r);
        CommitsStaySound(c, s, t, r);
      }
    }
  }

  lemma ProposingKeepsInv(c: Setting, s: State, t: State, r: Replica, block: Block)
    requires Inv(c, s) && Propose(c, s, t, r, block)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        VotesStaySound(c, s, t, r);
        CommitsStaySound(c, s, t, r);
      }
    }
  }

  lemma CommittingKeepsInv(c: Setting, s: State, t: State, r: Replica, block: Block, decided: Block)
    requires Inv(c, s) && Commit(c, s, t, r, block, decided)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        VotesStaySound(c, s, t, r);
        forall b | b in t.locals[r].committed ensures exists d: Block :: IsDecided(c, t, d) && Extends(d, b) {
          var d: Block :| IsDecided(c, s, d) && Extends(d, b);
          DecidedStays(c, s, t, d);
        }
      }
    }
  }

  lemma LosingKeepsInv(c: Setting, s: State, t: State, r: Replica, older: Record)
    requires Inv(c, s) && Lose(c, s, t, r, older)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        VotesStaySound(c, s, t, r);
        EarlierViews(c, s, s.locals[r].record.current, older.current);
        CommitsStaySound(c, s, t, r);
      }
    }
  }

  lemma ReplyingKeepsInv(c: Setting, s: State, t: State, r: Replica, answer: Answer)
    requires Inv(c, s) && Reply(c, s, t, r, answer)
    ensures Inv(c, t)
  {
    assert ReplicaIsSound(c, s, r);
    forall v | v in s.votes && v.replica == r && answer.isSound ensures LockWith(c.variant, v) <= answer.lock {
      LockIsNotAboveVote(c, s, v);
      assert RecordCovers(c, s.locals[r].record, v);
    }
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      VotesStaySound(c, s, t, q);
      CommitsStaySound(c, s, t, q);
    }
  }

  lemma RecoveringKeepsInv(c: Setting, s: State, t: State, r: Replica, answers: set<Answer>, highest: View)
    requires Inv(c, s) && Recover(c, s, t, r, answers, highest)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else {
        VotesStaySound(c, s, t, r);
        forall view: View | Trace(r, view) in t.signed ensures view <= FloorAbove(highest) {
          FloorIsHighEnough(c, s, t, r, answers, highest, view);
        }
        forall p | p in t.proposals && p.replica == r ensures p.block.View() <= FloorAbove(highest) {
          FloorIsAboveOpen(c, s, t, r, answers, highest, p.block.View());
        }
        forall a | a in t.answers && a.sender == r && a.isSound ensures a.current <= FloorAbove(highest) {
          FloorIsAboveOpen(c, s, t, r, answers, highest, a.current);
        }
        CommitsStaySound(c, s, t, r);
      }
    }
  }

  lemma PassingFloorKeepsInv(c: Setting, s: State, t: State, r: Replica)
    requires Inv(c, s) && PassFloor(c, s, t, r)
    ensures Inv(c, t)
  {
    forall q | c.committee.IsHonest(q) ensures ReplicaIsSound(c, t, q) {
      assert ReplicaIsSound(c, s, q);
      if q != r { OthersStaySound(c, s, t, q); }
      else { VotesStaySound(c, s, t, r); CommitsStaySound(c, s, t, r); }
    }
  }

  lemma NextKeepsInv(c: Setting, s: State, t: State)
    requires Inv(c, s) && Next(c, s, t)
    ensures Inv(c, t)
  {
    if r, block, phase, view :| LearnCertificate(c, s, t, r, block, phase, view) {
      CertificateOpens(c, s, block, phase, view);
      LearningKeepsInv(c, s, t, r, s.locals[r].record.lock, view);
    } else if r, block, phase :| MoveLock(c, s, t, r, block, phase) {
      LearningKeepsInv(c, s, t, r, Locked(c.variant, block, phase), 0);
    } else if r, ended, view :| LearnTimeout(c, s, t, r, ended, view) {
      TimeoutOpens(c, s, ended, view);
      LearningKeepsInv(c, s, t, r, s.locals[r].record.lock, view);
    } else if r, block, phase, extendsLock :| CastVote(c, s, t, r, block, phase, extendsLock) {
      VotingKeepsInv(c, s, t, r, block, phase, extendsLock);
    } else if r, view :| Complain(c, s, t, r, view) { ComplainingKeepsInv(c, s, t, r, view); }
    else if r, block :| Propose(c, s, t, r, block) { ProposingKeepsInv(c, s, t, r, block); }
    else if r, block, decided :| Commit(c, s, t, r, block, decided) { CommittingKeepsInv(c, s, t, r, block, decided); }
    else if r, older :| Lose(c, s, t, r, older) { LosingKeepsInv(c, s, t, r, older); }
    else if r, answer :| Reply(c, s, t, r, answer) { ReplyingKeepsInv(c, s, t, r, answer); }
    else if r, answers, highest :| Recover(c, s, t, r, answers, highest) { RecoveringKeepsInv(c, s, t, r, answers, highest); }
    else { var r :| PassFloor(c, s, t, r); PassingFloorKeepsInv(c, s, t, r); }
  }

  // ---------- the theorem ----------------------------------------------------------------------------------------------------------

  lemma SafetyHolds(c: Setting, states: seq<State>, i: nat)
    requires Behaviour(c, states) && i < |states|
    ensures Inv(c, states[i]) && Agreement(c, states[i]) && Validity(c, states[i])
  {
    if i > 0 { SafetyHolds(c, states, i - 1); NextKeepsInv(c, states[i - 1], states[i]); }
    InvImpliesAgreement(c, states[i]);
    InvImpliesValidity(c, states[i]);
  }

  // An honest replica never votes in a view after complaining about it, and proposes one block per view, even after losing its record.
  lemma NoVoteAfterComplaint(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase, extendsLock: bool, view: View)
    requires Inv(c, s) && CastVote(c, s, t, r, block, phase, extendsLock) && Complaint(r, view) in s.complaints
    ensures view < block.view
  { assert ReplicaIsSound(c, s, r); }

  lemma OneProposalInAView(c: Setting, s: State, r: Replica, a: Block, b: Block)
    requires Inv(c, s) && c.committee.IsHonest(r) && Proposal(r, a) in s.proposals && Proposal(r, b) in s.proposals && a.View() == b.View()
    ensures a == b
  { assert ReplicaIsSound(c, s, r); assert Proposal(r, a) == Proposal(r, b); }
}
