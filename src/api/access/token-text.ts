/** A token as clients send it. It includes the token's name, so two tokens never have one hash. */
import { randomBytes } from 'node:crypto';

const SECRET_BYTES = 32;

export function drawTokenText(name: string): string {
  return `synod_${name}_${randomBytes(SECRET_BYTES).toString('base64url')}`;
}

export function isTokenText(name: string, text: string): boolean {
  return /^synod_([^_]+)_[\w-]{43}$/.exec(text)?.[1] === name;
}
