/** Three replicas from `synod init`, with TLS and tokens, which can be stopped or cut off. */
import { type ChildProcess, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as tls from 'node:tls';
import { connect } from '../../src/client/client.ts';
import { freeBasePort } from '../processes/launcher.ts';
import { MAIN } from '../processes/synod-command.ts';

export const IDS = [1, 2, 3];

export async function initCluster(folder: string) {
  const base = await freeBasePort();
  const portOf = (id: number) => base + 10 * (id - 1);
  const hostOf = (id: number) => `127.0.0.1:${portOf(id)}`;
  const file = (name: string) => path.join(folder, 'synod-cluster', name);
  const own = (id: number, name: string) => file(`127.0.0.1-${portOf(id)}/${name}`);
  const env = { XDG_CONFIG_HOME: folder };
  const synod = (...args: readonly string[]) =>
    spawn(process.execPath, [MAIN, ...args], { cwd: folder, env, stdio: 'ignore' });
  await once(synod('init', ...IDS.map(hostOf)), 'exit');

  const cacert = file('operator/ca.crt');
  const ca = readFileSync(cacert, 'utf8');
  const token = readFileSync(file('operator/admin-token'), 'utf8').trim();
  const identityOf = (id: number) => ({
    ca,
    cert: readFileSync(own(id, 'replica.crt')),
    key: readFileSync(own(id, 'replica.key')),
  });

  // A relay takes each replica's peer port, and knows the sender by its certificate.
  let isolated: number | undefined;
  const links = new Map<tls.TLSSocket, readonly number[]>();
  const relays = IDS.map((to) => {
    const config = JSON.parse(readFileSync(own(to, 'config.json'), 'utf8'));
    const { port } = config.listen.peer;
    config.listen.peer.port = portOf(to + 3);
    writeFileSync(own(to, 'config.json'), JSON.stringify(config));
    const options = { ...identityOf(to), requestCert: true, noDelay: true };
    const relay = tls.createServer(options, (incoming) => {
      const { raw } = incoming.getPeerCertificate();
      const from = IDS.find((id) => new X509Certificate(identityOf(id).cert).raw.equals(raw)) ?? 0;
      if (isolated === from || isolated === to) {
        incoming.destroy();
        return;
      }
      const outgoing = tls.connect(portOf(to + 3), '127.0.0.1', identityOf(from)).setNoDelay();
      links.set(incoming, [from, to]);
      incoming.pipe(outgoing).pipe(incoming);
      for (const socket of [incoming, outgoing]) {
        socket.on('error', () => undefined);
        socket.on('close', () => {
          links.delete(incoming);
          incoming.destroy();
          outgoing.destroy();
        });
      }
    });
    return relay.listen(port, '127.0.0.1');
  });

  const running = new Map<number, ChildProcess>();
  const kill = async (id: number) => {
    const child = running.get(id);
    running.delete(id);
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  };
  return {
    ca,
    cacert,
    token,
    hostOf,
    kill,
    admin: (ids = IDS) =>
      connect(
        ids.map((id) => `https://${hostOf(id)}`),
        { ca, token, timeoutMs: 60_000 },
      ),
    freeze: (id: number) => void running.get(id)?.kill('SIGSTOP'),
    cutOff(id: number) {
      isolated = id;
      for (const [socket, ends] of links) if (ends.includes(id)) socket.destroy();
    },
    /** Ends every fault, and starts the replicas that do not run. */
    heal() {
      isolated = undefined;
      for (const id of IDS) {
        running.get(id)?.kill('SIGCONT');
        if (!running.has(id)) running.set(id, synod('serve', '--config', own(id, 'config.json')));
      }
    },
    async close() {
      await Promise.all(IDS.map(kill));
      for (const relay of relays) relay.close();
    },
  };
}
