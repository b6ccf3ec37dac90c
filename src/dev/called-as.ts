/** How the user calls the commands for a local cluster, so that messages advise the same way. */
export interface CalledAs {
  /** `synod` keeps the data where the user is; a checkout has one folder for it. */
  readonly isInstalled: boolean;
  readonly dev: string;
  readonly fault: string;
}

/** Whoever started it with npx may not have it in the path. */
export const SYNOD = process.env['npm_command'] === 'exec' ? 'npx synod' : 'synod';

export const INSTALLED: CalledAs = {
  isInstalled: true,
  dev: `${SYNOD} dev`,
  fault: `${SYNOD} fault`,
};

export const CHECKOUT: CalledAs = {
  isInstalled: false,
  dev: 'npm run cluster',
  fault: 'scripts/fault',
};
