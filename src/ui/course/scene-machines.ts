/** Converts a run's current state into the machines and messages to draw. */
import { isLink } from '../../course/engine/faults.ts';
import { CLIENT, type Scene, type Table } from '../../course/engine/run.ts';
import { WORDS } from '../../course/engine/words.ts';
import { SHOWN_SLOTS } from '../../course/live/live-run.ts';
import { language, texts } from '../app/language.ts';
import { ringOf, rowsOf, withCorner } from '../diagram/machine-places.ts';
import type { Machine, Packet, Picture } from '../diagram/machines.tsx';
import { isLog } from './scene-drawing.ts';

const TEXT = texts(
  {
    leader: 'leader',
    candidate: 'candidate',
    checking: 'asking',
    follower: 'follower',
    down: 'down',
    paused: 'paused',
    wants: 'wants',
    knows: 'knows',
    voted: 'voted',
    promised: 'promised',
    client: 'client',
  },
  {
    leader: '领导者',
    candidate: '竞选中',
    checking: '询问中',
    follower: '跟随者',
    down: '已宕机',
    paused: '已暂停',
    wants: '想要',
    knows: '获知',
    voted: '投给',
    promised: '承诺',
    client: '客户端',
  },
);

type Shown = Pick<Scene, 'actors' | 'cuts' | 'hasClient' | 'log' | 'tables'>;

const ROWS = ['proposer', 'acceptor', 'learner'] as const;
const NONE = '–';
const LOOKS = {
  leader: 'leader',
  candidate: 'candidate',
  checking: 'candidate',
  follower: 'plain',
} as const;

/** Builds the machine diagram for a scene. `isPlain` hides ballots, for beginners. */
export function pictureOf(scene: Shown, isPlain = false): Picture {
  const { actors, cuts, tables } = scene;
  const rows = ROWS.map((row) => actors.filter(({ role }) => role === row).map(({ name }) => name));
  const wires = actors.flatMap((one, index) =>
    actors
      .slice(index + 1)
      .filter((other) => isLink(one, other))
      .map((other) => {
        const ends = new Set([one.name, other.name]);
        const isCut = cuts.some(({ from, to }) => ends.has(from) && ends.has(to));
        return { from: one.name, to: other.name, isCut };
      }),
  );
  const picture = {
    places: isLog(scene)
      ? ringOf(actors.map(({ name }) => name))
      : rowsOf(rows.filter((names) => names.length > 0)),
    machines: tables.map((table) =>
      table.office === undefined ? processOf(table, isPlain) : replicaOf(table, scene),
    ),
    wires,
  };
  return scene.hasClient === true ? withClient(picture) : picture;
}

function withClient({ machines, places, wires }: Picture): Picture {
  const client: Machine = { name: CLIENT, lines: [TEXT.value.client], look: 'plain' };
  return { places: withCorner(places, CLIENT), machines: [...machines, client], wires };
}

function replicaOf({ isPaused, isUp, office, who }: Table, { log }: Shown): Machine {
  const role = office?.role ?? 'follower';
  const slots = log.slice(-SHOWN_SLOTS);
  const cells = Array.from({ length: SHOWN_SLOTS }, (_, index) => {
    const cell = slots[index]?.cells.find((each) => each.who === who);
    const command = cell?.executed?.replace(/^'/, '') ?? cell?.accepted?.command;
    if (command === undefined) return { text: '', state: 'empty' };
    return { text: letterOf(command), state: cell?.isApplied === true ? 'applied' : 'accepted' };
  });
  if (!isUp) return { name: who, lines: [TEXT.value.down], look: 'down', log: cells };
  const standing = office?.standing && WORDS[language.value].roles[office.standing];
  const lines = [isPaused ? TEXT.value.paused : (standing ?? TEXT.value[role])];
  return { name: who, lines, look: LOOKS[role], timer: office?.timer, log: cells };
}

function processOf({ isPaused, isUp, rows, who }: Table, isPlain: boolean): Machine {
  const words = TEXT.value;
  const names = WORDS[language.value].rows;
  const line = (word: string, row: string): string[] => {
    const value = rows.find(({ name }) => name === row)?.value ?? NONE;
    return value === NONE ? [] : [`${word} ${valueIn(value) ?? value}`];
  };
  const vote = rows.find(({ name }) => name === names.accepted)?.value ?? NONE;
  const knows = line(words.knows, names.learned);
  const lines = [
    ...(knows.length > 0 ? knows : line(words.wants, names.wants)),
    ...(isPlain ? line(words.voted, names.accepted) : line(words.promised, names.promised)),
    ...(isPlain || vote === NONE ? [] : [vote]),
  ];
  if (!isUp) return { name: who, lines: [words.down, ...lines.slice(-1)], look: 'down' };
  if (isPaused) return { name: who, lines: [words.paused, ...lines.slice(-1)], look: 'down' };
  return { name: who, lines, look: knows.length > 0 ? 'learned' : 'plain' };
}

/** Derives a message's visual style from its label, such as `accept(1,'cat')`. */
export function lookOf(text: string): Pick<Packet, 'isAnswer' | 'kind' | 'letter'> {
  const type = typeOf(text);
  const isAnswer =
    /^(promise|accepted|heard|campaignChecked|fetched|leaderConfirmed|readIndexed)$/.test(type);
  if (type === 'ok') return { kind: 'phase2', isAnswer: true };
  if (/^(read$|\[)/.test(type)) return { kind: 'beat', isAnswer: type !== 'read' };
  if (type === 'rejected' || type === 'error') return { kind: 'refusal', isAnswer };
  if (/^(hear|confirmLeader|leaderConfirmed|readIndex)/.test(type))
    return { kind: 'beat', isAnswer };
  if (/^(accept|forward|write)$/.test(type)) {
    return { kind: 'phase2', isAnswer, letter: letterOf(valueIn(text) ?? ownCommandIn(text)) };
  }
  return { kind: /^(accepted|announce|fetch)/.test(type) ? 'phase2' : 'phase1', isAnswer };
}

export function typeOf(message: string): string {
  return message.replace(/\(.*/s, '');
}

export function valueIn(text: string): string | undefined {
  return /'(.*)'/s.exec(text)?.[1];
}

function ownCommandIn(message: string): string {
  return message.includes('STOP') ? 'STOP' : 'NOOP';
}

function letterOf(command: string): string {
  return command === 'NOOP' ? '·' : String.fromCodePoint(command.codePointAt(0) ?? 0);
}
