/** Replicas that speak TLS with each other, and what is said if they cannot. */
import { afterEach, describe, expect, it } from 'vitest';
import { type CertificateFiles, readCertificate } from '../../src/certificates/port-certificate.ts';
import { PortTls, type PortTlsSettings } from '../../src/certificates/port-tls.ts';
import { TestCa } from '../support/certificates.ts';
import { heartbeat, membershipOf, Station } from './network-kit.ts';
import { until } from '../support/until.ts';

const open: Station[] = [];
afterEach(async () => {
  for (const { network } of open.splice(0)) await network.close();
});

function portTls(files: CertificateFiles, settings: Partial<PortTlsSettings> = {}): PortTls {
  const read = readCertificate('tls.peer', files);
  if (read.type === 'refused') throw new Error(read.problem);
  const all = { ...files, requireCertificate: false, allowPlainText: false, ...settings };
  return new PortTls(all, read.certificate);
}

/** Two replicas, one with each of these. `schemes` are those of their URLs. */
async function pair(
  tls: readonly (PortTls | undefined)[],
  schemes: readonly string[] = ['https', 'https'],
): Promise<readonly [Station, Station]> {
  const stations = [new Station(1), new Station(2)] as const;
  for (const station of stations) {
    const own = tls[station.id - 1];
    await station.open(own === undefined ? {} : { tls: own });
    open.push(station);
  }
  const urls = stations.map(
    ({ id, network }) => [id, `${schemes[id - 1]}://127.0.0.1:${network.port}`] as const,
  );
  for (const { network } of stations) network.setMembership(membershipOf(new Map(urls)));
  return stations;
}

function textsOf({ troubles }: Station): string {
  return troubles.map(({ text }) => text).join('\n');
}

describe('two replicas with TLS', () => {
  it('exchange messages and requests, and show each other their certificates', async () => {
    const ca = await TestCa.create();
    const settings = { requireCertificate: true };
    const [one, two] = await pair([
      portTls(await ca.certify(), settings),
      portTls(await ca.certify(), settings),
    ]);
    await until(() => one.network.isLinked(2) && two.network.isLinked(1));
    for (let beat = 1; beat <= 100; beat += 1) one.network.send(2, heartbeat(beat));
    await until(() => two.heard.length === 100);
    two.serveChosen = (_request, done) => done({ type: 'trimmed', floor: 7 });
    const answer = await new Promise((resolve) =>
      one.network.fetchChosen(2, { epoch: 1, from: 1, maxBytes: 1 }, resolve),
    );
    expect(answer).toEqual({ type: 'trimmed', floor: 7 });
    expect(textsOf(one) + textsOf(two)).toBe('');
  });

  it('stop sending to a peer whose CA is removed', async () => {
    const [old, next] = [await TestCa.create('Old'), await TestCa.create('Next')];
    const tls = portTls(await old.certify());
    const [one] = await pair([tls, portTls(await old.certify())]);
    await until(() => one.network.isLinked(2));
    tls.replace(tls.settings, portTls(await next.certify()).certificate);
    await until(() => !one.network.isLinked(2));
    expect(one.network.send(2, heartbeat(1))).toBe(false);
  });

  it('work together if only one of them has moved to TLS yet', async () => {
    const ca = await TestCa.create();
    const files = await ca.certify();
    const both = portTls(files, { allowPlainText: true });
    const [one, two] = await pair([both, both], ['https', 'http']);
    await until(() => one.network.isLinked(2) && two.network.isLinked(1));
    expect(textsOf(one) + textsOf(two)).toBe('');
  });
});

describe('a replica whose peer cannot connect says why', () => {
  it('if the certificate has another name, an unknown CA or a date in the past', async () => {
    const ca = await TestCa.create();
    const good = portTls(await ca.certify());
    const cases = [
      [
        await ca.certify({ host: 'kv.example' }),
        /it does not match the host name \(.*127\.0\.0\.1/,
      ],
      [await ca.certify({ from: -2, until: -1 }), /it has expired/],
      [await (await TestCa.create('Other')).certify(), /no known CA has signed it/],
    ] as const;
    for (const [files, why] of cases) {
      const [one] = await pair([good, portTls(files)]);
      await until(() => one.troubles.length > 0);
      expect(textsOf(one)).toMatch(/^replica 2 at https:\S+ has a certificate that this replica/);
      expect(textsOf(one)).toMatch(why);
      expect(one.network.warnings()).toHaveLength(1);
    }
  });

  it('if one of them speaks TLS and the other does not', async () => {
    const ca = await TestCa.create();
    const tls = portTls(await ca.certify());
    const [one, two] = await pair([tls, undefined], ['http', 'https']);
    await until(() => one.troubles.length > 1 && two.troubles.length > 0);
    expect(textsOf(two)).toMatch(/^replica 1 at http:\S+ only accepts TLS: change its peerUrl/);
    expect(textsOf(one)).toMatch(/replica 2 at https:\S+ does not speak TLS: set tls\.peer there/);
    expect(textsOf(one)).toMatch(/a peer at 127\.0\.0\.1 connects without TLS/);
  });

  it('if the peer has no certificate of its own, at both ends', async () => {
    const ca = await TestCa.create();
    const stranger = await TestCa.create('Other');
    const strict = portTls(await ca.certify(), { requireCertificate: true });
    const files = { ...(await stranger.certify()), caFile: ca.caFile };
    const [one, two] = await pair([strict, portTls(files)]);
    await until(() => two.troubles.length > 0);
    expect(textsOf(one)).toMatch(/a peer at 127\.0\.0\.1 has no valid certificate: no known CA/);
    expect(textsOf(two)).toMatch(/^replica 1 at \S+ refuses the certificate of this replica/);
  });
});
