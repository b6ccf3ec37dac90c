/** Requests about the cluster, the tokens and the server itself. */
import { METHOD_NAMES, METHODS } from '../../../src/etcd/protocol/methods.ts';
import { ALL_TOKENS, RULES, TOKENS } from './data.ts';
import { etcdRows, type Kind, type Site, v1Row } from './site.ts';
import { expectAt, expectThat, type HttpAsk, HttpClient, linesOf, textAt } from './turn-clients.ts';

const ADDRESS = { peerUrl: 'http://127.0.0.1:1', clientUrl: 'http://127.0.0.1:2' };
const STATUS = [
  '/v1/cluster',
  '/v1/limits',
  '/v1/traffic',
  '/v1/access/self',
  '/livez',
  '/readyz',
  '/metrics',
];
const NOT_OFFERED = METHOD_NAMES.filter((name) => METHODS[name].response === 'Empty');

/** A row of requests that need only succeed. `{id}` and the like are filled in. */
function plainRow(what: string, requests: Readonly<Record<string, HttpAsk>>, query = ''): Kind {
  return v1Row(what, Object.keys(requests), async (v1, { replicas }) => {
    for (const [route, ask] of Object.entries(requests)) {
      const line = route.replace('{id}', `${replicas[2]?.id}`).replace('{file}', '');
      await v1.bytes(line + query, ask);
    }
  });
}

function gets(paths: readonly string[]): Record<string, HttpAsk> {
  return Object.fromEntries(paths.map((path) => [`GET ${path}`, {}]));
}

async function followerOf({ replicas, v1 }: Site): Promise<number> {
  const leader = Number(textAt(await v1.json('GET /v1/cluster'), 'leader'));
  return replicas.find(({ id }) => id !== leader)?.id ?? 0;
}

const TOKEN_CHANGES = [
  'POST /v1/access/tokens',
  'PUT /v1/access/tokens/{name}',
  'POST /v1/access/tokens/{name}/renew',
  'DELETE /v1/access/tokens/{name}',
  'PUT /v1/access',
];

export const CLUSTER_KINDS: readonly Kind[] = [
  plainRow('status, health and metrics', { ...gets(STATUS), 'OPTIONS /': {} }),
  ...etcdRows(
    'status, health and metrics',
    ['Status', 'Alarm', 'Defragment', 'MemberList', 'Check', 'HealthWatch'],
    async (client, site, api) => {
      for (const name of ['Status', 'Alarm', 'Defragment'] as const) await client.ask(name, {});
      expectAt(await client.ask('MemberList', { linearizable: true }), 'members.length', 3);
      if (api === 'gRPC') {
        const health = client.stream('HealthWatch', [{}]);
        expectAt((await health.next()).value, 'status', 1);
        await health.return(undefined);
        return client.ask('Check', {});
      }
      const http = new HttpClient(site.replicas[0]?.etcdUrl ?? '', site.token);
      return Promise.all(
        ['/version', '/health', '/metrics'].map((path) => http.bytes(`GET ${path}`)),
      );
    },
  ),
  plainRow('the OpenAPI document', gets(['/openapi.json'])),
  plainRow('the reference and the web UI', gets(['/docs', '/ui', '/ui/{file}'])),
  v1Row('lead a browser to the web UI', ['GET /'], async (v1) => {
    const response = await v1.open('GET /', { headers: { accept: 'text/html' } });
    expectThat(response.resume().statusCode, 302, 'the status');
  }),
  v1Row('the events of a replica', ['GET /v1/events'], async (v1) => {
    let events = 0;
    for await (const line of linesOf(await v1.open('GET /v1/events'))) {
      if (line.startsWith('data:') && ++events === 5) break;
    }
    expectThat(events, 5, 'events');
  }),
  plainRow(
    'changes of the members, as dry runs',
    {
      'POST /v1/cluster/members': { body: { id: 4, ...ADDRESS } },
      'PUT /v1/cluster/members/{id}': { body: ADDRESS },
      'POST /v1/cluster/members/{id}/replace': { body: { id: 4, ...ADDRESS } },
      'DELETE /v1/cluster/members/{id}': {},
      'PUT /v1/cluster/quorums': { body: { phase1: 3, phase2: 2 } },
    },
    '?dryRun',
  ),
  plainRow('promote a voter (refused), finish an upgrade again', {
    'POST /v1/cluster/members/{id}/promote': { status: 409 },
    'POST /v1/cluster/level': {},
  }),
  ...etcdRows('refused: calls that are not offered', NOT_OFFERED, async (client) => {
    for (const name of NOT_OFFERED)
      await client.expectError(name, client.encode(name, {}), /: 12 /);
  }),
  ...etcdRows('authenticate', ['Authenticate', 'AuthStatus'], async (client, { token }) => {
    expectAt(await client.ask('Authenticate', { name: 'admin', password: token }), 'token', token);
    expectAt(await client.ask('AuthStatus', {}), 'enabled', true);
  }),
  v1Row('list many tokens', ['GET /v1/access'], TOKENS, ALL_TOKENS, async (v1) => {
    expectAt(await v1.json('GET /v1/access'), 'tokens.0.rules.length', 0);
  }),
  v1Row('change one of many tokens', TOKEN_CHANGES, TOKENS, ALL_TOKENS, async (v1) => {
    await v1.json('PUT /v1/access/tokens/t-0', { body: { rules: RULES, ratePerSecond: 1 } });
    await v1.json('POST /v1/access/tokens/t-0/renew');
    await v1.json('DELETE /v1/access/tokens/t-0');
    await v1.json('PUT /v1/access', { body: { enabled: true } });
  }),
  v1Row('compact the history', ['POST /v1/compact'], async (v1, site) => {
    await v1.json('POST /v1/compact', { body: { revision: await site.catchUp() } });
  }),
  ...etcdRows('compact the history', ['Compact'], async (client, site) => {
    await client.ask('Put', { key: Buffer.from('compacted') });
    await client.ask('Compact', { revision: await site.catchUp() });
  }),
  v1Row('move the leadership', ['POST /v1/cluster/leader'], async (v1, site) => {
    await v1.json('POST /v1/cluster/leader', { body: { to: await followerOf(site) } });
  }),
  ...etcdRows('move the leadership', ['MoveLeader'], async (client, site) => {
    await client.ask('MoveLeader', { targetID: await followerOf(site) });
  }),
];
