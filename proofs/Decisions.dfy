// The rules that decide what a replica may sign, and which block a certificate locks or commits.
//
// These functions run in every replica: generate.sh compiles them to src/HotStuff.Consensus/Safety/Decisions.g.cs, and SafetyRules and the
// rules of the variants call them. HotStuff.dfy builds the model of the protocol on them.
module Decisions {
  newtype {:nativeType "long"} View = v: int | 0 <= v < 0x8000_0000_0000_0000

  // As in Phase.cs: 0 generic, 1 prepare, 2 pre-commit, 3 commit.
  newtype {:nativeType "byte"} Phase = p: int | 0 <= p < 4

  // ---------- votes ------------------------------------------------------------------------------------------------------------------

  // Steps are ordered by view, then by phase.
  predicate IsLater(view: View, phase: Phase, thanView: View, thanPhase: Phase) {
    view > thanView || (view == thanView && phase > thanPhase)
  }

  // A replica signs only in its current view.
  predicate IsCurrent(view: View, current: View) { view == current }

  predicate HasComplained(view: View, highestComplaint: View) { view <= highestComplaint }

  // Whether the replica may have signed in this view and forgotten it.
  predicate IsForgotten(view: View, floor: View) { view <= floor }

  // A replica that lost votes has also lost its lock. A certificate from above the floor replaces that lock.
  predicate ReplacesLostLock(justify: View, floor: View) { floor == 0 || justify > floor }

  // The paper's safeNode, algorithm 1, lines 26 and 27.
  predicate SafeNode(justify: View, lock: View, extendsLock: bool) { extendsLock || justify > lock }

  // HotStuff-2: the justify must be at least as high as the lock, which is the replica's highest certificate.
  predicate NotBelowLock(justify: View, lock: View) { justify >= lock }

  // The floor, above the highest view in any signature or certificate that a replica has seen after it lost votes.
  function FloorAbove(highest: View): View
    requires highest < 0x7fff_ffff_ffff_fffd
  { highest + 2 }

  // ---------- proposals --------------------------------------------------------------------------------------------------------------

  predicate MayPropose(view: View, lastProposal: View, isLast: bool, floor: View) {
    view > floor && (view > lastProposal || (view == lastProposal && isLast))
  }

  // ---------- locks ------------------------------------------------------------------------------------------------------------------

  predicate MovesLock(view: View, lock: View) { view > lock }

  // Basic HotStuff, algorithm 2, line 25.
  predicate Locks(phase: Phase) { phase >= 2 }

  // ---------- commits ----------------------------------------------------------------------------------------------------------------

  predicate IsNext(view: View, before: View) { view > before && view - before == 1 }

  // Algorithm 3, lines 16 to 18: three certified blocks of consecutive views.
  predicate IsThreeChain(first: View, second: View, third: View) { IsNext(second, first) && IsNext(third, second) }

  // HotStuff-2: two certified blocks of consecutive views.
  predicate IsTwoChain(first: View, second: View) { IsNext(second, first) }

  // Algorithm 2, line 33.
  predicate Decides(phase: Phase) { phase == 3 }
}
