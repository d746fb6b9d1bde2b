// The model of chained, hotstuff2 and basic, with this project's modifications of the papers (docs/internals/protocol.md).
//
// A step of an honest replica is one change of its safety record, which is written to disk before any signature is sent. A crash needs no
// step of its own, because only the record survives it. Byzantine replicas have signed every possible message from the start.
include "Quorums.dfy"
include "Decisions.dfy"

module HotStuff {
  import opened Quorums
  import opened Decisions

  datatype Variant = Chained | HotStuff2 | Basic

  // ---------- blocks ---------------------------------------------------------------------------------------------------------------

  datatype Content = Nothing | Commands(commands: nat) | Change(epoch: nat)

  // The parent is the block that the justify certifies, in any phase: no dummy blocks fill skipped views. Opening is the epoch's first
  // block.
  // `id` represents the rest of the block. Blocks with different ids are different blocks.
  datatype Block = Opening | Node(view: View, parent: Block, phase: Phase, content: Content, id: nat)
  {
    function View(): View { if Opening? then 0 else view }
    function Parent(): Block { if Opening? then Opening else parent }
    // An epoch closes with the first change of its configuration.
    ghost predicate IsClosed() { Node? && (content.Change? || parent.IsClosed()) }
  }

  ghost predicate Extends(block: Block, ancestor: Block) { block == ancestor || (block.Node? && Extends(block.parent, ancestor)) }

  // The checks that an honest replica makes before it votes for a block. `given` are the commands that clients have signed.
  ghost predicate IsAcceptable(given: iset<nat>, block: Block) {
    block.Node? && block.view > block.parent.View()
    && (block.parent.IsClosed() ==> block.content.Nothing?)
    && (block.content.Commands? ==> block.content.commands in given)
  }

  // ---------- the state ------------------------------------------------------------------------------------------------------------

  datatype Vote = Vote(replica: Replica, block: Block, phase: Phase)
  datatype Complaint = Complaint(replica: Replica, view: View)
  datatype Proposal = Proposal(replica: Replica, block: Block)

  // Records that a replica has signed a vote or a complaint in a view.
  datatype Trace = Trace(replica: Replica, view: View)

  // The safety record. `current` is the view that its highest certificates open.
  datatype Record = Record(
    votedView: View, votedPhase: Phase, complained: View, proposed: View, lock: Block, current: View, floor: View)

  // Sound: the replica's record covers all its signatures. Lost: its disk lost writes, and it signs no votes. Floored: it has a floor, and
  // knows no certificate above that floor.
  datatype Memory = Sound | Lost | Floored

  // `losses` counts how often the replica lost its record, and `past` holds the signatures of all replicas at the time of the last loss.
  datatype Local = Local(record: Record, memory: Memory, losses: nat, past: set<Trace>, committed: set<Block>)

  // The response to a recovery request. The sender's highest certificates open the view `current`. If it is sound, its highest QC is of
  // the view `lock` or later.
  datatype Answer = Answer(to: Replica, loss: nat, sender: Replica, isSound: bool, current: View, lock: View)

  datatype State = State(
    votes: set<Vote>, complaints: set<Complaint>, proposals: set<Proposal>, answers: set<Answer>, signed: set<Trace>,
    locals: map<Replica, Local>)

  datatype Setting = Setting(variant: Variant, committee: Committee, given: iset<nat>)

  function FirstPhase(variant: Variant): Phase { if variant.Basic? then 1 else 0 }
  function LastPhase(variant: Variant): Phase { if variant.Basic? then 3 else 0 }
  ghost predicate IsPhase(variant: Variant, phase: Phase) { FirstPhase(variant) <= phase <= LastPhase(variant) }

  // ---------- certificates ---------------------------------------------------------------------------------------------------------

  ghost function Voters(c: Setting, s: State, block: Block, phase: Phase): set<Replica> {
    (set v <- s.votes | v.block == block && v.phase == phase && v.replica < c.committee.size :: v.replica) + c.committee.byzantine
  }
  ghost predicate IsCertified(c: Setting, s: State, block: Block, phase: Phase) {
    block.Opening? || (IsPhase(c.variant, phase) && c.committee.IsQuorum(Voters(c, s, block, phase)))
  }

  ghost function Complainers(c: Setting, s: State, view: View): set<Replica> {
    (set m <- s.complaints | m.view == view && m.replica < c.committee.size :: m.replica) + c.committee.byzantine
  }
  ghost predicate IsGivenUp(c: Setting, s: State, view: View) { c.committee.IsQuorum(Complainers(c, s, view)) }

  // A quorum certificate of the last phase opens the next view. Any other opens its own view, because a quorum has entered that view.
  ghost predicate Opens(c: Setting, block: Block, phase: Phase, view: View) {
    if block.Opening? || phase == LastPhase(c.variant) then IsNext(view, block.View()) else view == block.View()
  }

  // ---------- the rules of the variants --------------------------------------------------------------------------------------------

  // The block that a certificate locks.
  function Locked(variant: Variant, block: Block, phase: Phase): Block {
    match variant
    case Chained => block.Parent()
    case HotStuff2 => block
    case Basic => if block.Node? && Locks(phase) then block else Opening
  }

  ghost predicate MayExtend(variant: Variant, lock: Block, block: Block, extendsLock: bool)
    requires block.Node?
  {
    match variant
    case HotStuff2 => NotBelowLock(block.parent.View(), lock.View())
    case _ => SafeNode(block.parent.View(), lock.View(), extendsLock)
  }

  ghost predicate IsDecided(c: Setting, s: State, block: Block) {
    match c.variant
    case Chained => exists second: Block, third: Block ::
      second.Node? && third.Node? && second.parent == block && third.parent == second
      && IsThreeChain(block.View(), second.view, third.view)
      && IsCertified(c, s, third, 0)
    case HotStuff2 => exists second: Block ::
      second.Node? && second.parent == block && IsTwoChain(block.View(), second.view) && IsCertified(c, s, second, 0)
    case Basic => exists phase: Phase :: Decides(phase) && block.Node? && IsCertified(c, s, block, phase)
  }

  // ---------- steps ----------------------------------------------------------------------------------------------------------------

  function Initially(): Local { Local(Record(0, 0, 0, 0, Opening, 1, 0), Sound, 0, {}, {}) }

  ghost predicate Init(c: Setting, s: State) {
    c.committee.Ok() && s.votes == {} && s.complaints == {} && s.proposals == {} && s.answers == {} && s.signed == {}
    && forall r | c.committee.IsHonest(r) :: r in s.locals && s.locals[r] == Initially()
  }

  ghost predicate Exists(c: Setting, s: State, r: Replica) { c.committee.IsHonest(r) && r in s.locals }

  function With(s: State, r: Replica, record: Record): map<Replica, Local>
    requires r in s.locals
  { s.locals[r := s.locals[r].(record := record)] }

  function Later(a: View, b: View): View { if a > b then a else b }
  function Before(view: View): View { if view == 0 then 0 else view - 1 }

  ghost predicate LearnCertificate(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase, view: View) {
    Exists(c, s, r) && IsCertified(c, s, block, phase) && Opens(c, block, phase, view)
    && var record := s.locals[r].record;
    t == s.(locals := With(s, r, record.(current := Later(view, record.current))))
  }

  ghost predicate LearnTimeout(c: Setting, s: State, t: State, r: Replica, ended: View, view: View) {
    Exists(c, s, r) && IsGivenUp(c, s, ended) && IsNext(view, ended)
    && var record := s.locals[r].record;
    t == s.(locals := With(s, r, record.(current := Later(view, record.current))))
  }

  // A certificate moves the lock once the replica has the certified block, which may arrive after the certificate.
  ghost predicate MoveLock(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase) {
    Exists(c, s, r) && IsCertified(c, s, block, phase)
    && var record := s.locals[r].record;
    var locked := Locked(c.variant, block, phase);
    MovesLock(locked.View(), record.lock.View()) && t == s.(locals := With(s, r, record.(lock := locked)))
  }

  // The certificate that a vote relies on: the justify in the first phase of a view, and otherwise the certificate of the previous phase.
  function Relied(variant: Variant, block: Block, phase: Phase): (Block, Phase)
    requires block.Node?
  { if phase <= FirstPhase(variant) then (block.parent, block.phase) else (block, phase - 1) }

  // The honest replicas that have responded from above a view, know their own votes, and have no QC above the justify.
  ghost function Backers(c: Setting, s: State, view: View, justify: View): set<Replica> {
    set a <- s.answers | c.committee.IsHonest(a.sender) && a.isSound && a.current > view && a.lock <= justify :: a.sender
  }
  // Every quorum that has voted up to the view includes a backer, so no lock of such a quorum is above the justify.
  ghost predicate PeersReplaceLock(c: Setting, s: State, view: View, justify: View) {
    |Backers(c, s, view, justify)| > c.committee.MaxFaulty()
  }

  ghost predicate CastVote(c: Setting, s: State, t: State, r: Replica, block: Block, phase: Phase, extendsLock: bool) {
    Exists(c, s, r) && !s.locals[r].memory.Lost? && IsPhase(c.variant, phase) && IsAcceptable(c.given, block)
    && var record := s.locals[r].record;
    var (certified, before) := Relied(c.variant, block, phase);
    IsCertified(c, s, certified, before)
    && !MovesLock(Locked(c.variant, certified, before).View(), record.lock.View())
    && IsCurrent(block.view, record.current)
    && IsLater(block.view, phase, record.votedView, record.votedPhase)
    && !HasComplained(block.view, record.complained)
    && !IsForgotten(block.view, record.floor)
    && (phase == FirstPhase(c.variant) ==>
          (ReplacesLostLock(block.parent.View(), record.floor) || PeersReplaceLock(c, s, record.floor, block.parent.View()))
          && (extendsLock ==> Extends(block.parent, record.lock))
          && MayExtend(c.variant, record.lock, block, extendsLock))
    && t == s.(votes := s.votes + {Vote(r, block, phase)},
               signed := s.signed + {Trace(r, block.view)},
               locals := With(s, r, record.(votedView := block.view, votedPhase := phase)))
  }

  // The replica sends a timeout vote for its current view. A replica that lost votes may do this too.
  ghost predicate Complain(c: Setting, s: State, t: State, r: Replica, view: View) {
    Exists(c, s, r)
    && var record := s.locals[r].record;
    IsCurrent(view, record.current)
    && t == s.(complaints := s.complaints + {Complaint(r, view)},
               signed := s.signed + {Trace(r, view)},
               locals := With(s, r, record.(complained := Later(view, record.complained))))
  }

  // When the next leader votes, it reserves the next view in its record. It may therefore send its proposal before the certificate that
  // opens the view is in the record. After a crash, it proposes nothing in that view.
  ghost predicate Propose(c: Setting, s: State, t: State, r: Replica, block: Block) {
    Exists(c, s, r) && !s.locals[r].memory.Lost? && block.Node?
    && var record := s.locals[r].record;
    CanBeCurrent(c, s.signed, block.view)
    && MayPropose(block.view, record.proposed, Proposal(r, block) in s.proposals, record.floor)
    && t == s.(proposals := s.proposals + {Proposal(r, block)}, locals := With(s, r, record.(proposed := block.view)))
  }

  // Commits a decided block or an ancestor of it, but nothing above the block that closes the epoch.
  ghost predicate Commit(c: Setting, s: State, t: State, r: Replica, block: Block, decided: Block) {
    Exists(c, s, r) && IsDecided(c, s, decided) && Extends(decided, block) && !block.Parent().IsClosed()
    && t == s.(locals := s.locals[r := s.locals[r].(committed := s.locals[r].committed + {block})])
  }

  // ---------- lost records ---------------------------------------------------------------------------------------------------------

  ghost predicate HaveSigned(c: Setting, signed: set<Trace>, q: set<Replica>, view: View) {
    forall r | r in q && c.committee.IsHonest(r) :: Trace(r, view) in signed
  }
  // A replica can have entered a view only if a quorum has signed in the previous view.
  ghost predicate CanBeCurrent(c: Setting, signed: set<Trace>, view: View) {
    view <= 1 || exists q: set<Replica> :: c.committee.IsQuorum(q) && HaveSigned(c, signed, q, view - 1)
  }

  // A disk lost writes, so an older record replaces the latest one. The model assumes only that its certificates are genuine.
  ghost predicate Lose(c: Setting, s: State, t: State, r: Replica, older: Record) {
    Exists(c, s, r) && older.current <= s.locals[r].record.current
    && t == s.(locals := s.locals[r := Local(older, Lost, s.locals[r].losses + 1, s.signed, s.locals[r].committed)])
  }

  ghost predicate Reply(c: Setting, s: State, t: State, r: Replica, answer: Answer) {
    Exists(c, s, r) && answer.sender == r && answer.isSound == s.locals[r].memory.Sound?
    && answer.current == s.locals[r].record.current && answer.lock == Later(s.locals[r].record.lock.View(), s.locals[r].record.floor)
    && Exists(c, s, answer.to) && answer.loss == s.locals[answer.to].losses
    && t == s.(answers := s.answers + {answer})
  }

  // A quorum of other replicas has responded, and the replica sets its floor. At most f of the responders are Byzantine or have lost votes
  // themselves.
  ghost predicate Recover(c: Setting, s: State, t: State, r: Replica, answers: set<Answer>, highest: View) {
    Exists(c, s, r) && s.locals[r].memory.Lost? && highest < 0x7fff_ffff_ffff_fffd
    && (forall a <- answers :: a.to == r && a.loss == s.locals[r].losses && a.sender != r && Before(a.current) <= highest
                               && (a in s.answers || a.sender in c.committee.byzantine))
    && c.committee.IsQuorum(set a <- answers :: a.sender)
    && |c.committee.byzantine + set a <- answers | !a.isSound :: a.sender| <= c.committee.MaxFaulty()
    && Before(s.locals[r].record.current) <= highest
    && t == s.(locals := s.locals[r := s.locals[r].(memory := Floored, record := s.locals[r].record.(floor := FloorAbove(highest)))])
  }

  ghost predicate PassFloor(c: Setting, s: State, t: State, r: Replica) {
    Exists(c, s, r) && s.locals[r].memory.Floored? && s.locals[r].record.current > s.locals[r].record.floor
    && t == s.(locals := s.locals[r := s.locals[r].(memory := Sound)])
  }

  ghost predicate Next(c: Setting, s: State, t: State) {
    (exists r, block, phase, view :: LearnCertificate(c, s, t, r, block, phase, view))
    || (exists r, block, phase :: MoveLock(c, s, t, r, block, phase))
    || (exists r, ended, view :: LearnTimeout(c, s, t, r, ended, view))
    || (exists r, block, phase, extendsLock :: CastVote(c, s, t, r, block, phase, extendsLock))
    || (exists r, view :: Complain(c, s, t, r, view))
    || (exists r, block :: Propose(c, s, t, r, block))
    || (exists r, block, decided :: Commit(c, s, t, r, block, decided))
    || (exists r, older :: Lose(c, s, t, r, older))
    || (exists r, answer :: Reply(c, s, t, r, answer))
    || (exists r, answers, highest :: Recover(c, s, t, r, answers, highest))
    || (exists r :: PassFloor(c, s, t, r))
  }

  ghost predicate Behaviour(c: Setting, states: seq<State>) {
    |states| > 0 && Init(c, states[0]) && forall i | 0 <= i < |states| - 1 :: Next(c, states[i], states[i + 1])
  }
}
