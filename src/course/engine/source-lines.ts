/**
 * The lines of the protocol that the web UI points to. A test finds each of them in the source, and
 * fails if one has moved: `SYNOD_GOLDEN=write npx vitest run --project unit test/course/engine`
 * writes the new numbers.
 */
export interface SourceLine {
  readonly file: string;
  readonly line: number;
  readonly code: string;
}

function at(file: string, line: number, code: string): SourceLine {
  return { file: `src/paxos/${file}`, line, code };
}

export const SOURCE_LINES = {
  newBallot: at('single-decree/proposer.ts', 100, 'proposer.round += 1;'),
  repeat: at(
    'single-decree/proposer.ts',
    125,
    'const missing = attempt.to.filter((id) => !answered.has(id));',
  ),
  oldAnswer: at(
    'single-decree/proposer.ts',
    139,
    'if (!isSame(message.ballot, attempt.ballot)) return [];',
  ),
  countPromises: at(
    'single-decree/proposer.ts',
    167,
    'if (promises.size < majorities(proposer.acceptors.length).phase1) return [];',
  ),
  chooseValue: at(
    'single-decree/proposer.ts',
    168,
    'const value = inheritedFrom(promises.values())?.value ?? proposer.value;',
  ),
  countVotes: at(
    'single-decree/proposer.ts',
    195,
    'if (voters.size < majorities(proposer.acceptors.length).phase2) return [];',
  ),
  proposerLearns: at(
    'single-decree/proposer.ts',
    196,
    "proposer.attempt = { phase: 'done', ballot, value };",
  ),
  giveUp: at(
    'single-decree/proposer.ts',
    211,
    "proposer.attempt = { phase: 'preempted', ballot, promised };",
  ),
  proposerRecord: at('single-decree/proposer.ts', 17, 'export interface ProposerRecord {'),
  promise: at(
    'single-decree/acceptor.ts',
    75,
    'const write = change(acceptor, { ...acceptor.record, promised: ballot });',
  ),
  refusePrepare: at(
    'single-decree/acceptor.ts',
    73,
    'if (!mayPromise(acceptor.record.promised, ballot)) return reject(acceptor, ballot);',
  ),
  accept: at(
    'single-decree/acceptor.ts',
    85,
    'const write = change(acceptor, { promised: ballot, accepted: { ballot, value } });',
  ),
  refuseAccept: at(
    'single-decree/acceptor.ts',
    82,
    'if (!mayAccept(acceptor.record.promised, ballot)) return reject(acceptor, ballot);',
  ),
  repeatVote: at(
    'single-decree/acceptor.ts',
    98,
    "return [send(acceptor, from, { type: 'accepted', ...accepted })];",
  ),
  noVote: at('single-decree/acceptor.ts', 97, 'if (accepted === undefined) return [];'),
  acceptorRecord: at('single-decree/acceptor.ts', 25, 'export interface AcceptorRecord {'),
  learnerCounts: at(
    'single-decree/learner.ts',
    63,
    'if (tally.voters.size < majorities(learner.acceptors.length).phase2) return [];',
  ),
  learnerLearns: at('single-decree/learner.ts', 64, 'learner.learned = { ballot, value };'),
  learnerKnows: at('single-decree/learner.ts', 40, 'if (learner.learned !== undefined) return [];'),
  learnerAsks: at('single-decree/learner.ts', 45, 'return learner.acceptors.map((id) => {'),
  anyLoss: at(
    'single-decree/messages.ts',
    14,
    '* Any message may be lost, duplicated, delayed or reordered, but none is forged. An answer names',
  ),
  backOff: at(
    'single-decree/effects.ts',
    32,
    '* clock and randomness: at once, after a fixed delay (which makes a livelock last), after a random',
  ),
  logCampaign: at('campaign.ts', 165, 'from: core.learner.chosenUpTo + 1,'),
  logPromise: at('voting.ts', 52, 'answerPrepare(context, from, message);'),
  logRefusePrepare: at(
    'voting.ts',
    45,
    'if (isRefused || !mayPromise(core.acceptor.promised, message.ballot)) {',
  ),
  logCountPromises: at(
    'campaign.ts',
    245,
    'if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;',
  ),
  logOldPromise: at(
    'campaign.ts',
    215,
    "if (role.name !== 'candidate' || !isSame(role.ballot, message.ballot)) return;",
  ),
  logOwnNoop: at(
    'leader.ts',
    83,
    'if (role.stop === undefined) proposeCommand(context, role, noop(context, ballot));',
  ),
  logInherit: at(
    'leader.ts',
    80,
    'const command = inherited.get(role.nextSlot)?.command ?? noop(context, ballot);',
  ),
  logPropose: at('leader.ts', 154, 'const slot = role.nextSlot;'),
  logAccept: at('voting.ts', 69, 'const isNews = isHere && accept(context, message);'),
  logRefuseAccept: at('voting.ts', 61, 'if (!mayAccept(core.acceptor.promised, message.ballot)) {'),
  logCountVotes: at('leader.ts', 206, 'if (!isPhase2Quorum(core.membership, entry.votes)) return;'),
  logExecute: at(
    'learner.ts',
    65,
    "context.effects.push({ type: 'chosen', slot, command: entry.command });",
  ),
  logStepDown: at('campaign.ts', 294, "stepDown(context, 'a higher ballot was promised');"),
  logHeartbeat: at(
    'voting.ts',
    98,
    'if (hearHeartbeat(context, message)) answerHeartbeat(context, from, message);',
  ),
  logCheck: at(
    'voting.ts',
    34,
    'granted: !isSticky(core, from) && !isBoundByLease(context, from),',
  ),
  logTick: at('campaign.ts', 32, 'election.ticksSinceLeader += 1;'),
  logFetch: at('catch-up.ts', 60, 'for (const proposal of proposals ?? []) {'),
  assertion: at('assert.ts', 8, 'if (!condition) throw new AssertionFailed(message);'),
} as const;
