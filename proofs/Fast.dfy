// The fast protocol: one round of votes commits a block, for n >= 5f - 1 replicas of which at most f are Byzantine.
//
// A leader extends the certified block of the previous view. If there is none, the leader collects statuses (the last votes of n - f
// replicas), and extends the block that they select.
//
// As in HotStuff.dfy, a step of an honest replica is one change of its safety record, so a crash needs no step of its own. Byzantine
// replicas have signed every possible message from the start.
include "Quorums.dfy"

module Fast {
  import opened Quorums

  type View = nat

  // `id` represents the rest of the block, including its justify. Blocks with different ids are different blocks.
  datatype Block = Genesis | Node(view: View, parent: Block, id: nat)
  {
    function View(): View { if Genesis? then 0 else view }
  }

  ghost predicate Extends(block: Block, ancestor: Block) { block == ancestor || (block.Node? && Extends(block.parent, ancestor)) }

  datatype Setting = Setting(size: nat, faulty: nat, byzantine: set<Replica>, leader: View -> Replica)
  {
    ghost predicate Ok() { size > 0 && size + 1 >= 5 * faulty && Below(byzantine, size) && |byzantine| <= faulty }
    predicate IsQuorum(replicas: set<Replica>) { |replicas| >= size - faulty }
    ghost predicate IsHonest(r: Replica) { r < size && r !in byzantine }
  }

  // ---------- the selection of a parent --------------------------------------------------------------------------------------------

  // The blocks that replicas name in their statuses for one view.
  type Named = map<Replica, Block>

  // The statuses name two blocks of the view. If both are valid, the view's leader has signed both and is Byzantine.
  predicate ShowsTwo(named: Named, view: View) {
    exists r <- named.Keys, q <- named.Keys :: named[r].View() == view && named[q].View() == view && named[r] != named[q]
  }

  // The replicas whose statuses count.
  function Counted(c: Setting, named: Named, view: View): set<Replica> {
    if ShowsTwo(named, view) then named.Keys - {c.leader(view)} else named.Keys
  }

  function Supporters(c: Setting, named: Named, block: Block): set<Replica> {
    set r <- Counted(c, named, block.View()) | named[r] == block
  }

  // The parent is a block of the highest view named, and no other block of that view is named by more replicas.
  predicate Selects(c: Setting, named: Named, parent: Block) {
    c.IsQuorum(Counted(c, named, parent.View()))
    && parent in named.Values
    && (forall block <- named.Values :: block.View() <= parent.View())
    && (forall block <- named.Values | block.View() == parent.View() :: |Supporters(c, named, block)| <= |Supporters(c, named, parent)|)
  }

  // ---------- the state ------------------------------------------------------------------------------------------------------------

  datatype Vote = Vote(replica: Replica, block: Block)

  // The last vote of a replica, and its promise to vote in no view below `view` any more.
  datatype Status = Status(replica: Replica, view: View, last: Block)

  // The safety record: the last vote, and the highest view of a status.
  datatype Record = Record(last: Block, promised: View)

  // `proposals` are the blocks that honest leaders have signed.
  datatype State = State(votes: set<Vote>, statuses: set<Status>, proposals: set<Block>, records: map<Replica, Record>)

  // ---------- valid blocks ---------------------------------------------------------------------------------------------------------

  ghost function Voters(c: Setting, s: State, block: Block): set<Replica> {
    (set v <- s.votes | v.block == block && v.replica < c.size :: v.replica) + c.byzantine
  }
  // A certified block is committed, with its ancestors.
  ghost predicate IsCertified(c: Setting, s: State, block: Block) { block.Genesis? || c.IsQuorum(Voters(c, s, block)) }

  ghost predicate IsSigned(c: Setting, s: State, block: Block) {
    block.Node? && (block in s.proposals || c.leader(block.view) in c.byzantine)
  }

  // The named blocks need no leader's signature. It is enough that the selected block is valid.
  ghost predicate HaveNamed(c: Setting, s: State, view: View, named: Named) {
    forall r <- named.Keys :: r < c.size && (Status(r, view, named[r]) in s.statuses || r in c.byzantine)
  }
  ghost predicate IsSelected(c: Setting, s: State, view: View, parent: Block) {
    exists named: Named :: HaveNamed(c, s, view, named) && Selects(c, named, parent)
  }

  // A certified parent is valid, since an honest replica has voted for it. A selected one may have Byzantine voters only.
  ghost predicate IsValid(c: Setting, s: State, block: Block) {
    block.Genesis?
    || (IsSigned(c, s, block) && block.view > block.parent.View()
        && ((block.view == block.parent.View() + 1 && IsCertified(c, s, block.parent))
            || (IsSelected(c, s, block.view, block.parent) && IsValid(c, s, block.parent))))
  }

  // ---------- steps ----------------------------------------------------------------------------------------------------------------

  ghost predicate Init(c: Setting, s: State) {
    c.Ok() && s.votes == {} && s.statuses == {} && s.proposals == {}
    && forall r | c.IsHonest(r) :: r in s.records && s.records[r] == Record(Genesis, 0)
  }

  ghost predicate CastVote(c: Setting, s: State, t: State, r: Replica, block: Block) {
    c.IsHonest(r) && r in s.records && block.Node? && IsValid(c, s, block)
    && var record := s.records[r];
    block.view > record.last.View() && block.view >= record.promised
    && t == s.(votes := s.votes + {Vote(r, block)}, records := s.records[r := record.(last := block)])
  }

  ghost predicate SignStatus(c: Setting, s: State, t: State, r: Replica, view: View) {
    c.IsHonest(r) && r in s.records
    && var record := s.records[r];
    view > record.last.View()
    && t == s.(statuses := s.statuses + {Status(r, view, record.last)},
               records := s.records[r := record.(promised := if view > record.promised then view else record.promised)])
  }

  // The leader of the view signs the block. Safety does not need it to be valid: voters check that.
  ghost predicate Propose(c: Setting, s: State, t: State, block: Block) {
    block.Node? && (forall b <- s.proposals :: b.View() != block.view)
    && t == s.(proposals := s.proposals + {block})
  }

  ghost predicate Next(c: Setting, s: State, t: State) {
    (exists r, block :: CastVote(c, s, t, r, block))
    || (exists r, view :: SignStatus(c, s, t, r, view))
    || (exists block :: Propose(c, s, t, block))
  }

  ghost predicate Behaviour(c: Setting, states: seq<State>) {
    |states| > 0 && Init(c, states[0]) && forall i | 0 <= i < |states| - 1 :: Next(c, states[i], states[i + 1])
  }

  // ---------- the invariant --------------------------------------------------------------------------------------------------------

  // `last` is the replica's last vote below the view.
  ghost predicate IsLast(s: State, r: Replica, last: Block, view: View) {
    forall v <- s.votes | v.replica == r && v.block.View() < view :: v.block == last || v.block.View() < last.View()
  }

  ghost predicate ReplicaIsSound(c: Setting, s: State, r: Replica) {
    r in s.records && IsValid(c, s, s.records[r].last)
    && (forall v <- s.votes | v.replica == r ::
          v.block.Node? && IsValid(c, s, v.block) && (v.block == s.records[r].last || v.block.view < s.records[r].last.View()))
    && (forall v <- s.votes, w <- s.votes | v.replica == r && w.replica == r && v.block.View() == w.block.View() :: v == w)
    && (forall m <- s.statuses | m.replica == r ::
          m.last.View() < m.view <= s.records[r].promised && IsValid(c, s, m.last) && IsLast(s, r, m.last, m.view))
  }

  ghost predicate Inv(c: Setting, s: State) {
    c.Ok() && (forall r | c.IsHonest(r) :: ReplicaIsSound(c, s, r))
    && (forall a <- s.proposals, b <- s.proposals | a.View() == b.View() :: a == b)
  }

  // ---------- certified blocks -----------------------------------------------------------------------------------------------------

  ghost function HonestVoters(c: Setting, s: State, block: Block): set<Replica> { Voters(c, s, block) - c.byzantine }

  lemma HonestVotersAreMany(c: Setting, s: State, x: Block)
    requires c.Ok() && x.Node? && IsCertified(c, s, x)
    ensures |HonestVoters(c, s, x)| >= c.size - 2 * c.faulty && Below(HonestVoters(c, s, x), c.size)
    ensures forall r <- HonestVoters(c, s, x) :: c.IsHonest(r) && Vote(r, x) in s.votes
  { assert Voters(c, s, x) == HonestVoters(c, s, x) + c.byzantine; }

  // Two sets of replicas with more than n members together share one.
  lemma SharedMember(a: set<Replica>, b: set<Replica>, n: nat) returns (r: Replica)
    requires Below(a, n) && Below(b, n) && |a| + |b| > n
    ensures r in a && r in b
  {
    SizeBelow(a + b, n);
    assert |a + b| == |a| + |b| - |a * b|;
    r :| r in a * b;
  }

  lemma CertifiedIsValid(c: Setting, s: State, x: Block)
    requires Inv(c, s) && IsCertified(c, s, x)
    ensures IsValid(c, s, x)
  {
    if x.Node? {
      HonestVotersAreMany(c, s, x);
      var r :| r in HonestVoters(c, s, x);
      assert ReplicaIsSound(c, s, r);
    }
  }

  lemma OneBlockPerView(c: Setting, s: State, a: Block, b: Block)
    requires Inv(c, s) && IsCertified(c, s, a) && IsCertified(c, s, b) && a.View() == b.View()
    ensures a == b
  {
    CertifiedIsValid(c, s, a);
    CertifiedIsValid(c, s, b);
    if a.Node? && b.Node? {
      HonestVotersAreMany(c, s, a);
      HonestVotersAreMany(c, s, b);
      SizeBelow(Voters(c, s, b), c.size);
      var r := SharedMember(HonestVoters(c, s, a), Voters(c, s, b), c.size);
      assert ReplicaIsSound(c, s, r);
      assert Vote(r, a) == Vote(r, b);
    }
  }

  // ---------- the selection keeps committed blocks ---------------------------------------------------------------------------------

  // If the equivocating leader is ignored, at most 2f - 1 replicas have not voted for x, and at least 2f of the counted replicas have.
  lemma CommittedHasMost(c: Setting, x: Block, other: Block, voters: set<Replica>, named: Named)
    requires c.Ok() && Below(named.Keys, c.size) && Below(voters, c.size)
    requires c.leader(x.View()) in c.byzantine && voters !! c.byzantine && |voters| >= c.size - 2 * c.faulty
    requires x != other && x.View() == other.View() && ShowsTwo(named, x.View())
    requires c.IsQuorum(Counted(c, named, x.View()))
    requires forall r | r in voters && r in named :: named[r] == x
    ensures |Supporters(c, named, x)| > |Supporters(c, named, other)|
  {
    var counted := Counted(c, named, x.View());
    var (agree, rest, leader) := (counted * voters, counted - voters, {c.leader(x.View())});
    SizeBelow(voters + rest + leader, c.size);
    assert |voters + rest + leader| == |voters| + |rest| + 1;
    assert |counted| == |agree| + |rest| by { assert counted == agree + rest; }
    SubsetSize(agree, Supporters(c, named, x));
    SubsetSize(Supporters(c, named, other), rest);
  }

  lemma SelectionKeepsCommitted(c: Setting, s: State, x: Block, view: View, named: Named, parent: Block)
    requires Inv(c, s) && x.Node? && IsCertified(c, s, x) && view > x.view
    requires HaveNamed(c, s, view, named) && Selects(c, named, parent) && IsValid(c, s, parent)
    ensures parent == x || parent.View() > x.view
  {
    var voters := HonestVoters(c, s, x);
    HonestVotersAreMany(c, s, x);
    CertifiedIsValid(c, s, x);
    forall r | r in voters && r in named ensures named[r] == x || named[r].View() > x.view {
      assert ReplicaIsSound(c, s, r) && IsLast(s, r, named[r], view) && Vote(r, x) in s.votes;
    }
    SubsetSize(Counted(c, named, parent.View()), named.Keys);
    var r := SharedMember(voters, named.Keys, c.size);
    assert named[r] in named.Values;
    if parent.View() == x.view && parent != x {
      var q :| q in named && named[q] == parent;
      assert named[r] == x && ShowsTwo(named, x.view);
      forall q | q in voters && q in named ensures named[q] == x { assert named[q] in named.Values; }
      CommittedHasMost(c, x, parent, voters, named);
    }
  }

  // The main lemma: every valid block of a later view extends a committed block.
  lemma CommittedIsForever(c: Setting, s: State, x: Block, b: Block)
    requires Inv(c, s) && IsCertified(c, s, x) && IsValid(c, s, b) && (b == x || b.View() > x.View())
    ensures Extends(b, x)
    decreases b
  {
    if b != x {
      var parent := b.parent;
      if b.view == parent.View() + 1 && IsCertified(c, s, parent) {
        CertifiedIsValid(c, s, parent);
        if parent.View() == x.View() { OneBlockPerView(c, s, parent, x); }
      } else if x.Node? {
        var named: Named :| HaveNamed(c, s, b.view, named) && Selects(c, named, parent);
        SelectionKeepsCommitted(c, s, x, b.view, named, parent);
      } else if parent.Node? {
        assert parent.view > 0;
      }
      CommittedIsForever(c, s, x, parent);
    }
  }

  // ---------- every step preserves the invariant -----------------------------------------------------------------------------------

  ghost predicate Grows(s: State, t: State) { s.votes <= t.votes && s.statuses <= t.statuses && s.proposals <= t.proposals }

  lemma ValidStays(c: Setting, s: State, t: State, b: Block)
    requires Grows(s, t) && IsValid(c, s, b)
    ensures IsValid(c, t, b)
  {
    if b.Node? {
      if b.view == b.parent.View() + 1 && IsCertified(c, s, b.parent) {
        SubsetSize(Voters(c, s, b.parent), Voters(c, t, b.parent));
      } else {
        ValidStays(c, s, t, b.parent);
        var named: Named :| HaveNamed(c, s, b.view, named) && Selects(c, named, b.parent);
        assert HaveNamed(c, t, b.view, named);
      }
    }
  }

  lemma NextKeepsInv(c: Setting, s: State, t: State)
    requires Inv(c, s) && Next(c, s, t)
    ensures Inv(c, t)
  {
    assert Grows(s, t);
    forall r | c.IsHonest(r) ensures ReplicaIsSound(c, t, r) {
      assert ReplicaIsSound(c, s, r);
      forall b: Block | IsValid(c, s, b) ensures IsValid(c, t, b) { ValidStays(c, s, t, b); }
    }
  }

  // ---------- the theorem ----------------------------------------------------------------------------------------------------------

  ghost predicate IsCommitted(c: Setting, s: State, block: Block) { exists x: Block :: IsCertified(c, s, x) && Extends(x, block) }

  lemma AncestorsAreOneChain(x: Block, a: Block, b: Block)
    requires Extends(x, a) && Extends(x, b)
    ensures Extends(a, b) || Extends(b, a)
  {}

  lemma ExtendsTransitive(x: Block, y: Block, z: Block)
    requires Extends(x, y) && Extends(y, z)
    ensures Extends(x, z)
  {}

  lemma InvImpliesAgreement(c: Setting, s: State, a: Block, b: Block)
    requires Inv(c, s) && IsCommitted(c, s, a) && IsCommitted(c, s, b)
    ensures Extends(a, b) || Extends(b, a)
  {
    var x: Block :| IsCertified(c, s, x) && Extends(x, a);
    var y: Block :| IsCertified(c, s, y) && Extends(y, b);
    CertifiedIsValid(c, s, x);
    CertifiedIsValid(c, s, y);
    if x.View() == y.View() { OneBlockPerView(c, s, x, y); }
    if x.View() >= y.View() { CommittedIsForever(c, s, y, x); ExtendsTransitive(x, y, b); AncestorsAreOneChain(x, a, b); }
    else { CommittedIsForever(c, s, x, y); ExtendsTransitive(y, x, a); AncestorsAreOneChain(y, a, b); }
  }

  lemma Reachable(c: Setting, states: seq<State>, i: nat)
    requires Behaviour(c, states) && i < |states|
    ensures Inv(c, states[i])
  { if i > 0 { Reachable(c, states, i - 1); NextKeepsInv(c, states[i - 1], states[i]); } }

  lemma Agreement(c: Setting, states: seq<State>, i: nat, a: Block, b: Block)
    requires Behaviour(c, states) && i < |states| && IsCommitted(c, states[i], a) && IsCommitted(c, states[i], b)
    ensures Extends(a, b) || Extends(b, a)
  { Reachable(c, states, i); InvImpliesAgreement(c, states[i], a, b); }

  // ---------- a leader always finds a parent ---------------------------------------------------------------------------------------

  lemma Greatest(blocks: set<Block>, rank: Block -> nat) returns (b: Block)
    requires blocks != {}
    ensures b in blocks && forall other <- blocks :: rank(other) <= rank(b)
  {
    b :| b in blocks;
    if blocks != {b} {
      var best := Greatest(blocks - {b}, rank);
      if rank(best) > rank(b) { b := best; }
    }
  }

  lemma SomethingIsSelected(c: Setting, named: Named) returns (parent: Block)
    requires named != map[] && c.IsQuorum(named.Keys)
    requires forall view: View | ShowsTwo(named, view) :: c.leader(view) !in named
    ensures parent in named.Values && Selects(c, named, parent)
  {
    var r :| r in named;
    assert named[r] in named.Values;
    var highest := Greatest(named.Values, (b: Block) => b.View());
    var candidates := set b <- named.Values | b.View() == highest.View();
    assert highest in candidates;
    parent := Greatest(candidates, b => |Supporters(c, named, b)|);
    assert Counted(c, named, parent.View()) == named.Keys;
    assert forall b <- named.Values | b.View() == parent.View() :: b in candidates;
  }

  lemma OneSignedPerView(c: Setting, s: State, a: Block, b: Block)
    requires Inv(c, s) && IsValid(c, s, a) && IsValid(c, s, b) && a.View() == b.View() && a != b
    ensures c.leader(a.View()) in c.byzantine
  {}

  // The statuses of n - f honest replicas select a valid parent. So a leader may ignore statuses that name blocks it cannot check.
  lemma HonestStatusesSelect(c: Setting, s: State, view: View, named: Named) returns (parent: Block)
    requires Inv(c, s) && c.IsQuorum(named.Keys)
    requires forall r <- named.Keys :: c.IsHonest(r) && Status(r, view, named[r]) in s.statuses
    ensures Selects(c, named, parent) && IsValid(c, s, parent) && parent.View() < view
  {
    forall r <- named.Keys ensures IsValid(c, s, named[r]) && named[r].View() < view { assert ReplicaIsSound(c, s, r); }
    forall w: View | ShowsTwo(named, w) ensures c.leader(w) !in named {
      var r, q :| r in named && q in named && named[r].View() == w && named[q].View() == w && named[r] != named[q];
      OneSignedPerView(c, s, named[r], named[q]);
    }
    assert named.Keys != {};
    parent := SomethingIsSelected(c, named);
  }

  // ---------- a witness: blocks commit with either justify -------------------------------------------------------------------------

  ghost predicate IsReached(c: Setting, s: State) { exists states: seq<State> :: Behaviour(c, states) && states[|states| - 1] == s }

  lemma Continue(c: Setting, s: State, t: State)
    requires IsReached(c, s) && Next(c, s, t)
    ensures IsReached(c, t)
  {
    var states: seq<State> :| Behaviour(c, states) && states[|states| - 1] == s;
    assert Behaviour(c, states + [t]);
  }

  lemma Votes(c: Setting, s: State, r: Replica, block: Block) returns (t: State)
    requires IsReached(c, s) && c.IsHonest(r) && r in s.records && block.Node? && IsValid(c, s, block)
    requires block.view > s.records[r].last.View() && block.view >= s.records[r].promised
    ensures IsReached(c, t) && Grows(s, t) && IsValid(c, t, block)
    ensures t == s.(votes := s.votes + {Vote(r, block)}, records := s.records[r := s.records[r].(last := block)])
  {
    t := s.(votes := s.votes + {Vote(r, block)}, records := s.records[r := s.records[r].(last := block)]);
    assert CastVote(c, s, t, r, block);
    Continue(c, s, t);
    ValidStays(c, s, t, block);
  }

  lemma Signs(c: Setting, s: State, r: Replica, view: View) returns (t: State)
    requires IsReached(c, s) && c.IsHonest(r) && r in s.records && view > s.records[r].last.View() && s.records[r].promised == 0
    ensures IsReached(c, t) && Grows(s, t)
    ensures t == s.(statuses := s.statuses + {Status(r, view, s.records[r].last)},
                    records := s.records[r := s.records[r].(promised := view)])
  {
    t := s.(statuses := s.statuses + {Status(r, view, s.records[r].last)}, records := s.records[r := s.records[r].(promised := view)]);
    assert SignStatus(c, s, t, r, view);
    Continue(c, s, t);
  }

  // Four replicas. Replica 3 leads view 1 and is Byzantine.
  ghost function FourReplicas(): Setting { Setting(4, 1, {3}, view => if view == 1 then 3 else 0) }

  lemma TwoVotesAndByzantine(s: State, x: Block)
    requires Vote(0, x) in s.votes && Vote(1, x) in s.votes
    ensures IsCertified(FourReplicas(), s, x)
  { SubsetSize({0, 1, 3}, Voters(FourReplicas(), s, x)); }

  lemma SelectsMostNamed(a: Block, b: Block, named: Named)
    requires a != b && a.View() == b.View() == 1 && named == map[0 := a, 1 := a, 2 := b]
    ensures Selects(FourReplicas(), named, a)
  {
    var c := FourReplicas();
    assert Counted(c, named, 1) == {0, 1, 2};
    assert Supporters(c, named, a) == {0, 1} && Supporters(c, named, b) == {2};
  }

  // Replica 3 signs two blocks. The one that 0 and 1 vote for is committed.
  lemma VotesJustifyCommit(a: Block, b: Block) returns (s: State)
    requires a == Node(1, Genesis, 0) && b == Node(1, Genesis, 1)
    ensures IsReached(FourReplicas(), s) && s.proposals == {} && s.votes == {Vote(0, a), Vote(1, a), Vote(2, b)}
    ensures s.statuses == {Status(0, 3, a), Status(1, 3, a), Status(2, 3, b)}
    ensures s.records == map[0 := Record(a, 3), 1 := Record(a, 3), 2 := Record(b, 3)]
  {
    var c := FourReplicas();
    s := State({}, {}, {}, map[0 := Record(Genesis, 0), 1 := Record(Genesis, 0), 2 := Record(Genesis, 0)]);
    assert Behaviour(c, [s]);
    s := Votes(c, s, 0, a);
    s := Votes(c, s, 1, a);
    s := Votes(c, s, 2, b);
    s := Signs(c, s, 0, 3);
    s := Signs(c, s, 1, 3);
    s := Signs(c, s, 2, 3);
  }

  // The committed block is selected for view 3, and its child is committed too.
  lemma BothJustifiesCommit() returns (s: State, first: Block, second: Block)
    ensures IsReached(FourReplicas(), s) && IsCertified(FourReplicas(), s, first) && IsCertified(FourReplicas(), s, second)
    ensures first == Node(1, Genesis, 0) && second == Node(3, first, 0)
  {
    var c := FourReplicas();
    first := Node(1, Genesis, 0);
    second := Node(3, first, 0);
    var other := Node(1, Genesis, 1);
    var before := VotesJustifyCommit(first, other);
    s := before.(proposals := {second});
    assert Propose(c, before, s, second);
    Continue(c, before, s);
    var named := map[0 := first, 1 := first, 2 := other];
    SelectsMostNamed(first, other, named);
    assert HaveNamed(c, s, 3, named);
    assert IsValid(c, s, first);
    s := Votes(c, s, 0, second);
    s := Votes(c, s, 1, second);
    TwoVotesAndByzantine(s, first);
    TwoVotesAndByzantine(s, second);
  }
}
