/**
 * The lines of the protocol that the course quotes. The build looks up their line numbers
 * (`scripts/bundle-ui.mjs`), and a test checks that each occurs exactly once in its file.
 */
export interface SourceLine {
  readonly file: string;
  readonly code: string;
}

function at(file: string, code: string): SourceLine {
  return { file: `src/paxos/${file}`, code };
}

export const SOURCE_LINES = {
  newBallot: at('single-decree/proposer.ts', 'proposer.round += 1;'),
  repeat: at(
    'single-decree/proposer.ts',
    'const missing = attempt.to.filter((id) => !answered.has(id));',
  ),
  oldAnswer: at(
    'single-decree/proposer.ts',
    'if (!isSame(message.ballot, attempt.ballot)) return [];',
  ),
  countPromises: at(
    'single-decree/proposer.ts',
    'if (promises.size < majorities(proposer.acceptors.length).phase1) return [];',
  ),
  chooseValue: at(
    'single-decree/proposer.ts',
    'const value = inheritedFrom(promises.values())?.value ?? proposer.value;',
  ),
  countVotes: at(
    'single-decree/proposer.ts',
    'if (voters.size < majorities(proposer.acceptors.length).phase2) return [];',
  ),
  proposerLearns: at(
    'single-decree/proposer.ts',
    "proposer.attempt = { phase: 'done', ballot, value };",
  ),
  giveUp: at(
    'single-decree/proposer.ts',
    "proposer.attempt = { phase: 'preempted', ballot, promised };",
  ),
  proposerRecord: at('single-decree/proposer.ts', 'export interface ProposerRecord {'),
  promise: at(
    'single-decree/acceptor.ts',
    'const write = change(acceptor, { ...acceptor.record, promised: ballot });',
  ),
  refusePrepare: at(
    'single-decree/acceptor.ts',
    'if (!mayPromise(acceptor.record.promised, ballot)) return reject(acceptor, ballot);',
  ),
  accept: at(
    'single-decree/acceptor.ts',
    'const write = change(acceptor, { promised: ballot, accepted: { ballot, value } });',
  ),
  refuseAccept: at(
    'single-decree/acceptor.ts',
    'if (!mayAccept(acceptor.record.promised, ballot)) return reject(acceptor, ballot);',
  ),
  repeatVote: at(
    'single-decree/acceptor.ts',
    "return [send(acceptor, from, { type: 'accepted', ...accepted })];",
  ),
  noVote: at('single-decree/acceptor.ts', 'if (accepted === undefined) return [];'),
  acceptorRecord: at('single-decree/acceptor.ts', 'export interface AcceptorRecord {'),
  learnerCounts: at(
    'single-decree/learner.ts',
    'if (tally.voters.size < majorities(learner.acceptors.length).phase2) return [];',
  ),
  learnerLearns: at('single-decree/learner.ts', 'learner.learned = { ballot, value };'),
  learnerKnows: at('single-decree/learner.ts', 'if (learner.learned !== undefined) return [];'),
  learnerAsks: at('single-decree/learner.ts', 'return learner.acceptors.map((id) => {'),
  anyLoss: at(
    'single-decree/messages.ts',
    '* Any message may be lost, duplicated, delayed or reordered, but none is forged. An answer names',
  ),
  backOff: at(
    'single-decree/effects.ts',
    '* clock and randomness: at once, after a fixed delay (which makes a livelock last), after a random',
  ),
  logCampaign: at('phase1.ts', 'from: core.learner.chosenUpTo + 1,'),
  logPromise: at('acceptor.ts', 'answerPrepare(context, from, message);'),
  logRefusePrepare: at(
    'acceptor.ts',
    'if (isRefused || !mayPromise(core.acceptor.promised, message.ballot)) {',
  ),
  logCountPromises: at(
    'phase1.ts',
    'if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;',
  ),
  logOldPromise: at(
    'phase1.ts',
    "if (role.name !== 'candidate' || !isSame(role.ballot, message.ballot)) return;",
  ),
  logOwnNoop: at(
    'phase2.ts',
    'if (role.stop === undefined) proposeCommand(context, role, noop(context, ballot));',
  ),
  logInherit: at(
    'phase2.ts',
    'const command = inherited.get(role.nextSlot)?.command ?? noop(context, ballot);',
  ),
  logPropose: at('phase2.ts', 'const slot = role.nextSlot;'),
  logAccept: at('acceptor.ts', 'isNews = accept(context, message);'),
  logRefuseAccept: at('acceptor.ts', 'if (!mayAccept(core.acceptor.promised, message.ballot)) {'),
  logCountVotes: at('phase2.ts', 'entry.chosen = isPhase2Quorum(core.membership, entry.votes);'),
  logExecute: at(
    'learner.ts',
    "context.effects.push({ type: 'chosen', slot, command: entry.command });",
  ),
  logStepDown: at('phase1.ts', "stepDown(context, roleCause('higher_promise'));"),
  logHeartbeat: at(
    'leadership/heartbeats.ts',
    'if (hearHeartbeat(context, message)) answerHeartbeat(context, from, message);',
  ),
  logCheck: at(
    'leadership/pre-vote.ts',
    'granted: !isSticky(core, from) && !isBoundByLeaderLease(context, from),',
  ),
  logTick: at('leadership/ticks.ts', 'election.ticksSinceLeader += 1;'),
  logFetch: at('catch-up/fetches.ts', 'for (const proposal of proposals ?? []) {'),
  shareVote: at(
    'shared-votes/sharing.ts',
    'role.sharedUpTo = Math.max(role.sharedUpTo, vote.slot);',
  ),
  followerCounts: at(
    'shared-votes/tally.ts',
    'if (!isPhase2Quorum(membership, voted)) return false;',
  ),
  readBound: at(
    'reads/read-bound.ts',
    "return Math.max(learner.chosenUpTo, role.name === 'leader' ? role.sharedUpTo : 0);",
  ),
  askReadIndex: at('reads/read-index.ts', 'sendNow(context, leader, requestOf(core, nonce));'),
  refuseRead: at(
    'reads/read-index.ts',
    "if (role.name !== 'leader') return sendNow(context, from, refusal(core, nonce));",
  ),
  confirmLeader: at('reads/read-index.ts', "type: 'leaderConfirmed',"),
  countConfirmations: at(
    'reads/read-index.ts',
    'if (!isPhase2Quorum(core.membership, round.confirmed)) return;',
  ),
  logFetchFirst: at('phase1.ts', 'if (learner.chosenUpTo < horizon) {'),
  recovered: at('core-state.ts', 'export interface Recovered {'),
  lostWrites: { file: 'src/repair/rejoin-rules.ts', code: 'return sequence < witnessed;' },
  mayVote: at('lost-votes/suspect.ts', 'return core.isNamed && !core.isSuspect;'),
  countVoters: at(
    'membership.ts',
    "if (member.role === 'voter' && ids.has(member.id)) count += 1;",
  ),
  proposeStop: at(
    'reconfiguration/epochs.ts',
    "proposeCommand(context, core.role, { type: 'stop', timeMs: clusterTimeMs(context), membership });",
  ),
  nothingAboveStop: at('additions/in-phase2.ts', 'if (role.stop !== undefined) return false;'),
  endEpoch: at(
    'reconfiguration/stops.ts',
    'core.ended = { slot, membership: command.membership };',
  ),
  otherEpoch: at(
    'core.ts',
    'if (message.epoch < epoch) return answerEnded(context, from, message);',
  ),
  assertion: {
    file: 'src/runtime/assert.ts',
    code: 'if (!condition) throw new AssertionFailed(message);',
  },
} as const;
