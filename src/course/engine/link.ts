/**
 * A play as a short text for the fragment of a link. It begins with a version and ends with a
 * checksum, so that a link which somebody cut is not taken for a shorter play:
 *
 *     1.AP1-P2-A1-A2-A3-L1.RP2-1.pP1-cat-A1-A2.d1-3.pP2-dog-A2-A3.d4-5-6.k3x0
 *
 * Each part is a letter and its words. A letter keeps its meaning for ever, because links do. What
 * an older page could not read needs a new version.
 */
import { decodeActs, encodeActs } from './link-acts.ts';
import { decodeSetting, encodeSetting } from './link-setting.ts';
import type { Act, Setting } from './play.ts';
import type { Language } from './words.ts';

export interface Play {
  readonly setting: Setting;
  readonly acts: readonly Act[];
}

export type Decoded =
  | { readonly type: 'play'; readonly play: Play }
  | { readonly type: 'problem'; readonly reason: Readonly<Record<Language, string>> };

const VERSION = '1';
const MAX_LENGTH = 50_000;
const CHECKSUM_LENGTH = 4;

export function encodePlay({ acts, setting }: Play): string {
  const text = [VERSION, ...encodeSetting(setting), ...encodeActs(acts)].join('.');
  return `${text}.${checksum(text)}`;
}

export function decodePlay(text: string): Decoded {
  const [version, ...parts] = text.split('.');
  if (/^\d+$/.test(version ?? '') && Number(version) > Number(VERSION)) {
    return problem(
      'This link comes from a newer version of Synod. Open it there.',
      '这个链接来自更新版本的 Synod，请在那里打开。',
    );
  }
  const end = text.lastIndexOf('.');
  if (version !== VERSION || text.slice(end + 1) !== checksum(text.slice(0, end))) {
    return problem(
      'A part of this link is missing or changed. Copy the whole link again.',
      '这个链接缺了一部分，或者被改动过。请重新复制完整的链接。',
    );
  }
  const setting = decodeSetting(parts);
  const acts = decodeActs(parts.slice(0, -1));
  if (setting === undefined || acts === undefined || text.length > MAX_LENGTH) {
    return problem(
      'This link describes no play that this page knows.',
      '这个链接描述的不是本页面认识的演示。',
    );
  }
  return { type: 'play', play: { setting, acts } };
}

function problem(english: string, chinese: string): Decoded {
  return { type: 'problem', reason: { en: english, 'zh-CN': chinese } };
}

/** FNV-1a. It finds accidents, not attacks. */
function checksum(text: string): string {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  }
  return (hash >>> 0).toString(36).padStart(CHECKSUM_LENGTH, '0').slice(-CHECKSUM_LENGTH);
}
