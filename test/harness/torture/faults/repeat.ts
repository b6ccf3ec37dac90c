/** N9: repeated messages, some of them much later and in other streams, and reordered ones. */
import type { Fault, FaultContext } from '../fault.ts';
import { both, drawCopies, drawDisorder, makeBad } from './bad-links.ts';

export const REPEAT: Fault = {
  name: 'repeat',
  id: 'N9',
  title: 'Messages repeated 1 to 5 times, up to 60 s later; messages out of order',
  episode: (context) => makeBad(context, draw(context)),
};

function draw({ random }: FaultContext) {
  switch (random.between(1, 4)) {
    case 1:
      return drawCopies(random);
    case 2:
      return drawDisorder(random);
    default:
      return both(drawCopies(random), drawDisorder(random));
  }
}
