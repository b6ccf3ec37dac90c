/** Broken rules of Stateright's example, and what the explorer then reports. */
const SERVER = '../test/harness/explorer/paxos-example/server.ts';
export const SYSTEM = '../test/harness/explorer/paxos-example/example-system.ts';

export const EXAMPLE_BUGS = [
  {
    name: 'accepting without a look at the ballot',
    file: SERVER,
    find: 'return isBelow(message.ballot, state.ballot) ? undefined : accept(state, from, message);',
    replace: 'return accept(state, from, message);',
    shows: { verdict: 'violated', states: 27_989 },
  },
  {
    name: 'a quorum of all servers',
    file: SERVER,
    find: 'return Math.floor((peers.length + 1) / 2) + 1;',
    replace: 'return peers.length + 1;',
    shows: { verdict: 'complete', states: 973 },
  },
  {
    name: 'a promise that does not say what was accepted',
    file: SERVER,
    find: 'lastAccepted: accepted };',
    replace: 'lastAccepted: undefined };',
    shows: { verdict: 'violated', states: 15_156 },
  },
  {
    name: 'proposing the own value, whatever was accepted',
    file: SERVER,
    find: 'highest([...prepares.values()])?.proposal ?? state.proposal',
    replace: 'state.proposal ?? highest([...prepares.values()])?.proposal',
    shows: { verdict: 'violated', states: 15_264 },
  },
  {
    name: 'promising an equal ballot',
    file: SERVER,
    find: 'return isBelow(state.ballot, message.ballot) ? promise(state, from, message) : undefined;',
    replace:
      'return isBelow(message.ballot, state.ballot) ? undefined : promise(state, from, message);',
    shows: { verdict: 'complete', states: 33_788 },
  },
  {
    name: 'messages that stay under way',
    file: SYSTEM,
    find: 'network: withoutOne(state.network, action),',
    replace: 'network: withoutOne(state.network, -1),',
    shows: { verdict: 'limitReached', states: 100_000 },
  },
];
