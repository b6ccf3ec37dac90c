/**
 * Runs the links: proxies between replicas that drop, delay and duplicate messages, controlled
 * through a Unix socket. The launcher runs this as a child process, and docker-compose.yml as a
 * service.
 */
import {
  parseCommandLine,
  runProgram,
  scriptCommand,
} from '../process/command-line/program-run.ts';
import { StrictOption } from '../process/command-line/strict-command.ts';
import { UsageError } from '../process/exit-status.ts';
import { linksRequestSchema, type LinkTable, linkTableSchema } from './links/fault-table.ts';
import { LinkService } from './links/link-service.ts';
import { Links } from './links/links.ts';
import type { LinkTarget } from './links/relay.ts';
import { askAt, listenAt } from './local-cluster/unix-socket.ts';

interface LinksOptions {
  /** The folder of the control socket. */
  readonly door: string;
  readonly host: string;
  readonly link?: readonly string[];
  readonly rules?: string;
}

const SOCKET = 'links.sock';

const linkOption = new StrictOption(
  '--link <ID=PORT:HOST:PORT>',
  'port on which to listen for messages to a replica, and the address of that replica, such as 2=7612:127.0.0.1:7611; repeat it for each one',
);
const command = scriptCommand(
  'node dist/scripts/links.js',
  'Runs the links between the replicas of a cluster.',
  'Requests: {"do":"show"} or {"do":"set","links":[...]}.',
)
  .requiredOption(
    '--door <dir>',
    `folder for the control socket, ${SOCKET}; whoever can write there controls the links`,
  )
  .option('--host <host>', 'address on which the links listen', '127.0.0.1')
  .option('--rules <json>', 'rules that apply from the first message on, as "links" in a request')
  .addOption(linkOption.repeatable());
const askCommand = command
  .command('ask <json>')
  .description('send a request to the process that runs the links');

function parseLink(text: string): LinkTarget {
  const parts = /^([1-9])=(\d{1,5}):([\w.-]+):(\d{1,5})$/.exec(text);
  if (parts === null) throw new UsageError(`--link: must be ID=PORT:HOST:PORT, not "${text}"`);
  const [, id, before, host = '', port] = parts;
  return { id: Number(id), before: Number(before), host, port: Number(port) };
}

function parseRules(text = '[]'): LinkTable {
  try {
    return linkTableSchema.parse(JSON.parse(text));
  } catch {
    throw new UsageError('--rules: must be a JSON list like "links" in the response to "show"');
  }
}

async function serve(
  folder: string,
  host: string,
  targets: readonly LinkTarget[],
  rules: LinkTable,
): Promise<void> {
  const links = await Links.open({ host, targets });
  const service = new LinkService(
    links,
    targets.map(({ id }) => id),
  );
  const { message, ok } = service.answer({ do: 'set', links: rules });
  if (!ok) throw new UsageError(`--rules: ${message}`);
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
  // The IPC channel closes when the launcher exits, even by SIGKILL.
  process.once('disconnect', end);
  console.log(`links open at ${host} for ${targets.length} replicas`);
}

async function ask(folder: string, text: string): Promise<void> {
  const request = linksRequestSchema.parse(JSON.parse(text));
  const answer = await askAt({ folder, socket: SOCKET }, request);
  if (answer === undefined) throw new Error(`no process runs the links in ${folder}`);
  console.log(JSON.stringify(answer));
}

// Set an empty action, or commander would require a subcommand.
command.action(() => undefined);

await runProgram('links', () => {
  const {
    door: folder,
    host,
    link = [],
    rules,
  } = parseCommandLine(command, process.argv.slice(2)).opts<LinksOptions>();
  const [request] = askCommand.args;
  if (request !== undefined) {
    askCommand.refuseUnused((name) => name !== 'door', 'with ask');
    return ask(folder, request);
  }
  if (link.length === 0) command.error('--link is missing');
  return serve(folder, host, link.map(parseLink), parseRules(rules));
});
// Exit explicitly after a failure, or ports already listening would keep the process alive.
if (process.exitCode !== undefined) process.exit();
