/** The errors for changes of backup destinations. */
import { MAX_DESTINATIONS } from '../../kv/last-backup.ts';
import { Problem } from '../problem.ts';

export function destinationRefusal(type: 'destinationAbsent' | 'tooManyDestinations'): Problem {
  return type === 'destinationAbsent'
    ? new Problem('destination_not_found', 'no destination has this name: /v1/cluster lists them')
    : new Problem(
        'too_many_destinations',
        `the cluster watches at most ${MAX_DESTINATIONS} destinations: remove one with "synod backup retire"`,
      );
}
