/** Converts a simulated run's state into the lanes and events of a sequence diagram. */
import { language, texts } from '../app/language.ts';
import type { Drawing, DrawnEvent, Mark } from '../diagram/drawing.ts';
import { CLIENT, type Moment, type Scene } from '../../course/engine/run.ts';
import { WORDS } from '../../course/engine/words.ts';

export const ROLE_NAMES = texts(
  { proposer: 'Proposers', acceptor: 'Acceptors', learner: 'Learner', replica: 'Replicas' },
  { proposer: '提议者', acceptor: '接受者', learner: '学习者', replica: '副本' },
);

const TEXT = texts(
  {
    chosen: (value: string) => `'${value}' is chosen`,
    second: (value: string, first: string) => `'${value}' is chosen as well as '${first}'`,
    inSlot: (slot: number) => `Slot ${slot}: `,
    learns: (who: string, value: string) => `${who} learns '${value}'`,
    lost: 'lost',
    client: 'Client',
  },
  {
    chosen: (value) => `'${value}' 被选定`,
    second: (value, first) => `'${first}' 之后，'${value}' 也被选定了`,
    inSlot: (slot) => `槽位 ${slot}：`,
    learns: (who, value) => `${who} 已获知 '${value}'`,
    lost: '丢失',
    client: '客户端',
  },
);

/** Chinese translations of action names, which the simulation engine emits only in English. */
const CHINESE_VERBS: Readonly<Record<string, string>> = {
  propose: '提议',
  campaign: '发起新一轮',
  retransmit: '重发',
  ask: '询问',
  tick: '计时',
  crash: '崩溃',
  restart: '重启',
  forget: '磁盘被清空',
  copy: '拷贝磁盘',
  restore: '还原旧磁盘',
  replace: '替换成员',
  pause: '暂停',
  resume: '恢复',
  cut: '断开',
  heal: '接通',
};

type Cast = Pick<Scene, 'actors'>;

export function drawingOf(
  scene: Pick<Scene, 'actors' | 'hasClient' | 'inFlight' | 'moments'>,
  timeOf = (_moment: Moment, row: number): string => String(row + 1),
): Drawing {
  return {
    lanes: [
      ...scene.actors.map(({ name, role }) => ({ name, group: ROLE_NAMES.value[role] })),
      ...(scene.hasClient === true ? [{ name: CLIENT, group: TEXT.value.client }] : []),
    ],
    events: [
      ...scene.moments.map((moment, row) => ({
        ...eventOf(moment, scene),
        time: timeOf(moment, row),
      })),
      ...scene.inFlight.map(({ from, text, to }): DrawnEvent => {
        return { on: to, from, text, end: 'under way', ...phaseOf(text) };
      }),
    ],
  };
}

export function isLog({ actors }: Cast): boolean {
  return actors.some(({ role }) => role === 'replica');
}

function eventOf(moment: Moment, scene: Cast): DrawnEvent {
  const { becomes, from = '', kind, learned = '', refusal, sentAt, text, to } = moment;
  const on = to ?? from;
  const mark = markOf(moment, scene);
  // Omit notes that repeat the event's highlighted label, such as who learned which value.
  const marked = [WORDS[language.value].learns(on, learned), mark?.text];
  const facts = moment.facts.filter((fact) => !marked.includes(fact));
  const event = { on, facts, ...(mark && { mark }), ...(becomes && { becomes }) };
  if (kind === 'action') return { ...event, text: actionText(text) };
  const message = {
    ...event,
    text,
    from,
    ...(sentAt !== undefined && { sentAt }),
    ...phaseOf(text),
  };
  return kind === 'arrives'
    ? message
    : { ...message, end: kind, reason: refusal ?? TEXT.value.lost };
}

export function markOf(moment: Moment, scene: Cast): Mark | undefined {
  const { chosen, from = '', isSecondValue, learned, response, slot, to = from } = moment;
  const words = TEXT.value;
  if (response?.isStale === true) return { kind: 'alarm', text: response.text };
  if (chosen !== undefined) {
    const where = slot === undefined ? '' : words.inSlot(slot);
    return isSecondValue === true
      ? { kind: 'alarm', text: where + words.second(chosen, moment.firstValue ?? '') }
      : { kind: 'chosen', text: where + words.chosen(chosen) };
  }
  if (response !== undefined) return { kind: 'learned', text: response.text };
  if (learned === undefined) return undefined;
  const tell = isLog(scene) ? WORDS[language.value].executes : words.learns;
  return { kind: 'learned', text: tell(to, learned) };
}

function actionText(text: string): string {
  if (language.value === 'en') return text;
  return text.replace(/(?<=^\w\d: )\w+|^(cut|heal)\b/, (verb) => CHINESE_VERBS[verb] ?? verb);
}

function phaseOf(text: string): Pick<DrawnEvent, 'phase'> {
  if (/^(prepare|promise)/.test(text)) return { phase: 1 };
  return text.startsWith('accept') ? { phase: 2 } : {};
}
