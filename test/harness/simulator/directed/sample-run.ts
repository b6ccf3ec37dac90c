/** The directed world that the web UI shows as its sample of a recorded run. */
import { type DirectedWorld, without } from './director.ts';

export const SAMPLE_ENDS = 'the story of the sample ends';

/** The leader crashes between two writes. Another replica takes over, and the first catches up. */
export const LEADER_CRASHES: DirectedWorld = {
  plan: {},
  run(director) {
    const { record, replicas } = director.world;
    const former = director.settle(replicas);
    director.write(former);
    director.settle(replicas);
    former.crash('kill');
    director.write(director.settle(without(replicas, former)));
    former.start();
    director.settle(replicas);
    record('phase', SAMPLE_ENDS);
  },
};
