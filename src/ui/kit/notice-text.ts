/** Words a warning, a reason or a refusal in Chinese, by its code. */
import { filled, isNotice, type Notice } from '../../notices/notice.ts';
import { CHINESE } from './notices-chinese.ts';

const TEMPLATES = new Map(Object.entries(CHINESE));

/** A code of a later version keeps its English text. */
export function inChinese({ code, text, values }: Notice): string {
  const template = TEMPLATES.get(code);
  if (template === undefined) return text;
  const main = filled(template, (name) => valueText(name, values[name]));
  return isNotice(values['note']) ? `${main}；${inChinese(values['note'])}` : main;
}

function valueText(name: string, value: unknown): string {
  if (Array.isArray(value)) return value.map((one) => valueText(name, one)).join('、') || '无';
  if (isNotice(value)) return inChinese(value);
  if (name === 'prefixes') return value === '' ? '整个存储' : `“${String(value)}”`;
  return String(value);
}
