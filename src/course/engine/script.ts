/**
 * Parses scenario scripts: one step per line, and `#` starts a comment. `test/scenarios` renders
 * the scripts as text, and the web UI plays them.
 *
 *   processes P1 P2 A1 A2 A3 L1     proposers, acceptors and learners; or replicas R1 R2 R3
 *   round P2 1                      the highest round that P2 has seen at the start
 *   ballots full                    show ballots as round.proposer, if two proposers share a round
 *   clients                         replicas have clients, and the leader shares its votes
 *   clients without-shortcut        the leader keeps its votes, and announces what is chosen
 *   old-disks                       disks can be copied, and replicas watch for lost writes
 *   newcomer                        the last replica has no vote, and waits to replace the first
 *   start                           the steps so far only set the stage, and are not shown
 *   hide heartbeat heard            messages of these types are neither delivered nor shown
 *   show heartbeat                  these are delivered and shown again
 *   say TEXT                        narration for the next step
 *   zh TEXT                         the same in Chinese
 *   propose P1 cat to A1 A2         P1 contacts A1 and A2; without `to`, all acceptors
 *   campaign P1                     P1 tries again in a higher ballot
 *   retransmit P1 | ask L1
 *   write R2 cat | read R1          a client's request at a replica
 *   tick R1 30                      time passes for R1 alone: 30 ticks
 *   crash A2 | restart A2 | pause A2 | resume A2
 *   forget A2                       A2 restarts with an empty disk, which the protocol forbids
 *   copy R2 | restore R2            with old-disks: R2's disk is copied | R2 restarts from the copy
 *   replace R1                      with a newcomer: the leader R1 proposes the change
 *   cut P1 > A1 | heal P1 > A1      one direction of a link
 *   break inherit | mend inherit    one of the rules that `run.ts` lists
 *   deliver prepare P1 > A1 A2      from one process to several, or from several to one
 *   deliver accept@3 R1 > R2        only the accept message for slot 3
 *   deliver rest                    everything in flight arrives, oldest first
 *   drop prepare P1 > A3            the message is lost
 *   duplicate prepare P1 > A1       a copy arrives, and the message stays in flight
 *   repeat 3 ... end                the lines between, three times
 *   delay accept 4                  with a clock: ticks in flight; 1 for all other types
 *   back-off 1..8 seed 3            with a clock: ticks between a refusal and the next attempt
 *   leader P1                       with a clock: only P1 tries again
 *   wait 50                         run the clock for 50 ticks, or until nothing is left to happen
 *
 * These commands affect only the text rendering:
 *
 *   quiet | loud                    leave the events out of the drawing | draw them again
 *   lanes                           draw the lane headings
 *   box                             draw the proposed values and the learned ones
 */
import type { Link } from './faults.ts';
import { type Action, type Rule, RULES, type Setting } from './run.ts';
import type { networkAtStart } from './scene.ts';

export type Opened = ReturnType<typeof networkAtStart>;

/** Splits a script into lines, stripping comments and expanding `repeat` blocks. */
export function linesOf(script: string): readonly string[] {
  const lines = script.split('\n').map((line) => line.replace(/#.*$/, '').trim());
  return unrolled(lines.filter((line) => line !== ''));
}

function unrolled(lines: readonly string[]): readonly string[] {
  const start = lines.findIndex((line) => line.startsWith('repeat '));
  if (start === -1) return lines;
  const end = lines.indexOf('end', start);
  if (end === -1) throw new Error('repeat without end');
  const block = lines.slice(start + 1, end);
  const count = Number(lines[start]?.split(' ')[1]);
  const written = Array.from({ length: count }, () => block).flat();
  return [...lines.slice(0, start), ...written, ...unrolled(lines.slice(end + 1))];
}

export function settingOf(lines: readonly string[]): Setting {
  const words = lines.map((line) => line.split(' '));
  const pairs = (wanted: string): Record<string, number> =>
    Object.fromEntries(
      words
        .filter(([verb]) => verb === wanted)
        .map(([, name = '', number]) => [name, Number(number)]),
    );
  return {
    actors: words.find(([verb]) => verb === 'processes')?.slice(1) ?? [],
    rounds: pairs('round'),
    travelTicks: pairs('delay'),
    hasFullBallots: lines.includes('ballots full'),
    hasClients: words.some(([verb]) => verb === 'clients'),
    ...(lines.includes('clients without-shortcut') && { keepsVotes: true }),
    ...(lines.includes('old-disks') && { hasOldDisks: true }),
    ...(lines.includes('newcomer') && { hasNewcomer: true }),
  };
}

/**
 * Yields the actions of one script line. Messages are looked up among those in flight, so apply
 * each action before requesting the next.
 */
export function* actionsOf(line: string, opened: Opened): Generator<Action> {
  const [verb = '', ...words] = line.split(' ');
  const [first = ''] = words;
  switch (verb) {
    case 'processes':
    case 'round':
    case 'ballots':
    case 'clients':
    case 'old-disks':
    case 'newcomer':
    case 'start':
    case 'delay':
    case 'say':
    case 'zh':
    case 'quiet':
    case 'loud':
    case 'lanes':
    case 'box':
      return;
    case 'hide':
    case 'show':
      for (const messages of words) yield { type: verb, messages };
      return;
    case 'wait':
      for (let tick = Number(first); tick > 0 && !opened.isIdle; tick -= 1) yield { type: 'wait' };
      return;
    case 'back-off':
      yield { type: 'backOff', backOff: randomBackOff(words) };
      return;
    case 'leader':
      yield { type: 'backOff', backOff: { how: 'leader', leader: first } };
      return;
    case 'deliver':
    case 'drop':
    case 'duplicate':
      yield* handlingsOf(verb, words, opened);
      return;
    case 'cut':
    case 'heal':
      for (const link of linksOf(words)) yield { type: verb, ...link };
      return;
    case 'break':
    case 'mend':
      yield { type: verb, rule: ruleOf(first) };
      return;
    case 'forget':
      yield { type: 'wipe', who: first };
      return;
    case 'propose':
    case 'campaign':
    case 'write':
      yield orderOf(verb, words);
      return;
    case 'tick':
      yield { type: verb, who: first, ticks: Number(words[1] ?? 1) };
      return;
    case 'retransmit':
    case 'ask':
    case 'read':
    case 'crash':
    case 'restart':
    case 'pause':
    case 'resume':
    case 'copy':
    case 'restore':
    case 'replace':
      yield { type: verb, who: first };
      return;
    default:
      throw new Error(`no step begins with "${verb}"`);
  }
}

function randomBackOff([range = '', , seed]: readonly string[]): Extract<
  Action,
  { type: 'backOff' }
>['backOff'] {
  const [low = 1, high = low] = range.split('..').map(Number);
  return { how: 'random', low, high, seed: Number(seed ?? 1) };
}

function* handlingsOf(
  type: 'deliver' | 'drop' | 'duplicate',
  words: readonly string[],
  opened: Opened,
): Generator<Action> {
  const [what = ''] = words;
  if (what === 'rest') {
    for (let id = opened.oldestMessage; id !== undefined; id = opened.oldestMessage) {
      yield { type, message: id };
    }
    return;
  }
  const [name = '', slot] = what.split('@');
  for (const link of linksOf(words.slice(1))) {
    const wanted = { type: name, slot: slot === undefined ? undefined : Number(slot), ...link };
    const message = opened.find(wanted);
    if (message === undefined) {
      throw new Error(`no ${what} is in flight from ${link.from} to ${link.to}`);
    }
    yield { type, message };
  }
}

/** Parses `A1 A2 > P1` into links from every name on the left to every name on the right. */
function linksOf(words: readonly string[]): readonly Link[] {
  const arrow = words.indexOf('>');
  const targets = words.slice(arrow + 1);
  return words.slice(0, arrow).flatMap((from) => targets.map((to) => ({ from, to })));
}

function orderOf(
  type: 'propose' | 'campaign' | 'write',
  [who = '', ...words]: readonly string[],
): Action {
  const at = words.indexOf('to');
  const value = at === 0 ? undefined : words[0];
  const to = at === -1 ? undefined : words.slice(at + 1);
  return { type, who, ...(value && { value }), ...(to && { to }) };
}

function ruleOf(name: string): Rule {
  const rule = RULES.find((each) => each === name);
  if (rule === undefined) throw new Error(`no rule is called "${name}"`);
  return rule;
}
