/** An operator takes the next replica away once this one is ready, so it must have its vote then. */
import { expect, test } from 'vitest';
import { GrpcGate } from '../../src/etcd/listener/grpc-gate.ts';
import { RELEASED_VERSION } from '../harness/simulator/replica/released-shapes.ts';
import { CalmWorld, put } from '../replica/calm-world.ts';

test('volumes can be replaced in turn, each as soon as the replica before is ready', () => {
  const world = new CalmWorld(3, {}, 0, undefined, { autoRejoin: true }).start();
  world.answered(world.write(1, put('kept')));
  for (const id of [3, 2, 1, 3, 2, 1]) {
    world.replica(id).loseDisk();
    world.replica(id).start();
    world.untilReady([id]);
  }
  expect(world.answered(world.write(1, put('after')))).toMatchObject([{ type: 'applied' }]);
  expect(world.store(1).item('kept')).toBeDefined();
});

test.each([
  ['joining', RELEASED_VERSION, 'voter'],
  ['joining', undefined, 'voter'],
  ['nonVoting', undefined, 'nonVoting'],
] as const)(
  'a %s member (version %s) is ready, and takes gRPC, as a %s',
  (added, version, role) => {
    const world = new CalmWorld(3, {}, 1, version).start();
    world.add(4, added);
    const replica = world.host(4);
    const gate = new GrpcGate({ replica, clock: world.time, warn() {}, onClosed() {} });
    world.until(() => gate.isOpen, 'open gate');
    expect(replica.status()).toMatchObject({ ready: true, members: [{}, {}, {}, { role }] });
  },
);
