/** Translates a step's title and details. Messages, commands and free text stay as recorded. */
import { ROLE_CAUSES } from '../../paxos/leadership/role-causes.ts';
import { CHINESE } from '../kit/notices-chinese.ts';

const CAUSES = new Map(Object.entries(CHINESE));

/** Each phrase is a whole title or detail. `{name}` stands for a value. */
const PHRASES: readonly (readonly [english: string, chinese: string])[] = [
  ...Object.entries(ROLE_CAUSES).map(([code, text]) => [text, CAUSES.get(code) ?? text] as const),
  ['leader{ballot}', '领导者{ballot}'],
  ['follower{ballot}', '跟随者{ballot}'],
  ['candidate{ballot}', '候选者{ballot}'],
  ['boot: life {life}', '第 {life} 次启动'],
  ['crash: the process is killed', '崩溃：进程被终止'],
  ['crash: its power fails', '崩溃：断电'],
  ['on disk: promised {ballot}', '已写入磁盘：承诺 {ballot}'],
  ['on disk: accepted {ballot} in slot {slot}', '已写入磁盘：在槽位 {slot} 接受 {ballot}'],
  ['applies slot {slot}', '应用槽位 {slot}'],
  ['has stored the genesis', '已保存初始成员名单'],
  ['has caught up with slot {slot}', '已追到槽位 {slot}'],
  ['reports no status', '没有报告状态'],
  ['chosen up to {chosen}, applied up to {applied}', '已选定到 {chosen}，已应用到 {applied}'],
];

const RULES = PHRASES.map(([english, chinese]) => ({
  pattern: new RegExp(`^${english.replaceAll(/\{(\w+)\}/g, String.raw`(?<$1>[\d. ]*)`)}$`),
  chinese: chinese.replaceAll(/\{(\w+)\}/g, '$$<$1>'),
}));

export function inChinese(text: string): string {
  const rule = RULES.find(({ pattern }) => pattern.test(text));
  return rule === undefined ? text : text.replace(rule.pattern, rule.chinese);
}
