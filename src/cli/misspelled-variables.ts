/** Catches typos like `SYNOD_ENDPOINT`, which would silently send commands to the local cluster. */
import { nearestName } from '../config/nearest-name.ts';

const KNOWN = ['ENDPOINTS', 'CONTEXT', 'TIMEOUT', 'TOKEN_FILE', 'CACERT', 'CERT', 'CERT_KEY'];

/** Warns of likely typos in `SYNOD_*` names. Other unknown names may be a replica's settings. */
export function variableWarnings(environment: NodeJS.ProcessEnv): readonly string[] {
  return Object.keys(environment).flatMap((variable) => {
    const [, name] = /^SYNOD_(.+)/.exec(variable) ?? [];
    const meant = name === undefined ? undefined : nearestName(name, KNOWN);
    if (meant === undefined || environment[`SYNOD_${meant}`] !== undefined) return [];
    return `Warning: ${variable} has no effect; did you mean SYNOD_${meant}?`;
  });
}
