/**
 * A directed world in which a write of the log never completes, while the rest of the disk works.
 * Random faults hardly get there, because a simulated disk completes its operations in order.
 *
 * A deposed leader applies a slot for which its log still holds its own proposal. A peer asks it
 * for that slot, and then its power fails.
 */
import { type DirectedWorld, without } from './director.ts';

/** Long enough to catch up and to flush the state. */
const STUCK_MS = 700;

export const STUCK_LOG: DirectedWorld = {
  plan: { replicas: 5 },
  run(director) {
    const { clients, network, replicas } = director.world;
    const former = director.settle(replicas);
    const laggard = director.random.pick(without(replicas, former));
    const others = without(replicas, former, laggard);
    director.wait(STUCK_MS);
    laggard.crash('kill');
    director.isolate(former);
    clients.write(former, () => undefined);
    director.write(director.settle(others));
    const { log } = former.disk;
    const write = log.write.bind(log);
    log.write = () => undefined;
    network.cut(others.map(({ id }) => [id, laggard.id]));
    laggard.start();
    director.wait(STUCK_MS);
    former.crash();
    log.write = write;
    former.start();
  },
};
