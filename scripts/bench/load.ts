/**
 * Runs a load generator: `wrk`, or the built-in one. Both send the same requests, with evenly drawn
 * keys. Each client sends its next request when the previous one is answered. Only the built-in
 * generator knows gRPC and transactions.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import type { SystemName } from './system.ts';

export interface LoadSpec {
  readonly system: SystemName;
  /**
   * `transaction` puts `PUTS_PER_TRANSACTION` keys at once. `fill` puts each key once, in order, and
   * ignores `seconds`.
   */
  readonly operation: 'put' | 'get' | 'transaction' | 'fill';
  readonly url: string;
  /** The number of clients. Those of gRPC share connections. */
  readonly connections: number;
  readonly seconds: number;
  readonly keys: number;
  readonly valueBytes: number;
}

export interface LoadResult {
  /** A transaction counts as the puts in it, here and in the rates. */
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Responses with a status other than 2xx, and broken connections. */
  readonly failures: number;
  /** The generator's own processor time for each request, in microseconds. */
  readonly generatorUs: number;
}

export type Generator = 'wrk' | 'own';

/** Keys have 12 characters, so that their base64 needs no padding. */
export const KEY_PREFIX = 'k';
export const KEY_DIGITS = 11;

/** etcd allows 128 operations. */
export const PUTS_PER_TRANSACTION = 100;

/** Values are slices of this many random bytes, too many for a block of the store to compress. */
export const POOL_BYTES = 3 * 1024 * 1024;

const START_LIMIT_S = 30;
const FILL_LIMIT_S = 3_600;
const OUTPUT_LIMIT_BYTES = 1024 * 1024;
const MS_PER_S = 1_000;

const run = promisify(execFile);

export async function applyLoad(generator: Generator, spec: LoadSpec): Promise<LoadResult> {
  const isKnownToWrk = spec.operation === 'put' || spec.operation === 'get';
  const canUseWrk = isKnownToWrk && spec.system !== 'etcd-grpc';
  return generator === 'wrk' && canUseWrk ? withWrk(spec) : withBuiltIn(spec);
}

async function withBuiltIn(spec: LoadSpec): Promise<LoadResult> {
  const extension = import.meta.url.slice(import.meta.url.lastIndexOf('.'));
  const module = fileURLToPath(new URL(`./generator${extension}`, import.meta.url));
  const limitS = spec.operation === 'fill' ? FILL_LIMIT_S : spec.seconds + START_LIMIT_S;
  const { stdout } = await run(process.execPath, [module, JSON.stringify(spec)], {
    timeout: limitS * MS_PER_S,
    maxBuffer: OUTPUT_LIMIT_BYTES,
  });
  return resultOf(stdout);
}

async function withWrk(spec: LoadSpec): Promise<LoadResult> {
  const directory = mkdtempSync(join(tmpdir(), 'synod-bench-wrk-'));
  try {
    const script = join(directory, 'requests.lua');
    const pool = join(directory, 'pool');
    const bytes = randomBytes(POOL_BYTES);
    writeFileSync(pool, spec.system === 'etcd' ? bytes.toString('base64') : bytes);
    writeFileSync(script, wrkScript(spec, pool));
    const args = ['-t1', `-c${spec.connections}`, `-d${spec.seconds}s`, '-s', script, spec.url];
    const { stdout } = await run('wrk', ['--timeout', '10s', ...args], {
      timeout: (spec.seconds + START_LIMIT_S) * MS_PER_S,
      maxBuffer: OUTPUT_LIMIT_BYTES,
    });
    return resultOf(stdout);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The last line of both generators is JSON. */
function resultOf(output: string): LoadResult {
  const line = output.trim().split('\n').at(-1) ?? '';
  const parsed: unknown = JSON.parse(line);
  if (typeof parsed !== 'object' || parsed === null) throw new Error(`no result in: ${output}`);
  const numbers = new Map<string, unknown>(Object.entries(parsed));
  const take = (name: keyof LoadResult): number => {
    const value = numbers.get(name);
    if (typeof value !== 'number') throw new Error(`no ${name} in: ${line}`);
    return value;
  };
  return {
    requests: take('requests'),
    perSecond: take('perSecond'),
    p50Ms: take('p50Ms'),
    p99Ms: take('p99Ms'),
    maxMs: take('maxMs'),
    failures: take('failures'),
    generatorUs: take('generatorUs'),
  };
}

/** The Lua script with which `wrk` sends the requests and prints its result as one line of JSON. */
function wrkScript(spec: LoadSpec, poolFile: string): string {
  return `
local keys, valueBytes, poolBytes = ${spec.keys}, ${spec.valueBytes}, ${POOL_BYTES}
local file = assert(io.open(${JSON.stringify(poolFile)}, 'rb'))
local pool = file:read('*a')
file:close()
${spec.system === 'etcd' ? etcdRequests(spec) : synodRequests(spec)}
function init(args)
  math.randomseed(os.time())
end

function done(summary, latency, requests)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  local count = math.max(summary.requests, 1)
  print(string.format(
    '{"requests":%d,"perSecond":%.1f,"p50Ms":%.4f,"p99Ms":%.4f,"maxMs":%.3f,"failures":%d,"generatorUs":%.2f}',
    summary.requests, summary.requests * 1e6 / summary.duration, latency:percentile(50) / 1e3,
    latency:percentile(99) / 1e3, latency.max / 1e3, failed, os.clock() * 1e6 / count))
end
`;
}

function synodRequests(spec: LoadSpec): string {
  const path = `string.format('/v1/kv/${KEY_PREFIX}%0${KEY_DIGITS}d', math.random(0, keys - 1))`;
  if (spec.operation === 'get') {
    return `function request() return wrk.format('GET', ${path}) end`;
  }
  return `
local headers = { ['Content-Type'] = 'application/octet-stream' }
function request()
  local at = math.random(1, poolBytes - valueBytes)
  return wrk.format('PUT', ${path}, headers, string.sub(pool, at, at + valueBytes - 1))
end`;
}

/** Cuts values from the base64 of random bytes: groups of 4 characters, and then the rest. */
function etcdRequests(spec: LoadSpec): string {
  const route = spec.operation === 'get' ? 'range' : 'put';
  const rest = ['', 'Zg==', 'Zm8='][spec.valueBytes % 3] ?? '';
  return `
local digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
local function base64(text)
  return (text:gsub('...', function(three)
    local a, b, c = three:byte(1, 3)
    local n = a * 65536 + b * 256 + c
    local out = ''
    for shift = 18, 0, -6 do
      local i = math.floor(n / 2 ^ shift) % 64 + 1
      out = out .. digits:sub(i, i)
    end
    return out
  end))
end
local groups = math.floor(valueBytes / 3)
local last = math.floor(#pool / 4) - groups
local headers = { ['Content-Type'] = 'application/json' }
local names = {}
function request()
  local n = math.random(0, keys - 1)
  local key = names[n]
  if key == nil then
    key = base64(string.format('${KEY_PREFIX}%0${KEY_DIGITS}d', n))
    names[n] = key
  end
  local body = '{"key":"' .. key .. '"'
  if '${route}' == 'put' then
    local at = math.random(0, last - 1) * 4
    body = body .. ',"value":"' .. string.sub(pool, at + 1, at + groups * 4) .. '${rest}"'
  end
  return wrk.format('POST', '/v3/kv/${route}', headers, body .. '}')
end`;
}
