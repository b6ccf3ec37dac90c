import { expect, test } from 'vitest';
import { warningFields } from '../../../src/notices/notice.ts';
import { problemsOf } from '../../../src/ui/overview/problems.ts';
import { missingVotersWarning } from '../../../src/replica/peers/missing-voters.ts';
import { diskWarning } from '../../../src/replica/capacity/disk-pressure.ts';
import { memberWith, statusWith } from '../kit/status.ts';

const voter = { role: 'voter', incarnation: 'a', peerUrl: '', clientUrl: '' } as const;
const membership = {
  clusterId: 'c',
  epoch: 1,
  members: [1, 2, 3].map((id) => ({ ...voter, id })),
  quorums: { phase1: 2, phase2: 2 },
};

test('what the members tell is not told again by a warning of the server', () => {
  const warnings = [
    missingVotersWarning(membership, { silent: new Set([3]), suspect: new Set([2]) }),
    missingVotersWarning(membership, { silent: new Set([2, 3]), suspect: new Set() }),
    diskWarning('low'),
    diskWarning('full'),
  ].filter((text) => text !== undefined);
  expect(warnings).toHaveLength(4);
  const members = [
    memberWith(1, { disk: 'low' }),
    memberWith(2, { role: 'suspect' }),
    memberWith(3, { reachable: false }),
  ];
  expect(
    problemsOf(
      statusWith({
        members,
        ...warningFields(warnings.map((one) => ({ ...one, text: 'reworded' }))),
      }),
    ),
  ).toEqual([
    { type: 'low', replica: 1 },
    { type: 'suspect', replica: 2 },
    { type: 'silent', replica: 3, host: '10.0.0.3' },
  ]);
});
