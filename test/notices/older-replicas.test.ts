import { expect, test } from 'vitest';
import { because, notice, reasonFields } from '../../src/notices/notice.ts';
import { noticeOfText, reasonIn, reasonsIn } from '../../src/notices/older-replicas.ts';
import { NOTICE_CODES } from '../../src/levels/gates.ts';
import { parseSuspicion, suspicionText } from '../../src/storage/directory/directory-files.ts';
import type { MembershipOutcome, RequestedChange } from '../../src/transport/membership-request.ts';
import { MEMBERSHIP } from '../../src/transport/messages/membership-messages.ts';
import { CalmWorld, Pending } from '../replica/calm-world.ts';

const stranger = notice('stranger', { replica: 4 });
const lost = notice('directory_lost', { replica: 3 });
const refuser = { replica: 1, clusterId: '1'.repeat(32) };

// A failure means that a text was reworded on which older replicas and CLIs rely.
test.each([
  ...(
    [
      'no_leader',
      'closing',
      'in_doubt',
      'disk_hung',
      'too_far_behind',
      'behind',
      'unheard',
      'no_spare_for_writes',
      'no_spare_for_elections',
      'change_overtaken',
      'leader_heard',
      'leader_silent',
      'leader_disconnected',
      'campaign_timed_out',
      'higher_promise',
      'quorum_lost',
    ] as const
  ).map((code) => notice(code)),
  notice('removed', { epoch: 12 }),
  notice('catching_up', { slot: 1, goal: 9 }),
  notice('suspect', { cause: notice('log_behind_witness', { sequence: 5, witnessed: 6 }) }),
  notice('suspect', { cause: notice('log_write_failed', { detail: 'EIO; twice' }) }),
  notice('log_behind_peer', { sequence: 5, replica: 2, witnessed: 6 }),
  notice('log_lacks_command', { slot: 7 }),
  notice('refused_until_added', { ...refuser, cause: stranger }),
  notice('refused_until_replaced', { ...refuser, cause: lost, command: 'synod members replace' }),
  notice('member_silent', { replica: 4, peerUrl: 'http://d:7601' }),
  notice('cluster_would_stop', { voters: [1, 2], reachable: [], needed: 2 }),
  notice('upgrade_ready', { level: 5, newest: 6 }),
  notice('upgrade_blocked', { level: 5, newest: 6, cause: notice('other', { detail: 'a; b' }) }),
  notice('token_expired', { name: '007' }),
  notice('old_secret_expired', { name: 'web' }),
  notice('overtaken', { ballot: '3.1' }),
  notice('epoch_began', { epoch: 2 }),
  notice('other', { detail: 'something else' }),
])('$code and its values are found from the text alone', (told) => {
  expect(noticeOfText(told.text)).toEqual(told);
});

test('a missing right is recognized by its old text, and older CLIs recognize the new one', () => {
  const old = 'the rules of this token do not allow this request: GET /v1/access/self lists them';
  expect(noticeOfText(old).code).toBe('right_missing');
  const { text } = notice('right_missing', { right: 'write keys:a' });
  expect(noticeOfText(text).code).toBe('right_missing');
});

test('a code counts for more than the text beside it', () => {
  const reasonCode = notice('closing', {}, 'no leader is known');
  expect(reasonIn(because(reasonCode))).toEqual(reasonCode);
  expect(reasonsIn(reasonFields([reasonCode]))).toEqual([reasonCode]);
});

test('suspect.json has the code only from level 7', () => {
  const cause = notice('log_damaged', { detail: 'a checksum is wrong' });
  expect(parseSuspicion('', suspicionText(cause, NOTICE_CODES))).toEqual(cause);
  expect(JSON.parse(suspicionText(cause, NOTICE_CODES - 1)).content).toEqual({
    reason: cause.text,
  });
});

/** What a follower gets from the leader for a dry run, through the wire format. */
function relayed(order: RequestedChange, version?: string): MembershipOutcome {
  const world = new CalmWorld(3, {}, 0, version).start();
  world.runMs(1_000);
  const pending = new Pending<MembershipOutcome>();
  world.host(world.followers[0] ?? 0).changeMembership(order, true, (one) => pending.settle(one));
  world.answered(pending);
  const sent = String(MEMBERSHIP.encodeResponse('n', pending.answer, Infinity));
  return MEMBERSHIP.parseResponse(JSON.parse(sent), 'n', { order, dryRun: true, remainingMs: 0 });
}

test.each([
  [{ type: 'remove', id: 9 }, { reasonCode: { code: 'not_a_member', values: { replica: 9 } } }],
  [
    { type: 'quorums', quorums: { phase1: 1, phase2: 3 } },
    { report: { warningCodes: [{ code: 'no_spare_for_writes' }] } },
  ],
] as const)('the leader answers $type with codes only from level 7', (order, coded) => {
  expect(relayed(order)).toMatchObject(coded);
});
