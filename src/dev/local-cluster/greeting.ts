/** What the launcher prints when its cluster is ready: the addresses, and commands to try. */
import { tokenPipe } from '../../client/curl.ts';
import { shellWord } from '../../client/shell-words.ts';
import { type CalledAs, SYNOD } from '../called-as.ts';
import type { ReplicaAddress } from './data-folder.ts';

export function greetingOf(
  addresses: readonly ReplicaAddress[],
  needsToken: boolean,
  { fault, isInstalled }: CalledAs,
  tokenFile = 'FILE',
): string {
  const urls = addresses.map(({ clientUrl }) => clientUrl);
  const lines = addresses.map(({ id, clientUrl, etcdPort, peerPort }) => {
    const etcd = etcdPort === undefined ? '' : `   etcd on ${etcdPort}`;
    return `  replica ${id}   ${clientUrl}   peers on ${peerPort}${etcd}`;
  });
  const hasTls = urls.some((url) => url.startsWith('https:'));
  const file = shellWord(tokenFile);
  const needs = [
    ...(needsToken ? [`export SYNOD_TOKEN_FILE=${file}   # with the admin token, or another`] : []),
    ...(hasTls ? ['export SYNOD_CACERT=FILE       # with the CA of the certificate'] : []),
  ];
  const curl = [
    needsToken ? `${tokenPipe('$(cat "$SYNOD_TOKEN_FILE")')} curl --fail -H @-` : 'curl --fail',
    ...(hasTls ? ['--cacert "$SYNOD_CACERT"'] : []),
  ].join(' ');
  const commands = [...needs, ...(isInstalled ? commandsFor(urls) : requestsFor(urls, curl))];
  return `
${lines.join('\n')}

  Ready.${needsToken ? ' Requests need a token.' : ''} Try this in another terminal:

    ${commands.join('\n    ')}

  Or look at the cluster in a browser: ${urls[0] ?? ''}/ui/

  Ctrl-C stops the cluster and keeps its data. To cause faults: ${fault} --help
`;
}

function requestsFor(urls: readonly string[], curl: string): readonly string[] {
  const urlOf = (index: number) => urls[index % urls.length] ?? '';
  return [
    `${curl} -X PUT -H 'Content-Type: text/plain' -d 'hello' ${urlOf(0)}/v1/kv/greeting`,
    `${curl} ${urlOf(1)}/v1/kv/greeting`,
    `${curl} ${urlOf(2)}/v1/cluster`,
  ];
}

/** Returns example commands to try. `SYNOD_ENDPOINTS` is needed only for non-default ports. */
function commandsFor(urls: readonly string[]): readonly string[] {
  const isUsual = urls[0] === 'http://127.0.0.1:7600';
  return [
    ...(isUsual ? [] : [`export SYNOD_ENDPOINTS=${urls.join(',')}`]),
    ...['put greeting hello', 'get greeting', 'status'].map((words) => `${SYNOD} ${words}`),
  ];
}
