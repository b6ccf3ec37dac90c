/**
 * Keeps the members' etcd URLs across restarts. The file is only a cache: a replica runs without
 * it. Writes are asynchronous, because the disk may hang.
 */
import { existsSync, readFileSync } from 'node:fs';
import { streamDurableFile } from '../../runtime/durable-file.ts';
import { MEMBER_ETCD_URLS, type MemberEtcdUrl } from '../../transport/messages/probe-messages.ts';

export class UrlFile {
  readonly #path: string;
  readonly #warn: (text: string) => void;
  #text = '[]';
  #wanted = '[]';
  #hasFailed = false;
  #writing: Promise<void> | undefined;

  constructor(path: string, warn: (text: string) => void) {
    this.#path = path;
    this.#warn = warn;
  }

  read(): readonly MemberEtcdUrl[] {
    try {
      if (existsSync(this.#path)) this.#text = readFileSync(this.#path, 'utf8');
      return MEMBER_ETCD_URLS.parse(JSON.parse(this.#text));
    } catch {
      this.#warn(`${this.#path} is unreadable, so the members are asked for their etcd URLs again`);
      return [];
    }
  }

  /** Writes `urls` if the file differs. Call it regularly, so that a failed write is repeated. */
  update(urls: readonly MemberEtcdUrl[]): void {
    this.#wanted = JSON.stringify(urls);
    if (this.#wanted === this.#text) return;
    this.#writing ??= this.#write(this.#wanted).finally(() => (this.#writing = undefined));
  }

  async settle(): Promise<void> {
    await this.#writing;
  }

  async #write(text: string): Promise<void> {
    try {
      await streamDurableFile(this.#path, text);
      this.#text = text;
      this.#hasFailed = false;
      if (this.#wanted !== text) await this.#write(this.#wanted);
    } catch (error) {
      if (!this.#hasFailed) this.#warn(`could not save the members' etcd URLs: ${String(error)}`);
      this.#hasFailed = true;
    }
  }
}
