/** The loop around the core: requests, forwarded commands, reads, and rejoining. */
import type { Mutant } from '../mutant.ts';
import { CALM, CHANGING_MEMBERS, OVERLAPPING_READS } from '../plans.ts';

export const REPLICA: readonly Mutant[] = [
  {
    id: 'O20',
    priority: 'P0',
    title: 'a finished write also releases the effects that wait for the next one',
    expected: ['I6'],
    mutations: [
      {
        file: 'replica/log/group-commit.ts',
        find: '    this.#held = held.filter(({ after }) => after > upTo);',
        replace: '    this.#held = [];',
      },
      {
        file: 'replica/log/group-commit.ts',
        find: 'for (const { after, release } of held) if (after <= upTo) release();',
        replace: 'for (const { release } of held) release();',
      },
    ],
    hints: [2],
  },
  {
    id: 'O21',
    priority: 'P0',
    title: 'a request that expires after it was proposed is reported as not applied',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/pending-writes.ts',
        find: "this.settle(request, { type: 'unknown', reason: 'deadline' });",
        replace: "this.settle(request, { type: 'notApplied', reason: 'deadline' });",
      },
    ],
    hints: [3],
  },
  {
    id: 'O22',
    priority: 'P0',
    title: 'a write is submitted again too early: as soon as its leader is lost',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/proposer.ts',
        find: '    if (!isNew) return;',
        replace: `    if (!isNew) return;
    const lost = this.#leader === self ? 'log' : this.#leader;
    for (const one of writes.all) if (one.sent && one.sent.to === lost) writes.submitAgain(one);`,
      },
    ],
    hints: [10],
  },
  {
    id: 'O23',
    priority: 'P0',
    title: 'a forwarded command that arrives twice is proposed twice',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: 'if (!this.#filter.take(id)) {',
        replace: 'if (this.#filter.refusalOf(id) !== undefined) {',
      },
    ],
    hints: [3],
  },
  {
    id: 'O24',
    priority: 'P0',
    title: 'a leader accepts forwarded commands that were meant for an earlier ballot',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: "if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;",
        replace: "if (role.name !== 'leader') return;",
      },
    ],
    plan: { ...CALM, transferEveryMs: 80, duplication: 0.3, duplicateMs: 500 },
    hints: [1],
  },
  {
    id: 'O25',
    priority: 'P0',
    title:
      'a leader that does not know the outcome of a forwarded command reports it as not applied',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/forwarding.ts',
        find: "if (request?.sent?.to !== from || outcome.type === 'unknown') return;",
        replace: `if (request?.sent?.to !== from) return;
    if (outcome.type === 'unknown') {
      return writes.settle(request, { type: 'notApplied', reason: 'overloaded' });
    }`,
      },
    ],
    hints: [20],
  },
  {
    id: 'O26',
    priority: 'P0',
    title: 'when the leader is lost, even commands that were already sent are refused',
    expected: ['I14'],
    mutations: [
      {
        file: 'replica/writes/pending-writes.ts',
        find: '      if (request.sent === undefined && isMeant(request)) {',
        replace: '      if (isMeant(request)) {',
      },
    ],
    hints: [3],
  },
  {
    id: 'O27',
    priority: 'P0',
    title: 'command ids start again after a restart',
    expected: ['I14'],
    mutations: [
      {
        file: 'host/lifecycle.ts',
        find: 'bootNonce: drawHex(drawInteger, 16),',
        replace: "bootNonce: String(options.self).padStart(16, '0'),",
      },
    ],
    hints: [3],
  },
  {
    id: 'O28',
    priority: 'P1',
    title: 'the nonces of reads start again after a restart',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'host/lifecycle.ts',
        find: 'firstNonce: drawInteger(52),',
        replace: 'firstNonce: 0,',
      },
    ],
    hints: [55],
  },
  {
    id: 'O29',
    priority: 'P0',
    title: 'a read joins a confirmation of its replica that is already in progress',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'replica/reads/pending-reads.ts',
        find: '    else this.#arrived.push(request);',
        replace: `    else if (this.#confirmation === undefined) this.#arrived.push(request);
    else this.#confirmation = { ...this.#confirmation, requests: [...this.#confirmation.requests, request] };`,
      },
    ],
    plan: OVERLAPPING_READS,
    hints: [1],
  },
  {
    id: 'O30',
    priority: 'P0',
    title: 'a read does not wait until its index is applied',
    expected: ['I15', 'I16'],
    mutations: [
      {
        file: 'replica/reads/pending-reads.ts',
        find: 'waiting.readIndex <= appliedUpTo && waiting',
        replace: 'waiting',
      },
    ],
    hints: [5],
  },
  {
    id: 'O31',
    priority: 'P0',
    title: 'a peer that catches up receives accepted slots, not only chosen ones',
    expected: ['I11'],
    mutations: [
      {
        file: 'replica/log/serve-chosen.ts',
        find: 'slot <= core.learner.chosenUpTo; slot += 1',
        replace: 'slot <= core.acceptor.highestSlot; slot += 1',
      },
    ],
    hints: [3],
  },
  {
    id: 'O32',
    priority: 'P0',
    title: 'a peer that catches up receives slots whose last record is not durable yet',
    expected: ['I11'],
    mutations: [
      {
        file: 'replica/log/serve-chosen.ts',
        find: 'const durableUpTo = loop.commit.settledUpTo(appliedUpTo, request.from);',
        replace: 'const durableUpTo = appliedUpTo;',
      },
    ],
    plan: { directed: 'stuckLog' },
    hints: [1],
  },
  {
    id: 'O33',
    priority: 'P0',
    title: 'every replica creates a cluster, not only the founder',
    expected: ['I20', 'I22'],
    mutations: [
      {
        file: 'host/bootstrap.ts',
        find: 'if (self !== this.#founder || this.#refusal !== undefined) return;',
        replace: 'if (self < this.#founder || this.#refusal !== undefined) return;',
      },
    ],
    hints: [11],
  },
  {
    id: 'O93',
    priority: 'P0',
    title:
      'a membership request that waits for another replica is never answered if its own shuts down',
    expected: ['L2'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: '    this.members.membershipRequests.close();\n',
        replace: '',
      },
    ],
    plan: {
      ...CHANGING_MEMBERS,
      closeEveryMs: 300,
      orderEveryMs: 10,
      crashEveryMs: 0,
      pauseEveryMs: 200,
      pauseMs: 500,
    },
    hints: [2],
  },
  {
    id: 'O94',
    priority: 'P1',
    title: 'the log does not record which of its gaps an installed state covers',
    expected: ['I1', 'I11', 'I12', 'I13'],
    mutations: [
      {
        file: 'storage/log/acceptor-log.ts',
        find: '    this.#database.write([{ key, value }], { sync: true }, done);',
        replace: '    if (key.length + value.length > 0) done(undefined);',
      },
    ],
    plan: { directed: 'unchosenLog' },
    hints: [1],
  },
  {
    id: 'O96',
    priority: 'P1',
    title: 'a suspect restarts under a membership that does not have its new incarnation',
    expected: ['L1', 'L4', 'L5'],
    mutations: [
      {
        file: 'repair/rejoin-rules.ts',
        find: ' || named === incarnation) return undefined;',
        replace: ') return undefined;',
      },
      {
        file: 'repair/rejoin-rules.ts',
        find: 'named === nextIncarnation()',
        replace: "named !== ''",
      },
    ],
    hints: [1],
  },
  {
    id: 'O97',
    priority: 'P1',
    title:
      'what a message reveals about a log is credited to the present incarnation, not to the sender',
    expected: ['I9'],
    mutations: [
      {
        file: 'replica/replica.ts',
        find: `    const sender = this.repair.lostWrites.senderOf(from);
    this.#loop.post(() => {`,
        replace: `    this.#loop.post(() => {
      const sender = this.repair.lostWrites.senderOf(from);`,
      },
    ],
    plan: { directed: 'interruptedRejoining' },
    hints: [16],
  },
  {
    id: 'O98',
    priority: 'P1',
    title: 'a suspect asks only once to rejoin, and waits forever if that message is lost',
    expected: ['L4'],
    mutations: [
      {
        file: 'repair/readmission.ts',
        find: '    if (this.#isAsking || nowMs - this.#askedAtMs < ASK_MS) return;',
        replace: '    if (this.#isAsking || this.#asked > 0 || nowMs < ASK_MS) return;',
      },
    ],
    plan: { directed: 'interruptedRejoining' },
    hints: [16],
  },
  {
    id: 'O123',
    priority: 'P1',
    title: 'a replica that lost its state only asks the peers that it knew at first',
    expected: ['L5'],
    mutations: [
      { file: 'host/peer-handlers.ts', find: '        this.#missedEpochs.tick();\n', replace: '' },
    ],
    plan: { directed: 'peersRejoined' },
    hints: [1],
  },
  {
    id: 'O128',
    priority: 'P1',
    title: 'a new membership is not sent to members that are silent',
    expected: ['L1', 'L4', 'L5'],
    mutations: [{ file: 'repair/missed-epochs.ts', find: '      this.#show();\n', replace: '' }],
    plan: { directed: 'peersReplaced' },
    hints: [1],
  },
];
