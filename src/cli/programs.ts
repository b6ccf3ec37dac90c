/** Commands that are programs of their own, and also have an npm script or a file in `scripts`. */

interface Program {
  /** Beside this folder, in the build. */
  readonly file: string;
}

const PROGRAMS: ReadonlyMap<string, Program> = new Map<string, Program>([
  ['serve', { file: '../main.js' }],
  ['dev', { file: '../../scripts/cluster.js' }],
  ['restore', { file: '../restore.js' }],
  ['recover', { file: '../recover.js' }],
  ['fault', { file: '../../scripts/fault.js' }],
  ['learn', { file: '../../scripts/learn.js' }],
]);

const SERVE_EXAMPLES = `Examples:
  synod serve --config replica-1.json
  synod serve --config replica-1.json --check
`;

export function isProgram(name: string): boolean {
  return PROGRAMS.has(name);
}

/** Resolves with false if the command is none of these. */
export async function startProgram([name = '', ...given]: readonly string[]): Promise<boolean> {
  const [topic = ''] = given;
  if (name === 'help' && isProgram(topic) && given.length === 1) {
    return startProgram([topic, '--help']);
  }
  const program = PROGRAMS.get(name);
  if (program === undefined) return false;
  if (name === 'serve' && given.some((word) => word === '--help' || word === '-h')) {
    const { describeConfig } = await import('../config/config.ts');
    const help = describeConfig().replace('npm start --', 'synod serve');
    process.stdout.write(`${help}\n\n${SERVE_EXAMPLES}`);
    return true;
  }
  // As with `node --disable-proto=delete`, which the npm scripts use: no JSON can change prototypes.
  Reflect.deleteProperty(Object.prototype, '__proto__');
  // The program finds its name in place of its file, for its messages.
  process.argv.splice(1, Infinity, `synod ${name}`, ...given);
  await import(new URL(program.file, import.meta.url).href);
  return true;
}
