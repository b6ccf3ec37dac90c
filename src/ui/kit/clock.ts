/** A ticking clock for labels such as "12 s ago", and time formatting. */
import { signal } from '@preact/signals';
import { language } from '../app/language.ts';

const EVERY_MS = 1_000;
const SECONDS = 1_000;
const MINUTES = 60_000;
const HOURS = 3_600_000;
const DAYS = 86_400_000;

let timer: ReturnType<typeof setInterval> | undefined;

/** The current time, updated once a second while any component subscribes. */
export const nowMs = signal(Date.now(), {
  watched: () => {
    nowMs.value = Date.now();
    timer = setInterval(() => (nowMs.value = Date.now()), EVERY_MS);
  },
  unwatched: () => clearInterval(timer),
});

/** Formats the time of day, such as `03:02:11`. */
export function timeText(atMs: number): string {
  return new Date(atMs).toLocaleTimeString(language.value, { hourCycle: 'h23' });
}

/** Formats a timestamp as the time of day, with the date unless it is today. */
export function momentText(atMs: number): string {
  const date = new Date(atMs);
  if (date.toDateString() === new Date().toDateString()) return timeText(atMs);
  const day = date.toLocaleDateString(language.value, { month: 'short', day: 'numeric' });
  return `${day} ${timeText(atMs)}`;
}

/** Formats a duration, such as `12 s`, `4 min 30 s`, `2 h 5 min` or `12 days`. */
export function durationText(ms: number): string {
  const isChinese = language.value === 'zh-CN';
  const [hour, minute, second] = isChinese ? ['小时', '分钟', '秒'] : ['h', 'min', 's'];
  if (ms >= 3 * DAYS) return `${Math.floor(ms / DAYS)} ${isChinese ? '天' : 'days'}`;
  if (ms < MINUTES) return `${Math.max(0, Math.floor(ms / SECONDS))} ${second}`;
  const minutes = Math.floor((ms % HOURS) / MINUTES);
  const seconds = Math.floor((ms % MINUTES) / SECONDS);
  if (ms < HOURS) return `${minutes} ${minute}${seconds === 0 ? '' : ` ${seconds} ${second}`}`;
  return `${Math.floor(ms / HOURS)} ${hour}${minutes === 0 ? '' : ` ${minutes} ${minute}`}`;
}
