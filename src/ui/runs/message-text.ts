/** Formats recorded messages between replicas for display. */
import { type Fields, isFields, listIn, numberIn, optionalTextIn, textIn } from './fields.ts';
import type { Step } from './recording.ts';

const HEARTBEATS = new Set(['heartbeat', 'heard', 'wake', 'status', 'introduce', 'genesisStored']);
const PHASES = new Map<string, 1 | 2>([
  ['prepare', 1],
  ['promise', 1],
  ['accept', 2],
  ['accepted', 2],
]);

/** Message fields shown on the arrow, with their labels. Other fields go in the details. */
const ON_ARROW = new Map([
  ['ballot', ''],
  ['slot', 'slot '],
  ['from', 'from slot '],
  ['command', ''],
  ['promised', 'promised '],
  ['outcome', ''],
  ['text', ''],
]);

export function describeMessage(body: Fields): Omit<Step, 'on' | 'atMs' | 'state'> {
  const type = textIn(body, 'type');
  const parts: string[] = [];
  const details = listIn(body, 'proposals', isFields).map(proposalText);
  for (const [name, value] of Object.entries(body)) {
    if (name === 'type' || name === 'proposals') continue;
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    const label = ON_ARROW.get(name);
    if (label === undefined)
      details.push(`${name.replaceAll(/[A-Z]/g, ' $&').toLowerCase()} ${text}`);
    else parts.push(label + text);
  }
  const phase = PHASES.get(type);
  return {
    kind: HEARTBEATS.has(type) ? 'heartbeat' : 'message',
    topic: topicOf(type, body),
    ...proposalIn(body),
    text: parts.length === 0 ? type : `${type}(${parts.join(', ')})`,
    detail: details.join('\n'),
    ...(phase !== undefined && { phase }),
  };
}

function topicOf(type: string, body: Fields): string {
  if (type === 'campaignChecked' && body['granted'] === true) return 'supported';
  if (type === 'promise' && listIn(body, 'proposals', isFields).length > 0)
    return 'promiseWithVotes';
  return type;
}

/** Extracts whichever of the ballot, slot and command are present. */
export function proposalIn(fields: Fields): Pick<Step, 'ballot' | 'slot' | 'quote'> {
  return {
    ballot: optionalTextIn(fields, 'ballot'),
    slot: fields['slot'] === undefined ? undefined : numberIn(fields, 'slot'),
    quote: optionalTextIn(fields, 'command'),
  };
}

export function proposalText(proposal: Fields): string {
  return `slot ${numberIn(proposal, 'slot')}: (${textIn(proposal, 'ballot')}, ${textIn(proposal, 'command')})`;
}
