import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { freePorts, isFree, reservePort } from '../../../src/dev/processes/ports.ts';

test('a port that was handed out is free for its server, and for nobody who asks later', async () => {
  const [port = 0] = await freePorts(1);
  expect(await isFree(port)).toBe(true);
  expect(await reservePort(port)).toBe(false);
  const bind = `require('node:dgram').createSocket('udp4').unref().bind(${port}, '127.0.0.1')`;
  const { stderr } = spawnSync(process.execPath, ['-e', bind], { encoding: 'utf8' });
  expect(stderr).toContain('EADDRINUSE');
});
