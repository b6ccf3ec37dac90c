/** How the user invokes the local cluster commands, so that hints can use the same form. */
export interface CalledAs {
  /** Whether `synod` is installed rather than run from a checkout. Affects where data is kept. */
  readonly isInstalled: boolean;
  readonly dev: string;
  readonly fault: string;
}

/** The command name for hints. A user who ran npx may not have `synod` on the PATH. */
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
