/** Manages the replicas' containers by running `docker compose` in the project folder. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { z } from 'zod';

/** A free-space watermark larger than any disk, which makes a replica treat its disk as full. */
export const FULL_BELOW_BYTES = String(2 ** 52);

const PROJECT_FOLDER = fileURLToPath(new URL('../../../..', import.meta.url));
const COMMAND_MS = 60_000;
const FIRST_PORT = 7600;
const PORTS_APART = 10;
const run = promisify(execFile);

const containerSchema = z.looseObject({
  ID: z.string(),
  Service: z.string(),
  State: z.string(),
  Publishers: z
    .array(z.looseObject({ TargetPort: z.number(), PublishedPort: z.number() }))
    .nullish(),
});

export interface Container {
  readonly id: number;
  /** Docker's id of the container. */
  readonly name: string;
  /** Docker's state for the container, such as `running`, `paused` or `exited`. */
  readonly state: string;
  readonly port: number;
}

/** Runs `docker compose` and returns its output. `environment` adds variables for its YAML file. */
export async function compose(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<string> {
  try {
    return await docker(['compose', ...args], environment);
  } catch (error) {
    if (await isInstalled()) throw error;
    throw new Error('docker compose is not installed on this machine', { cause: error });
  }
}

async function isInstalled(): Promise<boolean> {
  try {
    await docker(['compose', 'version']);
    return true;
  } catch {
    return false;
  }
}

async function docker(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<string> {
  const env = { ...process.env, ...environment };
  const options = { cwd: PROJECT_FOLDER, timeout: COMMAND_MS, env };
  const { stdout } = await run('docker', [...args], options);
  return stdout;
}

export async function containers(): Promise<readonly Container[]> {
  const output = (await compose(['ps', '--all', '--format', 'json'])).trim();
  if (output === '') return [];
  // Newer versions of Compose print one JSON object per line; older ones print an array.
  const text = output.startsWith('[') ? output : `[${output.split('\n').join(',')}]`;
  return z
    .array(containerSchema)
    .parse(JSON.parse(text))
    .flatMap(({ ID: name, Service: service, State: state, Publishers: published }) => {
      const id = Number(/^replica-(\d)$/.exec(service)?.[1] ?? 0);
      if (id === 0) return [];
      // A stopped container publishes no port, so fall back to the port in docker-compose.yml.
      const port = published?.find(({ PublishedPort: at }) => at > 0)?.PublishedPort;
      return [{ id, name, state, port: port ?? FIRST_PORT + PORTS_APART * (id - 1) }];
    })
    .toSorted((a, b) => a.id - b.id);
}

export async function containerOf(id: number): Promise<Container> {
  const found = (await containers()).find((container) => container.id === id);
  if (found === undefined) throw new Error(`replica ${id} does not have a container`);
  return found;
}

/**
 * Returns the replicas configured to simulate a full disk. A container's settings never change, so
 * `known` caches the result per container.
 */
export async function fullDisks(
  among: readonly Container[],
  known: Map<string, boolean> = new Map(),
): Promise<ReadonlySet<number>> {
  const names = among.map(({ name }) => name).filter((name) => !known.has(name));
  if (names.length > 0) {
    const settings = await docker(['inspect', '--format', '{{json .Config.Env}}', ...names]);
    const full = `"SYNOD_LIMITS_DISK_HARD_BYTES=${FULL_BELOW_BYTES}"`;
    const lines = settings.split('\n');
    names.forEach((name, index) => known.set(name, lines[index]?.includes(full) === true));
  }
  return new Set(among.flatMap(({ id, name }) => (known.get(name) === true ? [id] : [])));
}
