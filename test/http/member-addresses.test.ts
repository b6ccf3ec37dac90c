/** The configuration and the API have the same rules for the addresses of members. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';
import { isClientUrl, isPeerUrl } from '../../src/config/member-url.ts';
import { type HttpFixture, startHttp } from './http-fixture.ts';
import { call } from './raw-client.ts';

const GOOD = { peerUrl: 'http://10.0.0.4:7601', clientUrl: 'http://10.0.0.4:7600' };
type Address = typeof GOOD;

let http: HttpFixture;
beforeAll(async () => {
  http = await startHttp();
});
beforeEach(() => {
  http.replica.membershipRequests.length = 0;
});
afterAll(() => http.server.close());

/** The error of each; `undefined` if it accepts the address. */
async function verdicts(address: Address): Promise<readonly (string | undefined)[]> {
  const members = JSON.stringify([{ id: 1, ...address }]);
  const argv = ['--replica-id=1', '--data-dir=data', '--members', members];
  const loaded = loadConfig({ flags: settingsIn(argv), env: {} });
  const response = await call(http.port, 'POST', '/v1/cluster/members', {
    body: JSON.stringify({ id: 4, ...address }),
    headers: { 'Content-Type': 'application/json' },
  });
  return [
    loaded.type === 'refused' ? loaded.problems.join('\n') : undefined,
    response.status === 400 ? JSON.parse(response.body).detail : undefined,
  ];
}

describe('the configuration and the API both accept', () => {
  test.each<[string, Partial<Address>]>([
    ['a name', { peerUrl: 'http://synod-4.example:7601' }],
    ['capitals', { peerUrl: 'http://Synod-4.Example:7601', clientUrl: 'http://SYNOD-4:7600' }],
    ['an underscore, as compose makes them', { peerUrl: 'http://synod_4:7601' }],
    ['IPv6', { peerUrl: 'http://[::1]:7601', clientUrl: 'http://[FD00::4]:7600' }],
    ['TLS for clients', { clientUrl: 'https://kv.example' }],
    ['the port of the scheme', { clientUrl: 'https://kv.example:443', peerUrl: 'http://a:80' }],
    ['a slash at the end', { peerUrl: 'http://10.0.0.4:7601/' }],
  ])('%s', async (_name, change) => {
    const address = { ...GOOD, ...change };
    expect(await verdicts(address)).toEqual([undefined, undefined]);
    expect(http.replica.membershipRequests).toMatchObject([{ order: { type: 'add', address } }]);
  });
});

describe('the configuration and the API refuse with the same error', () => {
  test.each<[string, Partial<Address>, string]>([
    ['the unspecified address', { peerUrl: 'http://0.0.0.0:7601' }, 'use the name or the address'],
    ['that of IPv6', { clientUrl: 'http://[::]:7600' }, 'use the name or the address'],
    ['the same in short', { clientUrl: 'http://0:7600' }, 'not 0.0.0.0: use the name'],
    ['the link’s own', { peerUrl: 'http://169.254.1.1:7601' }, 'must not be a link-local address'],
    [
      'no scheme',
      { peerUrl: 'synod-4:7601' },
      'begins with http:// or https://, such as http://10.0.0.4:7601',
    ],
    ['a path', { clientUrl: 'http://a:7600/kv' }, 'such as http://a:7600'],
    ['a query', { clientUrl: 'http://a:7600?x' }, 'such as http://a:7600'],
    ['credentials', { clientUrl: 'http://u:p@a:7600' }, 'must not contain credentials'],
    ['a port too high', { clientUrl: 'http://a:76000' }, 'must be a valid URL, such as'],
  ])('%s', async (_name, change, why) => {
    const [config, api] = await verdicts({ ...GOOD, ...change });
    expect(config).toContain(why);
    expect(api).toContain(why);
    expect(http.replica.membershipRequests).toEqual([]);
  });
});

test('peers may use TLS; the configuration then needs a certificate for this replica', async () => {
  const [config, api] = await verdicts({ ...GOOD, peerUrl: 'https://10.0.0.4:7601' });
  expect(config).toContain('must begin with http://, or this replica needs a certificate');
  expect(api).toBeUndefined();
});

test('an address that was stored under earlier rules remains valid', () => {
  for (const url of ['http://0.0.0.0:7601', 'http://169.254.1.1:7601/', 'http://A:80']) {
    expect([url, isPeerUrl(url), isClientUrl(url)]).toEqual([url, true, true]);
  }
});
