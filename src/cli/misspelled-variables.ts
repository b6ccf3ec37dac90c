/** With `SYNOD_ENDPOINT`, a command would go to a cluster on this machine, and say nothing. */
import { nearestName } from '../config/nearest-name.ts';

const KNOWN = ['ENDPOINTS', 'CONTEXT', 'TIMEOUT', 'TOKEN_FILE', 'CACERT', 'CERT', 'CERT_KEY'];

/** Only warns, and only of names that are close: the shell may also have the settings of a replica. */
export function variableWarnings(environment: NodeJS.ProcessEnv): readonly string[] {
  return Object.keys(environment).flatMap((variable) => {
    const [, name] = /^SYNOD_(.+)/.exec(variable) ?? [];
    const meant = name === undefined ? undefined : nearestName(name, KNOWN);
    if (meant === undefined || environment[`SYNOD_${meant}`] !== undefined) return [];
    return `Warning: ${variable} has no effect; did you mean SYNOD_${meant}?`;
  });
}
