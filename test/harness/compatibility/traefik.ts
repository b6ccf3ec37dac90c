/** Traefik with its etcd provider: it reads its routes from Synod, and watches them. */
import { connect } from '../../../src/client/client.ts';
import { freePorts } from '../../../src/dev/processes/ports.ts';
import { findProgram } from './programs.ts';
import { addressesOf, eventually, type Part } from './sandbox.ts';

export const TRAEFIK: Part = {
  missing: () => ['traefik'].filter((name) => findProgram(name) === undefined),
  async run(sandbox) {
    const cluster = await sandbox.startSynod();
    const store = connect(cluster.replicas.map(({ clientUrl }) => clientUrl));
    sandbox.atEnd(() => store.close());
    const [port] = await freePorts(1);
    const route = async (name: string): Promise<void> => {
      await store.put(`traefik/http/routers/${name}/service`, 'ping@internal');
      await store.put(`traefik/http/routers/${name}/rule`, `Path(\`/${name}\`)`);
    };
    const responds = async (name: string, status: number): Promise<void> => {
      const ask = () => fetch(`http://127.0.0.1:${port}/${name}`, { method: 'HEAD' });
      await eventually(`${status} for /${name}`, async () => (await ask()).status === status);
    };
    await route('first');
    sandbox.start('traefik', [
      `--entrypoints.web.address=127.0.0.1:${port}`,
      `--providers.etcd.endpoints=${addressesOf(cluster).join(',')}`,
      '--ping.manualrouting=true',
      '--global.checknewversion=false',
      '--global.sendanonymoususage=false',
    ]);
    await sandbox.checks.runInOrder({
      'Traefik serves a route that was written through /v1': () => responds('first', 200),
      async "Traefik follows changes after Synod's leader is killed"() {
        await (await cluster.leader()).kill();
        await route('second');
        await responds('second', 200);
        await store.deletePrefix('traefik/http/routers/first/');
        await responds('first', 404);
      },
    });
  },
};
