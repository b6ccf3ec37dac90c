/**
 * How the user calls the programs for a local cluster, for help and messages. `synod dev` and `synod
 * fault` run the same ones as `npm run cluster` and `scripts/fault`, from any folder.
 */
const isInstalled = process.argv[1]?.startsWith('synod ') === true;

/** Whoever started it with npx may not have it in the path. */
export const SYNOD = process.env['npm_command'] === 'exec' ? 'npx synod' : 'synod';
export const CLUSTER_COMMAND = isInstalled ? `${SYNOD} dev` : 'npm run cluster';
/** With options. npm passes them on only behind `--`. */
export const CLUSTER_WITH = isInstalled ? `${SYNOD} dev` : 'npm run cluster --';
export const FAULT = isInstalled ? `${SYNOD} fault` : 'scripts/fault';

/** `synod` keeps the data where the user is; in a checkout there is one folder for everything. */
export const IS_IN_ANY_FOLDER = isInstalled;
