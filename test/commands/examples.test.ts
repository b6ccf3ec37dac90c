/** The examples in other languages. Go compiles its standard library first, which takes a while. */
import { expect, test } from 'vitest';
import { runProgram } from '../processes/launcher.ts';
import { sharedCluster } from '../support/cluster.ts';

const clusterOf = sharedCluster();
const OUTPUT = [
  'get: hello 世界',
  'compare and set: 2',
  'watch: put example/greeting hello 世界',
  'watch: put example/count 1',
  'watch: put example/count 2',
  'fence: stale_fence',
];
test.for([
  ['python3', ['--version'], ['examples/python/example.py']],
  ['go', ['version'], ['run', 'examples/go/main.go']],
] as const)('%s', async ([program, version, command], { skip }) => {
  const isThere = await runProgram(program, version).then(
    ({ status }) => status === 0,
    () => false,
  );
  if (!isThere) console.error(`SKIPPED: ${program} is missing, so its example was not run`);
  skip(!isThere, `${program} is missing`);
  const urls = clusterOf().replicas.map(({ clientUrl }) => clientUrl);
  // The first replica is down, so the example has to move on.
  await clusterOf().replicas[0]?.kill();
  // Without a C compiler, Go needs to be told so.
  const env = { ...process.env, CGO_ENABLED: '0' };
  const { output, status } = await runProgram(program, [...command, ...urls], env);
  expect({ status, output }).toEqual({ status: 0, output: `${OUTPUT.join('\n')}\n` });
});
