// The model as an executable checker. It replays the steps of real replicas in order, and accepts only steps that HotStuff.dfy allows.
//
// generate.sh compiles it to src/HotStuff.Simulation/Model/Replay.g.cs. Blocks, replicas and views with complaints are
// identified by indexes. All data is in arrays of native integers, so that the compiled code does not need Dafny's runtime library.
include "Steps.dfy"

module Replays {
  import opened Quorums
  import opened Decisions
  import opened HotStuff
  import opened Safety
  import opened Steps

  newtype {:nativeType "uint"} Index = i: int | 0 <= i < 0x7fff_ffff

  // 0 chained, 1 hotstuff2, 2 basic
  newtype {:nativeType "byte"} Rules = r: int | 0 <= r < 3
  // 0 nothing, 1 commands, 2 a change of the epoch's configuration
  newtype {:nativeType "byte"} Kind = k: int | 0 <= k < 3
  // 0 sound, 1 lost, 2 floored
  newtype {:nativeType "byte"} Recall = m: int | 0 <= m < 3

  ghost function VariantOf(rules: Rules): Variant { if rules == 0 then Chained else if rules == 1 then HotStuff2 else Basic }
  ghost function ContentOf(kind: Kind, id: nat): Content { if kind == 0 then Nothing else if kind == 1 then Commands(id) else Change(id) }
  ghost function MemoryOf(recall: Recall): Memory { if recall == 0 then Sound else if recall == 1 then Lost else Floored }

  // A tally records the signers of each statement. A row has a column for a block's votes in each phase, and a last column for a view's
  // complaints.
  const Columns: Index := 5
  const OfComplaints: Index := 4

  class Tally {
    const rows: Index
    const size: Index
    const counts: array2<Index>
    const has: array3<bool>
    ghost var signers: map<(int, int), set<Replica>>

    ghost predicate Valid()
      reads this, counts, has
    {
      counts.Length0 == rows as int && counts.Length1 == Columns as int
      && has.Length0 == rows as int && has.Length1 == Columns as int && has.Length2 == size as int
      && forall i, k | 0 <= i < rows as int && 0 <= k < Columns as int ::
        (i, k) in signers && Below(signers[(i, k)], size as int) && |signers[(i, k)]| == counts[i, k] as int
        && forall r | 0 <= r < size as int :: r in signers[(i, k)] <==> has[i, k, r]
    }

    constructor(rows: Index, size: Index)
      ensures Valid() && this.rows == rows && this.size == size && fresh(counts) && fresh(has)
      ensures forall i, k | 0 <= i < rows as int && 0 <= k < Columns as int :: signers[(i, k)] == {}
    {
      this.rows := rows;
      this.size := size;
      counts := new Index[rows, Columns];
      has := new bool[rows, Columns, size];
      new;
      for i: Index := 0 to rows
        invariant forall j, k | 0 <= j < i as int && 0 <= k < Columns as int :: counts[j, k] == 0
        invariant forall j, k, r | 0 <= j < i as int && 0 <= k < Columns as int && 0 <= r < size as int :: !has[j, k, r]
      {
        for k: Index := 0 to Columns
          invariant forall j, l | 0 <= j < i as int && 0 <= l < Columns as int :: counts[j, l] == 0
          invariant forall l | 0 <= l < k as int :: counts[i, l] == 0
          invariant forall j, l, r | 0 <= j < i as int && 0 <= l < Columns as int && 0 <= r < size as int :: !has[j, l, r]
          invariant forall l, r | 0 <= l < k as int && 0 <= r < size as int :: !has[i, l, r]
        {
          counts[i, k] := 0;
          for r: Index := 0 to size
            invariant forall j, l | 0 <= j < i as int && 0 <= l < Columns as int :: counts[j, l] == 0
            invariant forall l | 0 <= l <= k as int :: counts[i, l] == 0
            invariant forall j, l, q | 0 <= j < i as int && 0 <= l < Columns as int && 0 <= q < size as int :: !has[j, l, q]
            invariant forall l, q | 0 <= l < k as int && 0 <= q < size as int :: !has[i, l, q]
            invariant forall q | 0 <= q < r as int :: !has[i, k, q]
          { has[i, k, r] := false; }
        }
      }
      signers := map i, k | 0 <= i < rows as int && 0 <= k < Columns as int :: (i, k) := {};
    }

    method Sign(row: Index, column: Index, r: Index)
      requires Valid() && row < rows && column < Columns && r < size
      modifies this, counts, has
      ensures Valid()
      ensures signers == old(signers)[(row as int, column as int) := old(signers[(row as int, column as int)]) + {r as int}]
    {
      ghost var at := (row as int, column as int);
      ghost var before := signers[at];
      SizeBelow(before + {r as int}, size as int);
      if has[row, column, r] { assert before + {r as int} == before; }
      else {
        has[row, column, r] := true;
        counts[row, column] := counts[row, column] + 1;
      }
      signers := signers[at := before + {r as int}];
    }
  }

  // The fields of a replica's safety record, except for the lock.
  const VotedView: Index := 0
  const VotedPhase: Index := 1
  const Complained: Index := 2
  const Proposed: Index := 3
  const Current: Index := 4
  const Floor: Index := 5
  const Registers: Index := 6

  // The fields of a sound replica's recovery response that a lost lock depends on.
  const Backer: Index := 0
  const BackedView: Index := 1
  const BackedLock: Index := 2
  const BackedFields: Index := 3

  ghost predicate IsNumber(n: nat) { true }
  ghost function AllCommands(): iset<nat> { iset n: nat {:trigger IsNumber(n)} | true }
  ghost function From(first: nat, size: nat): set<Replica> { set r {:trigger IsNumber(r)} | first <= r < size }

  lemma SizeFrom(first: nat, size: nat)
    requires first <= size
    ensures |From(first, size)| == size - first
    decreases size - first
  { if first < size { SizeFrom(first + 1, size); assert From(first, size) == {first} + From(first + 1, size); } }

  // Replicas from `honest` on are Byzantine.
  class Replay {
    const rules: Rules
    const size: Index
    const honest: Index
    const needed: Index
    const capacity: Index
    const tally: Tally

    var blocks: Index
    const views: array<View>
    const parents: array<Index>
    const phases: array<Phase>
    const kinds: array<Kind>
    const closed: array<bool>

    var complaints: Index
    const ended: array<View>

    const registers: array2<View>
    const locks: array<Index>
    const proposals: array<Index>
    const memories: array<Recall>

    // How often each replica lost its record, and the recovery responses by replica and sender: the loss that a response belongs to,
    // whether its sender was sound, and the sender's current view.
    const losses: array<Index>
    const answered: array2<Index>
    const sound: array2<bool>
    const shown: array2<View>
    ghost var shownLocks: (int, int) -> View

    // All responses of sound replicas to those that have lost a record.
    var backings: Index
    const backing: array2<View>
    ghost var backed: seq<Answer>

    ghost var c: Setting
    ghost var s: State
    ghost var chain: seq<Block>

    ghost function Objects(): set<object> {
      {this, tally, tally.counts, tally.has, views, parents, phases, kinds, closed, ended, registers, locks, proposals, memories,
       losses, answered, sound, shown, backing}
    }

    ghost predicate SettingIsValid()
      reads this
    {
      0 < size && c == Setting(VariantOf(rules), Committee(size as int, From(honest as int, size as int)), AllCommands())
      && honest <= size && size as int - honest as int <= c.committee.MaxFaulty()
      && needed as int == honest as int - c.committee.MaxFaulty()
      && 0 < capacity
    }

    ghost predicate BlocksAreValid()
      reads this, views, parents, phases, kinds, closed
    {
      views.Length == capacity as int && parents.Length == capacity as int && phases.Length == capacity as int
      && kinds.Length == capacity as int && closed.Length == capacity as int
      && 0 < blocks <= capacity && |chain| == blocks as int && chain[0] == Opening && views[0] == 0 && !closed[0] && parents[0] == 0
      && (forall i | 0 < i < |chain| ::
            parents[i] as int < i && chain[i] == Node(views[i], chain[parents[i]], phases[i], ContentOf(kinds[i], i), i)
            && IsAcceptable(AllCommands(), chain[i]) && closed[i] == chain[i].IsClosed())
    }

    ghost predicate TallyIsValid()
      reads this, tally, tally.counts, tally.has, ended
    {
      tally.Valid() && tally.size == size && tally.rows == capacity
      && |chain| <= capacity as int && complaints <= capacity && ended.Length == capacity as int
      && (forall i, k, r | 0 <= i < capacity as int && 0 <= k < Columns as int && r in tally.signers[(i, k)] ::
            r < honest as int
            && if k < 4 then i < |chain| && Vote(r, chain[i], k as Phase) in s.votes
               else i < complaints as int && Complaint(r, ended[i]) in s.complaints)
    }

    ghost function RecordOf(r: int): Record
      requires 0 <= r < registers.Length0 && registers.Length1 == Registers as int && r < locks.Length && locks[r] as int < |chain|
      reads this, registers, locks
    {
      Record(registers[r, VotedView], if registers[r, VotedPhase] < 4 then registers[r, VotedPhase] as Phase else 0,
             registers[r, Complained],
             registers[r, Proposed], chain[locks[r]], registers[r, Current], registers[r, Floor])
    }

    ghost predicate RecordsAreValid()
      reads this, registers, locks, proposals, memories
    {
      registers.Length0 == size as int && registers.Length1 == Registers as int && locks.Length == size as int
      && proposals.Length == size as int && memories.Length == size as int && honest <= size
      && forall r | 0 <= r < honest as int ::
        locks[r] as int < |chain| && proposals[r] as int < |chain| && r in s.locals && registers[r, VotedPhase] < 4
        && s.locals[r].record == RecordOf(r) && s.locals[r].memory == MemoryOf(memories[r])
        && (proposals[r] > 0 ==> Proposal(r, chain[proposals[r]]) in s.proposals)
    }

    ghost predicate AnswersAreValid()
      reads this, losses, answered, sound, shown
    {
      losses.Length == size as int && answered.Length0 == size as int && answered.Length1 == size as int && honest <= size
      && sound.Length0 == size as int && sound.Length1 == size as int && shown.Length0 == size as int && shown.Length1 == size as int
      && (forall r | 0 <= r < honest as int :: r in s.locals && s.locals[r].losses == losses[r] as int)
      && (forall r, q | 0 <= r < honest as int && 0 <= q < honest as int && answered[r, q] > 0 ::
            Answer(r, answered[r, q] as int, q, sound[r, q], shown[r, q], shownLocks(r, q)) in s.answers)
    }

    ghost predicate BackingsAreValid()
      reads this, backing
    {
      backing.Length0 == capacity as int && backing.Length1 == BackedFields as int
      && |backed| == backings as int <= capacity as int
      && forall i | 0 <= i < |backed| ::
        backed[i] in s.answers && backed[i].isSound && backed[i].sender == backing[i, Backer] as int
        && backed[i].current == backing[i, BackedView] && backed[i].lock == backing[i, BackedLock]
    }

    ghost predicate Valid()
      reads Objects()
    {
      |{parents, locks, proposals, losses}| == 4 && views != ended && answered != tally.counts
      && registers != shown && registers != backing && shown != backing
      && SettingIsValid() && BlocksAreValid() && TallyIsValid() && RecordsAreValid() && AnswersAreValid() && BackingsAreValid()
      && Inv(c, s)
    }

    // An accepted call takes one step of the model, and a rejected call leaves the state unchanged.
    twostate predicate Took(accepted: bool)
      reads this
    { c == old(c) && if accepted then Next(c, old(s), s) else s == old(s) }

    constructor(rules: Rules, size: Index, honest: Index, capacity: Index)
      requires 0 < size && honest <= size && (size - honest) as int <= (size as int - 1) / 3 && 0 < capacity
      ensures Valid() && Init(c, s)
    {
      this.rules := rules;
      this.size := size;
      this.honest := honest;
      needed := honest - (size - 1) / 3;
      this.capacity := capacity;
      tally := new Tally(capacity, size);
      blocks := 1;
      views := new View[capacity];
      parents := new Index[capacity];
      phases := new Phase[capacity];
      kinds := new Kind[capacity];
      closed := new bool[capacity];
      complaints := 0;
      ended := new View[capacity];
      registers := new View[size, Registers];
      locks := new Index[size];
      proposals := new Index[size];
      memories := new Recall[size];
      losses := new Index[size];
      answered := new Index[size, size];
      sound := new bool[size, size];
      shown := new View[size, size];
      backings := 0;
      backing := new View[capacity, BackedFields];
      new;
      SizeFrom(honest as int, size as int);
      views[0], parents[0], closed[0] := 0, 0, false;
      for r: Index := 0 to honest
        modifies registers, locks, proposals, memories, losses, answered
        invariant views[0] == 0 && parents[0] == 0 && !closed[0]
        invariant forall q | 0 <= q < r as int :: locks[q] == 0 && proposals[q] == 0 && memories[q] == 0 && losses[q] == 0
        invariant forall q, o | 0 <= q < r as int && 0 <= o < honest as int :: answered[q, o] == 0
        invariant forall q | 0 <= q < r as int ::
          registers[q, VotedView] == 0 && registers[q, VotedPhase] == 0 && registers[q, Complained] == 0
          && registers[q, Proposed] == 0 && registers[q, Current] == 1 && registers[q, Floor] == 0
      {
        locks[r], proposals[r], memories[r], losses[r] := 0, 0, 0, 0;
        registers[r, VotedView], registers[r, VotedPhase], registers[r, Complained] := 0, 0, 0;
        registers[r, Proposed], registers[r, Current], registers[r, Floor] := 0, 1, 0;
        for o: Index := 0 to honest
          modifies answered
          invariant forall q, p | 0 <= q < r as int && 0 <= p < honest as int :: answered[q, p] == 0
          invariant forall p | 0 <= p < o as int :: answered[r, p] == 0
        { answered[r, o] := 0; }
      }
      c := Setting(VariantOf(rules), Committee(size as int, From(honest as int, size as int)), AllCommands());
      s := State({}, {}, {}, {}, {}, map r: Replica {:trigger IsNumber(r)} | 0 <= r < honest as int :: Initially());
      chain, backed := [Opening], [];
      assert c.committee.Ok();
      InitIsSound(c, s);
    }

    // ---------- blocks and views -----------------------------------------------------------------------------------------------------

    method AddBlock(view: View, parent: Index, phase: Phase, kind: Kind) returns (added: bool)
      requires Valid()
      modifies this, views, parents, phases, kinds, closed
      ensures Valid() && Took(false) && added == (blocks as int == old(blocks) as int + 1) && blocks >= old(blocks)
    {
      if blocks == capacity || parent >= blocks || view <= views[parent] || (closed[parent] && kind != 0) { return false; }
      views[blocks], parents[blocks], phases[blocks], kinds[blocks] := view, parent, phase, kind;
      closed[blocks] := closed[parent] || kind == 2;
      chain := chain + [Node(view, chain[parent], phase, ContentOf(kind, blocks as int), blocks as int)];
      blocks := blocks + 1;
      return true;
    }

    // Registers a view about which a replica complains.
    method AddView(view: View) returns (added: bool)
      requires Valid()
      modifies this, ended
      ensures Valid() && Took(false)
    {
      if complaints == capacity { return false; }
      ended[complaints] := view;
      complaints := complaints + 1;
      return true;
    }

    // ---------- certificates ---------------------------------------------------------------------------------------------------------

    function First(): Phase { if rules == 2 then 1 else 0 }
    function Last(): Phase { if rules == 2 then 3 else 0 }

    predicate HasCertificate(block: Index, phase: Phase)
      requires Valid() && block < blocks
      reads Objects()
      ensures HasCertificate(block, phase) ==> IsCertified(c, s, chain[block], phase)
    {
      CountIsQuorum(block as int, phase as int);
      assert tally.counts[block, phase] >= needed ==> c.committee.IsQuorum(Voters(c, s, chain[block], phase)) by {
        if tally.counts[block, phase] >= needed {
          MoreIsQuorum(tally.signers[(block as int, phase as int)] + c.committee.byzantine, Voters(c, s, chain[block], phase));
        }
      }
      block == 0 || (First() <= phase <= Last() && tally.counts[block, phase] >= needed)
    }

    lemma CountIsQuorum(row: int, column: int)
      requires Valid() && 0 <= row < capacity as int && 0 <= column < Columns as int
      ensures tally.counts[row, column] >= needed ==> c.committee.IsQuorum(tally.signers[(row, column)] + c.committee.byzantine)
      ensures row < |chain| && column < 4 ==>
        tally.signers[(row, column)] + c.committee.byzantine <= Voters(c, s, chain[row], column as Phase)
      ensures row < complaints as int && column == 4 ==>
        tally.signers[(row, column)] + c.committee.byzantine <= Complainers(c, s, ended[row])
    {
      var (signers, byzantine) := (tally.signers[(row, column)], c.committee.byzantine);
      SizeFrom(honest as int, size as int);
      assert signers * byzantine == {};
      assert |signers + byzantine| == |signers| + |byzantine|;
      if row < |chain| && column < 4 {
        forall r | r in signers ensures r in Voters(c, s, chain[row], column as Phase) {
          assert Vote(r, chain[row], column as Phase) in s.votes;
        }
      }
      if row < complaints as int && column == 4 {
        forall r | r in signers ensures r in Complainers(c, s, ended[row]) { assert Complaint(r, ended[row]) in s.complaints; }
      }
    }

    lemma MoreIsQuorum(q: set<Replica>, more: set<Replica>)
      requires c.committee.IsQuorum(q) && q <= more && Below(more, c.committee.size)
      ensures c.committee.IsQuorum(more)
    { SubsetSize(q, more); }

    // ---------- steps ----------------------------------------------------------------------------------------------------------------

    // The block that a certificate locks, as defined by Locked.
    function LockOf(block: Index, phase: Phase): Index
      requires Valid() && block < blocks
      reads Objects()
      ensures LockOf(block, phase) < blocks && chain[LockOf(block, phase)] == Locked(c.variant, chain[block], phase)
    { if rules == 0 then parents[block] else if rules == 1 || Locks(phase) then block else 0 }

    method LearnCertificate(r: Index, block: Index, phase: Phase) returns (accepted: bool)
      requires Valid()
      modifies this, registers
      ensures Valid() && Took(accepted)
    {
      if r >= honest || block >= blocks || !HasCertificate(block, phase) || views[block] >= 0x7fff_ffff_ffff_ffff { return false; }
      var view := if block == 0 || phase == Last() then views[block] + 1 else views[block];
      if view > registers[r, Current] { registers[r, Current] := view; }
      ghost var before := s;
      s := s.(locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.LearnCertificate(c, before, s, r as int, chain[block], phase, view);
      NextKeepsInv(c, before, s);
      return true;
    }

    method MoveLock(r: Index, block: Index, phase: Phase) returns (accepted: bool)
      requires Valid()
      modifies this, locks
      ensures Valid() && Took(accepted)
    {
      if r >= honest || block >= blocks || !HasCertificate(block, phase) { return false; }
      var locked := LockOf(block, phase);
      if !MovesLock(views[locked], views[locks[r]]) { return false; }
      locks[r] := locked;
      ghost var before := s;
      s := s.(locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.MoveLock(c, before, s, r as int, chain[block], phase);
      NextKeepsInv(c, before, s);
      return true;
    }

    method LearnTimeout(r: Index, row: Index) returns (accepted: bool)
      requires Valid()
      modifies this, registers
      ensures Valid() && Took(accepted)
    {
      if r >= honest || row >= complaints || ended[row] >= 0x7fff_ffff_ffff_ffff
         || tally.counts[row, OfComplaints] < needed { return false; }
      CountIsQuorum(row as int, OfComplaints as int);
      MoreIsQuorum(tally.signers[(row as int, OfComplaints as int)] + c.committee.byzantine, Complainers(c, s, ended[row]));
      if ended[row] + 1 > registers[r, Current] { registers[r, Current] := ended[row] + 1; }
      ghost var before := s;
      s := s.(locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.LearnTimeout(c, before, s, r as int, ended[row], ended[row] + 1);
      NextKeepsInv(c, before, s);
      return true;
    }

    method ExtendsBlock(block: Index, ancestor: Index) returns (result: bool)
      requires Valid() && block < blocks && ancestor < blocks
      ensures result ==> Extends(chain[block], chain[ancestor])
    {
      var at := block;
      while at > ancestor
        invariant at < blocks && (Extends(chain[at], chain[ancestor]) ==> Extends(chain[block], chain[ancestor]))
        decreases at
      { at := parents[at]; }
      return at == ancestor;
    }

    method HasBackers(view: View, justify: View) returns (result: bool)
      requires Valid()
      ensures result ==> PeersReplaceLock(c, s, view, justify)
    {
      var count: Index := 0;
      ghost var backers: set<Replica> := {};
      for q: Index := 0 to honest
        invariant count <= q && |backers| == count as int && Below(backers, q as int) && backers <= Backers(c, s, view, justify)
      {
        var i: Index := 0;
        while i < backings && !(backing[i, Backer] == q as View && backing[i, BackedView] > view && backing[i, BackedLock] <= justify)
          invariant i <= backings
        { i := i + 1; }
        if i < backings {
          assert backed[i] in s.answers && c.committee.IsHonest(backed[i].sender);
          count, backers := count + 1, backers + {q as int};
        }
      }
      SubsetSize(backers, Backers(c, s, view, justify));
      return count > (size - 1) / 3;
    }

    method CastVote(r: Index, block: Index, phase: Phase) returns (accepted: bool)
      requires Valid()
      modifies this, registers, tally, tally.counts, tally.has
      ensures Valid() && Took(accepted)
    {
      if r >= honest || block == 0 || block >= blocks || memories[r] == 1 || phase < First() || phase > Last() { return false; }
      var isFirst := phase == First();
      var certified := if isFirst then parents[block] else block;
      var before := if isFirst then phases[block] else phase - 1;
      var justify := views[parents[block]];
      if !HasCertificate(certified, before)
         || MovesLock(views[LockOf(certified, before)], views[locks[r]])
         || !IsCurrent(views[block], registers[r, Current])
         || !IsLater(views[block], phase, registers[r, VotedView], registers[r, VotedPhase] as Phase)
         || HasComplained(views[block], registers[r, Complained])
         || IsForgotten(views[block], registers[r, Floor]) { return false; }
      var extendsLock := false;
      if isFirst {
        if !ReplacesLostLock(justify, registers[r, Floor]) {
          var isBacked := HasBackers(registers[r, Floor], justify);
          if !isBacked { return false; }
        }
        if rules == 1 {
          if !NotBelowLock(justify, views[locks[r]]) { return false; }
        } else {
          extendsLock := ExtendsBlock(parents[block], locks[r]);
          if !SafeNode(justify, views[locks[r]], extendsLock) { return false; }
        }
      }
      registers[r, VotedView], registers[r, VotedPhase] := views[block], phase as View;
      tally.Sign(block, phase as Index, r);
      ghost var old_ := s;
      s := s.(votes := s.votes + {Vote(r as int, chain[block], phase)},
              signed := s.signed + {Trace(r as int, views[block])},
              locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.CastVote(c, old_, s, r as int, chain[block], phase, extendsLock);
      NextKeepsInv(c, old_, s);
      return true;
    }

    method Complain(r: Index, row: Index) returns (accepted: bool)
      requires Valid()
      modifies this, registers, tally, tally.counts, tally.has
      ensures Valid() && Took(accepted)
    {
      if r >= honest || row >= complaints || !IsCurrent(ended[row], registers[r, Current]) { return false; }
      if ended[row] > registers[r, Complained] { registers[r, Complained] := ended[row]; }
      tally.Sign(row, OfComplaints, r);
      ghost var before := s;
      s := s.(complaints := s.complaints + {Complaint(r as int, ended[row])},
              signed := s.signed + {Trace(r as int, ended[row])},
              locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.Complain(c, before, s, r as int, ended[row]);
      NextKeepsInv(c, before, s);
      return true;
    }

    method Propose(r: Index, block: Index) returns (accepted: bool)
      requires Valid()
      modifies this, registers, proposals
      ensures Valid() && Took(accepted)
    {
      if r >= honest || block == 0 || block >= blocks || memories[r] == 1
         || !MayPropose(views[block], registers[r, Proposed], proposals[r] == block, registers[r, Floor]) { return false; }
      if !IsCurrent(views[block], registers[r, Current]) {
        var justify := parents[block];
        var phase := phases[block];
        var opens := if justify == 0 || phase == Last() then IsNext(views[block], views[justify]) else views[block] == views[justify];
        if !opens || !HasCertificate(justify, phase) { return false; }
        CertificateOpens(c, s, chain[justify], phase, views[block]);
      }
      assert CanBeCurrent(c, s.signed, views[block]) by { assert ReplicaIsSound(c, s, r as int); }
      registers[r, Proposed], proposals[r] := views[block], block;
      ghost var before := s;
      s := s.(proposals := s.proposals + {Proposal(r as int, chain[block])},
              locals := With(s, r as int, RecordOf(r as int)));
      assert HotStuff.Propose(c, before, s, r as int, chain[block]);
      NextKeepsInv(c, before, s);
      return true;
    }

    // Commits a block, given the later block and the phase whose certificate decides it.
    method Commit(r: Index, block: Index, last: Index, phase: Phase) returns (accepted: bool)
      requires Valid()
      modifies this
      ensures Valid() && Took(accepted)
    {
      if r >= honest || block >= blocks || last == 0 || last >= blocks
         || !HasCertificate(last, phase) || closed[parents[block]] { return false; }
      var decided := last;
      if rules == 0 {
        var second := parents[last];
        decided := parents[second];
        if second == 0 || !IsThreeChain(views[decided], views[second], views[last]) { return false; }
      } else if rules == 1 {
        decided := parents[last];
        if !IsTwoChain(views[decided], views[last]) { return false; }
      } else if !Decides(phase) { return false; }
      var isAncestor := ExtendsBlock(decided, block);
      if !isAncestor { return false; }
      ghost var before := s;
      ghost var local := s.locals[r as int];
      s := s.(locals := s.locals[r as int := local.(committed := local.committed + {chain[block]})]);
      assert IsDecided(c, before, chain[decided]);
      assert HotStuff.Commit(c, before, s, r as int, chain[block], chain[decided]);
      NextKeepsInv(c, before, s);
      return true;
    }

    // ---------- lost records ---------------------------------------------------------------------------------------------------------

    // An older record replaces the latest one.
    method Lose(
      r: Index, votedView: View, votedPhase: Phase, complained: View, proposed: View, lock: Index, current: View, floor: View
    ) returns (accepted: bool)
      requires Valid()
      modifies this, registers, locks, proposals, memories, losses
      ensures Valid() && Took(accepted)
    {
      if r >= honest || lock >= blocks || current > registers[r, Current] || losses[r] >= 0x7fff_fffe { return false; }
      registers[r, VotedView], registers[r, VotedPhase], registers[r, Complained] := votedView, votedPhase as View, complained;
      registers[r, Proposed], registers[r, Current], registers[r, Floor] := proposed, current, floor;
      locks[r], proposals[r], memories[r], losses[r] := lock, 0, 1, losses[r] + 1;
      ghost var before := s;
      ghost var local := s.locals[r as int];
      s := s.(locals := s.locals[r as int := Local(RecordOf(r as int), Lost, local.losses + 1, s.signed, local.committed)]);
      assert HotStuff.Lose(c, before, s, r as int, RecordOf(r as int));
      NextKeepsInv(c, before, s);
      return true;
    }

    function ReportedLock(r: Index): View
      requires Valid() && r < honest
      reads Objects()
      ensures ReportedLock(r) == Later(s.locals[r as int].record.lock.View(), s.locals[r as int].record.floor)
    { if views[locks[r]] > registers[r, Floor] then views[locks[r]] else registers[r, Floor] }

    // Responds to a recovery request. Only a sender's first response after each loss counts for the floor.
    method Reply(r: Index, to: Index) returns (accepted: bool)
      requires Valid()
      modifies this, answered, sound, shown
      ensures Valid() && Took(accepted)
    {
      if r >= honest || to >= honest || losses[to] == 0 || answered[to, r] == losses[to] { return false; }
      ghost var before, lock, earlier := s, ReportedLock(r), shownLocks;
      answered[to, r], sound[to, r], shown[to, r] := losses[to], memories[r] == 0, registers[r, Current];
      shownLocks := (i, k) => if i == to as int && k == r as int then lock else earlier(i, k);
      ghost var answer := Answer(to as int, losses[to] as int, r as int, sound[to, r], shown[to, r], lock);
      s := s.(answers := s.answers + {answer});
      assert HotStuff.Reply(c, before, s, r as int, answer);
      NextKeepsInv(c, before, s);
      return true;
    }

    // The same response, as it counts for the replacement of a lost lock.
    method Back(r: Index, to: Index) returns (accepted: bool)
      requires Valid()
      modifies this, backing
      ensures Valid() && Took(accepted)
    {
      if r >= honest || to >= honest || losses[to] == 0 || memories[r] != 0 || backings == capacity { return false; }
      var lock := ReportedLock(r);
      ghost var before := s;
      ghost var answer := Answer(to as int, losses[to] as int, r as int, true, registers[r, Current], lock);
      backing[backings, Backer], backing[backings, BackedView], backing[backings, BackedLock] := r as View, registers[r, Current], lock;
      backings, backed := backings + 1, backed + [answer];
      s := s.(answers := s.answers + {answer});
      assert HotStuff.Reply(c, before, s, r as int, answer);
      NextKeepsInv(c, before, s);
      return true;
    }

    // Sets a floor after a quorum has responded. Responders that lost votes themselves count only if they and the Byzantine replicas
    // together are at most f.
    method Recover(r: Index, floor: View) returns (accepted: bool)
      requires Valid()
      modifies this, registers, memories
      ensures Valid() && Took(accepted)
    {
      if r >= honest || memories[r] != 1 || losses[r] == 0 || floor < 2 || floor >= 0x7fff_ffff_ffff_ffff { return false; }
      var highest := floor - 2;
      if registers[r, Current] > 0 && registers[r, Current] - 1 > highest { return false; }
      ghost var answers;
      var isEnough;
      isEnough, answers := HasAnswers(r, highest, false);
      if !isEnough { isEnough, answers := HasAnswers(r, highest, true); }
      if !isEnough { return false; }
      registers[r, Floor], memories[r] := floor, 2;
      ghost var before := s;
      s := s.(locals := s.locals[r as int := s.locals[r as int].(record := RecordOf(r as int), memory := Floored)]);
      assert HotStuff.Recover(c, before, s, r as int, answers, highest);
      NextKeepsInv(c, before, s);
      return true;
    }

    // Checks the conditions that Recover in HotStuff.dfy places on the responses.
    ghost predicate Answers(r: int, highest: View, answers: set<Answer>)
      requires r in s.locals
      reads this
    {
      (forall a <- answers :: a.to == r && a.loss == s.locals[r].losses && a.sender != r && Before(a.current) <= highest
                              && (a in s.answers || a.sender in c.committee.byzantine))
      && c.committee.IsQuorum(set a <- answers :: a.sender)
      && |c.committee.byzantine + set a <- answers | !a.isSound :: a.sender| <= c.committee.MaxFaulty()
    }

    method HasAnswers(r: Index, highest: View, countDoubtful: bool) returns (isEnough: bool, ghost answers: set<Answer>)
      requires Valid() && r < honest && losses[r] > 0
      ensures isEnough ==> Answers(r as int, highest, answers)
    {
      var count: Index, doubtful: Index := 0, 0;
      ghost var loss := losses[r] as int;
      answers := {};
      ghost var senders: set<Replica> := {};
      ghost var unsound: set<Replica> := {};
      for q: Index := 0 to honest
        invariant count <= q && doubtful <= q && |senders| == count as int && |unsound| == doubtful as int
        invariant senders == (set a <- answers :: a.sender) && unsound == set a <- answers | !a.isSound :: a.sender
        invariant Below(senders, q as int) && unsound <= senders
        invariant forall a <- answers ::
          a.to == r as int && a.loss == loss && a.sender != r as int && Before(a.current) <= highest && a in s.answers
      {
        if q != r && answered[r, q] == losses[r] && (shown[r, q] == 0 || shown[r, q] - 1 <= highest) && (sound[r, q] || countDoubtful) {
          ghost var a := Answer(r as int, loss, q as int, sound[r, q], shown[r, q], shownLocks(r as int, q as int));
          answers := answers + {a};
          senders := senders + {q as int};
          count := count + 1;
          if !sound[r, q] { doubtful := doubtful + 1; unsound := unsound + {q as int}; }
        }
      }
      if count < needed || size - honest + doubtful > (size - 1) / 3 { return false, {}; }
      ghost var byzantine := c.committee.byzantine;
      ghost var others := set b <- byzantine :: Answer(r as int, loss, b, true, 0, 0);
      ghost var all := answers + others;
      SizeFrom(honest as int, size as int);
      assert senders * byzantine == {};
      assert |senders + byzantine| == |senders| + |byzantine|;
      assert (set a <- all :: a.sender) == senders + byzantine by {
        forall b | b in byzantine ensures b in set a <- all :: a.sender { assert Answer(r as int, loss, b, true, 0, 0) in all; }
      }
      assert (set a <- all | !a.isSound :: a.sender) == unsound;
      assert |byzantine + unsound| == |byzantine| + |unsound| by { assert byzantine * unsound == {}; }
      return true, all;
    }

    // The replica knows a certificate above its floor.
    method PassFloor(r: Index) returns (accepted: bool)
      requires Valid()
      modifies this, memories
      ensures Valid() && Took(accepted)
    {
      if r >= honest || memories[r] != 2 || registers[r, Current] <= registers[r, Floor] { return false; }
      memories[r] := 0;
      ghost var before := s;
      s := s.(locals := s.locals[r as int := s.locals[r as int].(memory := Sound)]);
      assert HotStuff.PassFloor(c, before, s, r as int);
      NextKeepsInv(c, before, s);
      return true;
    }
  }

  lemma InitIsSound(c: Setting, s: State)
    requires Init(c, s)
    ensures Inv(c, s)
  {}
}
