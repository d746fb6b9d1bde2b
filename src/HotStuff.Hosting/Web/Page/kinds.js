import { inPhase, many, nameOf, short } from './words.js';

/**
 * An event at one replica. `at` is in milliseconds on the page's timeline.
 * @typedef {object} Occurrence
 * @property {number} at
 * @property {string} kind one of {@link kinds}
 * @property {number} replica the replica that reported it
 * @property {number} view
 * @property {?number} other
 * @property {?string} block
 * @property {?string} parent
 * @property {?number} height
 * @property {number} count
 * @property {?string} phase
 * @property {boolean} [isCopy] whether the replica has sent this vote before
 * @property {number} idleAt when the replica was last known to be idle before this occurrence
 */

/**
 * How a kind of occurrence is shown.
 * @typedef {object} Kind
 * @property {string} title the name in the legend
 * @property {string} lesson an explanation for readers who do not know the protocol
 * @property {(o: Occurrence) => string} tell describes one occurrence in a sentence
 * @property {number} row the row within a lane: 0 sent messages, 1 received messages, 2 certificates, 3 locks and commits
 * @property {number} rank the priority when space is short: 0 routine, 1 notable, 2 failures, which are always drawn
 */

/** @param {Occurrence} o */
const load = (o) => (o.count > 0 ? `with ${many(o.count, 'command')}` : 'without commands');

/** All kinds of occurrences, by their names in frames, in the order of the legend. @type {Record<string, Kind>} */
export const kinds = {
  entered: {
    title: 'enters a view',
    lesson: 'A view is a round with one leader. A replica enters it only with a certificate of the previous view.',
    tell: (o) => `${nameOf(o.replica)} enters view ${o.view}, which ${nameOf(o.other)} leads: a quorum has certified the block of view ${o.view - 1}.`,
    row: 0,
    rank: 0,
  },
  proposed: {
    title: 'proposes',
    lesson: 'The leader puts the waiting commands into a block on top of the highest certified one, and sends it to all replicas.',
    tell: (o) => `${nameOf(o.replica)} leads view ${o.view} and proposes block ${short(o.block)} ${load(o)}, on top of ${short(o.parent)}.`,
    row: 0,
    rank: 1,
  },
  proposalHeard: {
    title: 'receives a proposal',
    lesson: 'The proposal arrives. The replica checks leader, certificate and parent before it votes.',
    tell: (o) => `The proposal of ${nameOf(o.other)} for view ${o.view} reaches ${nameOf(o.replica)}: block ${short(o.block)} ${load(o)}.`,
    row: 1,
    rank: 0,
  },
  voted: {
    title: 'votes',
    lesson: 'A signed approval, stored before it is sent to the leader that collects the votes. A replica signs one per view and phase, '
      + 'but may send copies to others, for example if the certificate is late.',
    tell: (o) => {
      const vote = `its ${inPhase(o.phase)}vote for block ${short(o.block)} of view ${o.view}`;
      return `${nameOf(o.replica)} sends ${o.isCopy ? 'a copy of ' : ''}${vote} to ${nameOf(o.other)}.`;
    },
    row: 0,
    rank: 0,
  },
  voteHeard: {
    title: 'receives a vote',
    lesson: 'A vote arrives at a replica that collects them, usually the next leader.',
    tell: (o) => `The ${inPhase(o.phase)}vote of ${nameOf(o.other)} for view ${o.view} reaches ${nameOf(o.replica)}.`,
    row: 1,
    rank: 0,
  },
  certified: {
    title: 'forms a quorum certificate (QC)',
    lesson: 'Votes of a quorum, n-f of n, become one proof. Two quorums share an honest replica, so no other block of this view can get one.',
    tell: (o) => `${nameOf(o.replica)} has a quorum's ${inPhase(o.phase)}votes and combines them: the ${inPhase(o.phase)}certificate of block ${short(o.block)}, view ${o.view}.`,
    row: 2,
    rank: 1,
  },
  locked: {
    title: 'locks',
    lesson: 'From now on the replica does not vote for blocks that conflict with this one, unless a later certificate shows that a quorum did not lock it.',
    tell: (o) => `${nameOf(o.replica)} locks block ${short(o.block)} of view ${o.view}: it will not vote for conflicting blocks.`,
    row: 3,
    rank: 0,
  },
  committed: {
    title: 'commits',
    lesson: 'The consecutive certificates above the block prove that no quorum can ever choose another. The block is final, and its commands are executed.',
    tell: (o) => `${nameOf(o.replica)} commits block ${short(o.block)} of view ${o.view} and its ancestors, ${many(o.count, 'command')} in total.`,
    row: 3,
    rank: 1,
  },
  timedOut: {
    title: 'times out',
    lesson: 'The view lasted too long. The replica stops voting in it. Timeouts affect only speed: safety does not depend on them.',
    tell: (o) => `The timer of ${nameOf(o.replica)} for view ${o.view} expires: no certificate arrived.`,
    row: 0,
    rank: 2,
  },
  complained: {
    title: 'complains',
    lesson: 'A signed "I give up this view", with the highest certificate the replica knows. It goes to the next leader other than the '
      + 'sender itself, and may go to later leaders too.',
    tell: (o) => `${nameOf(o.replica)} complains about view ${o.view} to ${nameOf(o.other)}.`,
    row: 0,
    rank: 2,
  },
  complaintHeard: {
    title: 'receives a complaint',
    lesson: 'One complaint could come from a faulty replica. Among f+1 complaints at least one is honest, so a replica that receives f+1 complains too.',
    tell: (o) => `The complaint of ${nameOf(o.other)} about view ${o.view} reaches ${nameOf(o.replica)}.`,
    row: 1,
    rank: 1,
  },
  gaveUp: {
    title: 'forms a timeout certificate (TC)',
    lesson: 'Complaints of a quorum become one proof that the view is over. A replica that has it may enter the next view, and sends it to all others.',
    tell: (o) => `${nameOf(o.replica)} has a quorum's complaints and combines them: the timeout certificate of view ${o.view}.`,
    row: 2,
    rank: 2,
  },
  viewChanged: {
    title: 'changes the view',
    lesson: 'With a timeout certificate the replica leaves the view that failed, and follows the next leader.',
    tell: (o) => `${nameOf(o.replica)} leaves view ${o.view - 1} with a timeout certificate and enters view ${o.view}, which ${nameOf(o.other)} leads.`,
    row: 0,
    rank: 2,
  },
  started: {
    title: 'starts',
    lesson: 'The replica starts from its disk, which records its signatures, its lock and its committed blocks.',
    tell: (o) => `${nameOf(o.replica)} starts in view ${o.view}.`,
    row: 0,
    rank: 2,
  },
  refused: {
    title: 'refuses',
    lesson: 'An input was stale, invalid or not allowed, and was dropped. This is normal for late messages.',
    tell: (o) => `${nameOf(o.replica)} rejects an input of view ${o.view}${o.other == null ? '' : ` from ${nameOf(o.other)}`}.`,
    row: 1,
    rank: 0,
  },
  accused: {
    title: 'holds evidence',
    lesson: 'Two conflicting signatures, which prove to anyone that a replica is Byzantine.',
    tell: (o) => `${nameOf(o.replica)} holds proof that ${nameOf(o.other)} contradicted itself in view ${o.view}.`,
    row: 2,
    rank: 2,
  },
};
