/**
 * Runs the links between the replicas of a cluster: proxies that lose, delay and repeat messages as
 * they are told through a Unix socket. The launcher runs this as a child process, and
 * docker-compose.yml as a service.
 */
import { messageOf } from '../config/unknown-values.ts';
import { keepDebuggerClosed } from '../process/debugger-signal.ts';
import { readCommandLine, refuseUnused, UsageError } from './command-line.ts';
import { reportEarlyEnd } from './early-end.ts';
import { linksRequestSchema } from './links/link-rules.ts';
import { LinkService } from './links/link-service.ts';
import { Links, type LinkTarget } from './links/links.ts';
import { askAt, listenAt } from './local-cluster/unix-socket.ts';

keepDebuggerClosed();
reportEarlyEnd();

const SOCKET = 'links.sock';
const HELP = `usage: node dist/scripts/links.js --door DIR [--host HOST] --link ID=PORT:HOST:PORT ...
       node dist/scripts/links.js --door DIR ask JSON

  --door DIR   folder for the control socket, links.sock; whoever can write there controls the links
  --host HOST  address on which the links listen (default: 127.0.0.1)
  --link       port on which to listen for messages to a replica, and the address of that replica,
               such as 2=7612:127.0.0.1:7611

"ask" sends a request to the process that runs the links: {"do":"show"} or {"do":"set","links":[...]}.`;

function parseOptions(argv: readonly string[]) {
  const { given, values, positionals } = readCommandLine({
    args: [...argv],
    allowPositionals: true,
    options: {
      door: { type: 'string' },
      host: { type: 'string', default: '127.0.0.1' },
      link: { type: 'string', multiple: true, default: [] },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (positionals[0] === 'ask') refuseUnused(given, (name) => name !== 'door', 'with ask');
  return { ...values, positionals };
}

function parseLink(text: string): LinkTarget {
  const parts = /^([1-9])=(\d{1,5}):([\w.-]+):(\d{1,5})$/.exec(text);
  if (parts === null) throw new UsageError(`--link: must be ID=PORT:HOST:PORT, not "${text}"`);
  const [, id, before, host = '', port] = parts;
  return { id: Number(id), before: Number(before), host, port: Number(port) };
}

async function serve(folder: string, host: string, targets: readonly LinkTarget[]): Promise<void> {
  const links = await Links.open({ host, targets });
  const service = new LinkService(
    links,
    targets.map(({ id }) => id),
  );
  const socket = await listenAt({ folder, socket: SOCKET }, async (request) =>
    service.answer(linksRequestSchema.parse(request)),
  );
  if (socket === undefined) throw new Error(`another process runs the links in ${folder}`);
  const end = () => {
    socket.close();
    service.close();
    links.close().then(
      () => process.exit(0),
      () => process.exit(1),
    );
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, end);
  // The launcher has ended, possibly by SIGKILL.
  process.once('disconnect', end);
  console.log(`links open at ${host} for ${targets.length} replicas`);
}

async function ask(folder: string, text: string): Promise<void> {
  const request = linksRequestSchema.parse(JSON.parse(text));
  const answer = await askAt({ folder, socket: SOCKET }, request);
  if (answer === undefined) throw new Error(`no process runs the links in ${folder}`);
  console.log(JSON.stringify(answer));
}

async function run(argv: readonly string[]): Promise<void> {
  const { door, host, link, help, positionals } = parseOptions(argv);
  if (help) return console.log(HELP);
  if (door === undefined) throw new UsageError('--door is missing');
  const [verb, text, ...more] = positionals;
  if (verb === 'ask' && text !== undefined && more.length === 0) return ask(door, text);
  if (verb !== undefined || link.length === 0) throw new UsageError('wrong arguments (see --help)');
  await serve(door, host, link.map(parseLink));
}

try {
  await run(process.argv.slice(2));
} catch (error) {
  console.error(`links: ${messageOf(error)}`);
  process.exit(error instanceof UsageError ? 2 : 1);
}
