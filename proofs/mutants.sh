#!/usr/bin/env bash
# Takes one rule after the other out of the model. Dafny must refuse the proofs each time. Needs dafny and z3, and some minutes.
set -uo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
survivors=0

# What is missing; file; text that occurs once in it; what stands there instead.
mutant() {
  rm -rf "$work/proofs"
  mkdir "$work/proofs"
  cp ./*.dfy "$work/proofs"
  if ! WHAT=$3 WITH=$4 perl -0pi -e '$n = s/\Q$ENV{WHAT}\E/$ENV{WITH}/g; END { exit($n == 1 ? 0 : 1) }' "$work/proofs/$2"; then
    printf '%-9s %s: the text does not occur once in %s\n' broken "$1" "$2"
    survivors=$((survivors + 1))
    return
  fi
  local said
  said=$(cd "$work/proofs" && dafny verify Quorums.dfy Safety.dfy Steps.dfy Epochs.dfy --solver-path "$(command -v z3)" --cores 2 \
    --verification-time-limit 20 2>&1)
  if grep -qE 'verified, [1-9][0-9]* errors?|verified, 0 errors, [1-9][0-9]* time' <<< "$said"; then
    printf '%-9s %s\n' rejected "$1"
  else
    printf '%-9s %s\n' ACCEPTED "$1"
    survivors=$((survivors + 1))
  fi
}

mutant 'a replica votes once in a view and phase' Decisions.dfy '&& phase > thanPhase' '&& phase >= thanPhase'
mutant 'votes go up' Decisions.dfy 'view > thanView ||' 'view != thanView ||'
mutant 'chained, basic: the lock decides' Decisions.dfy 'extendsLock || justify > lock' 'true'
mutant 'hotstuff2: the lock decides' Decisions.dfy 'justify >= lock' 'true'
mutant 'chained: three certified blocks of consecutive views' Decisions.dfy \
  'IsNext(second, first) && IsNext(third, second)' 'IsNext(third, second)'
mutant 'hotstuff2: two certified blocks of consecutive views' Decisions.dfy '{ IsNext(second, first) }' '{ second > first }'
mutant 'basic: a pre-commit certificate locks' Decisions.dfy 'phase >= 2' 'phase >= 3'
mutant 'basic: only a commit certificate decides' Decisions.dfy 'phase == 3' 'phase >= 2'
mutant 'a lock does not fall' HotStuff.dfy 'MovesLock(locked.View(), record.lock.View()) && t' 't'
mutant 'who votes has taken the lock that the justify demands' HotStuff.dfy \
  '&& !MovesLock(Locked(c.variant, certified, before).View(), record.lock.View())' ''
mutant 'a parent is certified' HotStuff.dfy 'IsCertified(c, s, certified, before)' 'true'
mutant 'a quorum is n-f' Quorums.dfy '|q| >= size - MaxFaulty()' '|q| >= size - MaxFaulty() - 1'
mutant 'f is below n/3' Quorums.dfy '(size - 1) / 3' 'size / 3'
mutant 'no vote after a complaint' HotStuff.dfy '&& !HasComplained(block.view, record.complained)' ''
mutant 'votes only in the current view' HotStuff.dfy '&& IsCurrent(block.view, record.current)
    && IsLater' '&& IsLater'
mutant 'proposals only in views that a quorum can have entered' HotStuff.dfy 'CanBeCurrent(c, s.signed, block.view)
    && MayPropose' 'MayPropose'
mutant 'one proposal in a view' Decisions.dfy 'view == lastProposal && isLast' 'view == lastProposal'
mutant 'no vote before a floor is there' HotStuff.dfy '!s.locals[r].memory.Lost? && IsPhase' 'IsPhase'
mutant 'no vote up to the floor' HotStuff.dfy '&& !IsForgotten(block.view, record.floor)' ''
mutant 'above the floor only what a justify from above it supports' HotStuff.dfy \
  'ReplacesLostLock(block.parent.View(), record.floor)' 'true'
mutant 'f+1 peers replace a lost lock' HotStuff.dfy 'justify)| > c.committee.MaxFaulty()' 'justify)| >= c.committee.MaxFaulty()'
mutant 'only peers that know their votes replace a lost lock' HotStuff.dfy '&& a.isSound && a.current > view' '&& a.current > view'
mutant 'only peers above the floor replace a lost lock' HotStuff.dfy 'a.current > view' 'a.current >= view'
mutant 'a lost lock is replaced by the highest certificate of the peers' HotStuff.dfy '&& a.lock <= justify' ''
mutant 'the floor is two views above all certificates' Decisions.dfy 'highest + 2' 'highest + 1'
mutant 'a quorum answers before there is a floor' HotStuff.dfy 'c.committee.IsQuorum(set a <- answers :: a.sender)' 'true'
mutant 'at most f answers of those that lost votes or lie' HotStuff.dfy \
  '&& |c.committee.byzantine + set a <- answers | !a.isSound :: a.sender| <= c.committee.MaxFaulty()' ''
mutant 'nothing is committed above the block that closes the epoch' HotStuff.dfy '&& !block.Parent().IsClosed()' ''
mutant 'only what clients signed' HotStuff.dfy '(block.content.Commands? ==> block.content.commands in given)' 'true'

exit "$((survivors > 0))"
