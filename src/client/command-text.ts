/** Summarizes a command from `GET /v1/log`, for the CLI and the web UI. */
import { isObject, type JsonObject } from './json.ts';

const SHOWN_ACTIONS = 3;

/** Summarizes a command in one line: `put app/colour`, or `txn (get a, deleteRange b..d)`. */
export function commandText(command: JsonObject): string {
  const what = command['op'] === 'txn' ? actionsText(command) : subjectOf(command);
  return [command['op'], what].filter((part) => typeof part === 'string').join(' ');
}

/** The key, lock, prefix, range, lease or revision that a command or an action is about. */
export function subjectOf(json: JsonObject): string | undefined {
  const { lease, revision } = json;
  const [prefix, start, end] = ['prefix', 'start', 'end'].map((name) => bytesText(json, name));
  if (start !== undefined || end !== undefined) {
    const range = `${start ?? ''}..${end ?? ''}`;
    return prefix === undefined ? range : `${prefix} ${range}`;
  }
  const name = bytesText(json, 'key') ?? bytesText(json, 'name') ?? prefix;
  if (name !== undefined) return name;
  if (typeof lease === 'string') return lease;
  return typeof revision === 'number' ? `${revision}` : undefined;
}

function bytesText(json: JsonObject, name: string): string | undefined {
  const [text, coded] = [json[name], json[`${name}64`]];
  if (typeof text === 'string') return text;
  return typeof coded === 'string' ? `base64:${coded}` : undefined;
}

/** Lists the actions of both transaction branches, since the log does not record which one ran. */
function actionsText(transaction: JsonObject): string | undefined {
  const actions = actionsIn(transaction);
  if (actions.length === 0) return undefined;
  const shown = actions.slice(0, SHOWN_ACTIONS).map(commandText);
  return `(${[...shown, ...(actions.length > SHOWN_ACTIONS ? ['...'] : [])].join(', ')})`;
}

function actionsIn(transaction: JsonObject): readonly JsonObject[] {
  const actions = [transaction['then'], transaction['else']].flat().filter(isObject);
  return actions.flatMap((action) => (action['op'] === 'txn' ? actionsIn(action) : [action]));
}
