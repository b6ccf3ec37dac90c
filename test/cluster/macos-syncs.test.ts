/** A replica that believes that it runs on macOS, whose syncs through Node hang or fail. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { layOutCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';
import { makeFolder } from '../processes/launcher.ts';

/** While the file `order` says `hang` or `fail`, the syncs of the log's folder do that. */
const PRETENCE = `
  const fs = require('node:fs');
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  const order = () => fs.readFileSync(__dirname + '/order', 'utf8');
  fs.promises.open(__filename).then((handle) => {
    const prototype = Object.getPrototypeOf(handle);
    const { sync } = prototype;
    prototype.sync = async function () {
      if (fs.readlinkSync('/proc/self/fd/' + this.fd).endsWith('/log')) {
        if (order() === 'hang') console.log('a sync hangs');
        while (order() === 'hang') await new Promise((done) => setTimeout(done, 10));
        if (order() === 'fail') throw new Error('EIO: i/o error, fsync');
      }
      return sync.call(this);
    };
    return handle.close();
  });`;

it.runIf(process.platform === 'linux')('acknowledges nothing without a full sync', async () => {
  const directory = dirname(makeFolder());
  const order = (text: string) => writeFileSync(join(directory, 'order'), text);
  order('');
  const preload = join(directory, 'pretence.cjs');
  writeFileSync(preload, PRETENCE);
  const cluster = await layOutCluster({ replicas: 1 });
  const replica = cluster.replica(1);
  // The second variable lets LevelDB's loader still find its binary for Linux.
  replica.environment = { NODE_OPTIONS: `--require ${preload}`, npm_config_platform: 'linux' };
  await cluster.start();
  const put = (query = '') =>
    fetch(`${replica.clientUrl}/v1/kv/k${query}`, { method: 'PUT', body: 'v' }).then(
      ({ status }) => status,
      () => 'no response',
    );
  expect(await put()).toBe(201);

  order('hang');
  expect(await put('?timeout=500ms')).toBe(504);
  await eventually(() => replica.wholeLog().includes('a sync hangs'), 'a sync of the log');
  order('');
  await eventually(async () => (await put()) === 200, 'a write');

  order('fail');
  expect(await put()).not.toBe(200);
  expect(await replica.child.ended).toBe(1);
  expect(replica.wholeLog()).toContain('cannot flush the cache of the drive: EIO');
});
