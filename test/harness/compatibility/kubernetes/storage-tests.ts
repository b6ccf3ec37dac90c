/**
 * Kubernetes' own tests of its storage layer, from Debian's `golang-k8s-apiserver-dev`. Go compiles them
 * where they are, with testserver.go in the place of the file that starts etcd.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { startChild } from '../../../../src/dev/processes/child.ts';
import { freePorts } from '../../../../src/dev/processes/ports.ts';
import { FETCHED_TOOLS } from '../../processes/fetched-tools.ts';
import { ReplicaCluster } from '../../processes/replica-cluster.ts';
import { bareEnvironment, findProgram } from '../programs.ts';
import { type Part, type Sandbox, urlsOf } from '../sandbox.ts';

const PACKAGE = 'k8s.io/apiserver/pkg/storage/etcd3';
const DEBIAN_GOPATH = '/usr/share/gocode';
/** Also has etcd's Go client, which Kubernetes depends on. */
export const GOPATH =
  [process.env['GOPATH'], join(FETCHED_TOOLS, 'kubernetes-source', DEBIAN_GOPATH)].find(
    (folder) => folder !== undefined && existsSync(join(folder, 'src', PACKAGE)),
  ) ?? DEBIAN_GOPATH;
const REPLACED = join(GOPATH, 'src', PACKAGE, 'testserver', 'test_server.go');

export const STORAGE_TESTS: Part = {
  missing: () => [
    ...(findProgram('go') === undefined ? ['go'] : []),
    ...(existsSync(REPLACED) ? [] : ['golang-k8s-apiserver-dev, in GOPATH']),
  ],
  async run(sandbox) {
    const { checks, directory } = sandbox;
    const overlay = join(directory, 'overlay.json');
    const own = resolve('test/harness/compatibility/kubernetes/testserver.go');
    writeFileSync(overlay, JSON.stringify({ Replace: { [REPLACED]: own } }));
    const go = { GOPATH, GO111MODULE: 'off', CGO_ENABLED: '0', HOME: homedir() };
    const clusters = { made: 0 };
    const environment = {
      ...bareEnvironment(),
      ...go,
      SYNOD_CLUSTERS: await serveClusters(sandbox, clusters),
    };
    const lines: string[] = [];
    const args = [
      'test',
      '-v',
      '-vet=off',
      '-count=1',
      '-timeout=1h',
      `-overlay=${overlay}`,
      PACKAGE,
    ];
    await startChild('go', args, { environment, output: (line) => lines.push(line) }).ended;
    const text = lines.join('\n');
    writeFileSync(join(directory, 'go-test.log'), text);
    const results = [...text.matchAll(/^--- (\w+): (\w+)/gm)];
    const begun = text.match(/^=== RUN +\w+$/gm)?.length;
    assert.equal(
      results.length,
      begun,
      `not all tests have ended:\n${lines.slice(-20).join('\n')}`,
    );
    assert.ok(clusters.made > 0, 'the tests have not used Synod');
    checks.note(`${results.length} tests on ${clusters.made} clusters`);
    for (const [, result, name = ''] of results) {
      await checks.run(`Kubernetes' ${name}`, async () => assert.equal(result, 'PASS'));
    }
  },
};

/** Each request gets a new cluster of one replica, until its connection closes. Resolves to the URL. */
async function serveClusters(sandbox: Sandbox, clusters: { made: number }): Promise<string> {
  const server = createServer((_request, response) => {
    clusters.made += 1;
    const directory = join(sandbox.directory, `cluster-${clusters.made}`);
    const closed = once(response, 'close');
    const serve = async (): Promise<void> => {
      const cluster = await ReplicaCluster.create({ replicas: 1, etcd: true, directory });
      sandbox.atEnd(() => cluster.close());
      await cluster.start();
      response.write(`${urlsOf(cluster).join(' ')}\n`);
      await closed;
      await cluster.close();
      rmSync(directory, { recursive: true });
    };
    serve().catch(() => response.destroy());
  });
  const [port] = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  sandbox.atEnd(async () => server.close());
  return `http://127.0.0.1:${port}`;
}
