/** What the values declare, in the seeded model and together with everything else that a release does. */
import { expect, test } from 'vitest';
import { type Command, ModelRelease } from './model-release.ts';
import { cutShort, expectSettled, forEachSeed, succeed } from './stories.ts';

const LIMITS = { maxKeys: 7, maxBytes: null };

function secretOf({ api }: ModelRelease, name: string): string | undefined {
  return api.secrets.get(`token-${name}`)?.['token'];
}

function drawCommand({ cluster, scheduler }: ModelRelease): Command {
  const some = (): string[] => ['a', 'b', 'c'].filter(() => scheduler.oneIn(2));
  return {
    tokens: some(),
    accounts: some(),
    quotas: some(),
    members: scheduler.oneIn(2) ? { [1 + scheduler.below(3)]: { priority: 2 } } : {},
    archive: some().join(''),
    replicas: scheduler.oneIn(3) ? 5 : 3,
    image: scheduler.oneIn(3) ? 'b' : 'a',
    isRollback: scheduler.oneIn(3),
    ...(scheduler.oneIn(4) && { from: 'archive', replaces: cluster.id }),
  };
}

test('after any interrupted commands, a cluster has the last values, and all that was made by hand', () =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    await succeed(release);
    cluster.access.tokens.set('own', { name: 'own', rules: [] });
    cluster.access.quotas.set('own', LIMITS);
    cluster.access.destinations.add('own');
    cluster.access.members[2] = { readLeaseMs: 9 };
    for (let round = 0; round < 3; round += 1) {
      await cutShort(release, drawCommand(release));
      // An order that is under way may change the cluster's id, which a new order must name.
      const command = { ...drawCommand(release), from: '', replaces: '' };
      const outcome = await release.helm(command);
      expect(outcome).toMatch(/^done$|start it with replicas=5 first/);
      if (outcome !== 'done') {
        await succeed(release, { ...command, replicas: 5 });
        await succeed(release, command);
      }
      expectSettled(release, command);
      const { accounts = [], archive, members = {}, quotas = [], tokens = [] } = command;
      const { access } = cluster;
      expect([...access.tokens.keys()].toSorted()).toEqual([...tokens, 'own']);
      for (const name of tokens) {
        const secret = access.tokens.get(name)?.declaredSecret;
        expect([secretOf(release, name), release.knownSecrets.has(secret)]).toEqual(
          accounts.includes(name) ? [undefined, false] : [secret, true],
        );
      }
      expect([...access.quotas.keys()].toSorted()).toEqual([...quotas, 'own']);
      expect([...access.destinations].filter((one) => one !== `chart:${archive}`)).toEqual(['own']);
      for (const id of [1, 2, 3])
        expect(access.members[id]?.priority ?? 0).toBe(members[id]?.priority ?? 0);
      expect(access.members[2]?.readLeaseMs).toBe(9);
    }
  }));

test('the same values write nothing, and a restore keeps the secret but no former token', () =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    await succeed(release, { tokens: ['former'] });
    cluster.archived = structuredClone(cluster.access);
    const values = { tokens: ['web'], quotas: ['web/'] };
    await succeed(release, values);
    const [secret, { writes }] = [secretOf(release, 'web'), cluster.access];
    await succeed(release, values);
    expect(cluster.access.writes).toBe(writes);
    await succeed(release, { ...values, from: 'archive', replaces: cluster.id });
    expect(release.tokensAtOpening.get(cluster.id)).toEqual([secret]);
  }));

const WITH_ACCOUNT = { tokens: ['web'], accounts: ['web'] };

function storedSecret({ cluster }: ModelRelease): string | undefined {
  return cluster.access.tokens.get('web')?.declaredSecret;
}

test("a service account's token keeps its secret in upgrades, and so its streams", () =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    await succeed(release, WITH_ACCOUNT);
    const [secret, { writes }] = [storedSecret(release), cluster.access];
    await succeed(release, { ...WITH_ACCOUNT, image: 'b' });
    expect(cluster.access.writes).toBe(writes);
    const rules = [{ allow: 'read', keys: 'web/' }] as const;
    await succeed(release, { ...WITH_ACCOUNT, rules: [...rules] });
    expect(cluster.access.tokens.get('web')).toMatchObject({ rules, declaredSecret: secret });
    cluster.access.tokens.delete('web');
    await succeed(release, WITH_ACCOUNT);
    expect(cluster.access.tokens.has('web')).toBe(true);
  }));

test('a move to a service account revokes the secret, whatever brings that back', () =>
  forEachSeed(async (release) => {
    const { api, cluster, knownSecrets } = release;
    await succeed(release, { tokens: ['web'] });
    cluster.archived = structuredClone(cluster.access);
    await succeed(release, WITH_ACCOUNT);
    expect(knownSecrets).not.toContain(storedSecret(release));
    await release.helm({ tokens: ['web'], endsAt: () => api.secrets.has('token-web') });
    expect(knownSecrets).toContain(storedSecret(release));
    await succeed(release, WITH_ACCOUNT);
    expect(knownSecrets).not.toContain(storedSecret(release));
    await succeed(release, { ...WITH_ACCOUNT, from: 'archive', replaces: cluster.id });
    await release.pass(100);
    expect(release.tokensAtOpening.get(cluster.id)).toEqual([storedSecret(release)]);
    expect(knownSecrets).not.toContain(storedSecret(release));
  }));

test('a secret that was revoked by hand does not come back', () =>
  forEachSeed(async (release) => {
    await succeed(release, { tokens: ['web'] });
    const leaked = secretOf(release, 'web');
    release.cluster.access.tokens.delete('web');
    await succeed(release, { tokens: ['web'] });
    expect(secretOf(release, 'web')).not.toBe(leaked);
  }));

test.each([
  { backup: 'after', isDead: true },
  { backup: 'before', isDead: false },
])('nor does it with a backup from $backup that (cluster dead: $isDead)', ({ backup, isDead }) =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    const values = { tokens: ['shop', 'web'] };
    await succeed(release, values);
    const [shop, leaked] = values.tokens.map((name) => secretOf(release, name));
    if (backup === 'before') cluster.archived = structuredClone(cluster.access);
    cluster.access.tokens.delete('web');
    if (isDead) release.loseVolumes(1, 2, 3);
    await succeed(release, { ...values, from: 'archive', replaces: cluster.id });
    await release.pass(100);
    const web = secretOf(release, 'web');
    expect(web).not.toBe(leaked);
    expect(release.tokensAtOpening.get(cluster.id)).toEqual([shop, web]);
    await succeed(release, values);
    expect(secretOf(release, 'web')).toBe(web);
  }),
);

test('nor does it if the API server refuses its Secret for a while', async () => {
  const release = new ModelRelease(1);
  const { api, cluster } = release;
  await succeed(release, { tokens: ['web'] });
  const leaked = secretOf(release, 'web');
  cluster.archived = structuredClone(cluster.access);
  cluster.access.tokens.delete('web');
  let left = 20;
  api.refusal = (path) =>
    path.endsWith('secrets/token-web') && api.record?.['outcome'] === '' && left-- > 0
      ? 403
      : undefined;
  await succeed(release, { tokens: ['web'], from: 'archive', replaces: cluster.id });
  expect(secretOf(release, 'web')).not.toBe(leaked);
});

test('a restore brings back no quota that has left the values, but one made by hand since', () =>
  forEachSeed(async (release) => {
    const { cluster } = release;
    const restore = () => succeed(release, { from: 'archive', replaces: cluster.id });
    await succeed(release, { quotas: ['web/'] });
    const whileDeclared = structuredClone(cluster.access);
    await succeed(release);
    cluster.access.quotas.set('web/', LIMITS);
    const byHand = structuredClone(cluster.access);
    cluster.archived = whileDeclared;
    await restore();
    expect([...cluster.access.quotas]).toEqual([]);
    cluster.access.quotas.set('web/', LIMITS);
    await succeed(release);
    expect([...cluster.access.quotas]).toEqual([['web/', LIMITS]]);
    cluster.archived = byHand;
    await restore();
    expect([...cluster.access.quotas]).toEqual([['web/', LIMITS]]);
  }));

test.each<[string, Command, (release: ModelRelease) => unknown]>([
  [
    'made by hand',
    { tokens: ['web'] },
    ({ cluster }) => cluster.access.tokens.set('web', { name: 'web', rules: [] }),
  ],
  ['is not from this chart', { tokens: ['web'] }, ({ api }) => api.secrets.set('token-web', {})],
  ['keep storage.size=1536Mi', { size: '2Gi' }, () => {}],
  ['synod-1 objects', {}, ({ cluster }) => (cluster.objection = 'objects')],
  ['cannot be tried', {}, ({ api }) => api.secrets.delete('tls')],
  ['is a copy of', {}, ({ api }) => (api.record = { ...api.record, home: 'other/synod' })],
])('a scale-down is refused before anything changes: %s', async (reason, command, prepare) => {
  const release = new ModelRelease(1);
  const { api, cluster } = release;
  await succeed(release, { replicas: 5 });
  prepare(release);
  const state = (): unknown =>
    structuredClone([api.record, api.set, cluster.members, cluster.access]);
  const before = state();
  expect(await release.helm(command)).toContain(reason);
  expect(state()).toEqual(before);
});
