/**
 * A rendered folder. It stays in place, because programs watch it. Its subfolders are real too, and
 * each file is a link through `..data`, which leads to the current version beside the folder:
 *
 *     conf/a/b.yml -> ../..data/a/b.yml
 *     conf/..data  -> ../.synod-1f2e3d4c-conf/SECRET
 *
 * Others cannot list the hidden folder. So only those who may enter `conf` find the version.
 */
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { printable } from '../../process/terminal-text.ts';
import { removeEntry } from '../../runtime/removal.ts';
import { syncFolder } from '../../runtime/user-files.ts';
import {
  type Drafts,
  folderMode,
  GROUP_AND_OTHERS,
  groupMatters,
  type NewFile,
  OWNER_ONLY,
  PERMISSIONS,
} from './output-permissions.ts';

type Files = ReadonlyMap<string, Buffer>;

export const CURRENT = '..data';
const VERSION = /^\.synod-[\da-f]{8}-/;
const SECRET = /\/[\da-f]{32}$/;
const OWN_LINK = /^(?:\.\.\/)*(?:\.\.data|\.synod-[\da-f]{8}-[^/]+\/[\da-f]{32})\/(.*)$/s;
const GROUP_WRITE = 0o020;
/** With the setgid and sticky bits. */
const FOLDER_BITS = 0o3777;
/** How long the old version stays, for a program that has just followed a link to it. */
const LINGER_MS = 250;

export class OutputFolder {
  readonly #path: string;
  readonly #mode: number | undefined;

  constructor(folder: string, mode: number | undefined) {
    this.#path = folder;
    this.#mode = mode;
  }

  /** Why `render` cannot use what is at the path. */
  problem(): string | undefined {
    const stat = lstat(this.#path);
    if (stat === undefined || this.#linkedVersion() !== undefined) return undefined;
    if (stat.isDirectory() && isMountPoint(this.#path))
      return 'this is a mount point, and its versions must lie beside it. Name a folder inside it';
    const isUsable =
      stat.isDirectory() &&
      (this.#current() !== undefined || fs.readdirSync(this.#path).length === 0);
    return isUsable
      ? undefined
      : 'render did not make this. Name a new path, such as one inside it';
  }

  /** Whether a `render` was cut short, or the folder is still a link, as version 0.8.0 made it. */
  get needsRepair(): boolean {
    return this.#linkedVersion() !== undefined || this.#oldVersions().length > 0;
  }

  repair(files: Files, drafts: Drafts): void {
    const linked = this.#linkedVersion();
    if (linked !== undefined) {
      // The linked version becomes the folder. No system call puts a folder in a link's place.
      if (fs.existsSync(linked)) this.#takeOver(linked, files, drafts);
      fs.unlinkSync(this.#path);
    }
    const unnamed = this.#versions().find((version) => lstat(path.join(version, CURRENT)));
    if (unnamed !== undefined && !fs.existsSync(this.#path)) fs.renameSync(unnamed, this.#path);
    syncFolder(path.dirname(this.#path));
    const current = this.#current();
    if (current !== undefined && fs.existsSync(current))
      this.#show(this.#path, current, drafts, () => true);
    this.#removeOldVersions();
  }

  /** Whether it shows exactly these files, and its version is as open as the folder itself. */
  has(files: Files): boolean {
    const current = this.#current();
    if (current === undefined || this.#newMode() !== undefined) return false;
    const [folders, links] = [foldersOf(files.keys()), linksIn(this.#path)];
    const isShown = (name: string, bytes: Buffer): boolean =>
      links.has(name) && holds(path.join(this.#path, name), bytes);
    return (
      links.size === files.size &&
      [...files].every(([name, bytes]) => isShown(name, bytes)) &&
      [...folders].every((name) => rightsOf(this.#path, name) === rightsOf(current, name)) &&
      // The version may still have a deleted key, whose link somebody has removed.
      [...treeOf(current)].every(([name, isFolder]) => isFolder || files.has(name))
    );
  }

  /** Makes a draft, and returns the function that publishes it. */
  prepare(files: Files, drafts: Drafts): () => Promise<void> {
    // A new folder appears with all its files.
    const root = fs.existsSync(this.#path) ? this.#path : path.join(drafts.work, 'folder');
    if (root !== this.#path) fs.mkdirSync(root, folderMode(OWNER_ONLY));
    const [before, mode] = [this.#current(), this.#newMode()];
    refuseCollision(root, files, before);
    // From here on, the folder's mode says that of new files.
    if (before === undefined) this.#setMode(root, [''], mode);
    const changed = this.#writeDraft(root, files, drafts, mode);
    return async () => {
      this.#switch(root, drafts, changed);
      this.#setMode(root, [...foldersOf(files.keys())].toReversed(), mode);
      if (root !== this.#path) fs.renameSync(root, this.#path);
      syncFolder(path.dirname(this.#path));
      if (before !== undefined) await sleep(LINGER_MS);
      this.#removeOldVersions();
    };
  }

  /** Nothing says who made a file there, so only those that are still rendered count as ours. */
  #takeOver(linked: string, wanted: Files, drafts: Drafts): void {
    const files = new Map<string, Buffer>();
    for (const [name, isFolder] of treeOf(linked)) {
      const file = path.join(linked, name);
      if (wanted.has(name) && isFile(file)) files.set(name, fs.readFileSync(file));
      else if (!isFolder)
        drafts.notes.add(`"${printable(name)}" is not rendered, and stays. Delete it if it is old`);
    }
    this.#switch(linked, drafts, this.#writeDraft(linked, files, drafts, undefined));
  }

  /** The mode that all files get, if `--mode` is new. Otherwise each keeps its own. */
  #newMode(): number | undefined {
    if (this.#current() === undefined) return this.#mode ?? OWNER_ONLY;
    const now = fs.statSync(this.#path).mode & PERMISSIONS;
    return this.#mode === undefined || now === folderMode(this.#mode) ? undefined : this.#mode;
  }

  #setMode(root: string, folders: readonly string[], mode: number | undefined): void {
    for (const folder of folders.map((name) => path.join(root, name)))
      if (mode !== undefined) fs.chmodSync(folder, modeOfFolder(fs.statSync(folder), mode));
  }

  /** Returns the names that have changed. The others are hard links, which need no sync. */
  #writeDraft(root: string, files: Files, drafts: Drafts, mode: number | undefined): Set<string> {
    const [draft, folders] = [path.join(drafts.work, 'draft'), foldersOf(files.keys())];
    drafts.copyFolder(root, draft);
    removeEntry(path.join(draft, CURRENT));
    for (const [name, isFolder] of treeOf(draft))
      if (!isFolder || !folders.has(name)) remove(path.join(draft, name));
    const shown = treeOf(root);
    const nearest = (name: string): fs.Stats =>
      name === '' || shown.get(name) === true
        ? fs.statSync(path.join(root, name))
        : nearest(folderOf(name));
    for (const name of folders) {
      const [folder, like] = [path.join(draft, name), nearest(name)];
      fs.mkdirSync(folder, { recursive: true });
      drafts.permit(folder, { like, mode: modeOfFolder(like, mode) });
    }
    const written = new Map<string, NewFile>();
    for (const [name, content] of files) {
      const [from, to] = [path.join(root, name), path.join(draft, name)];
      const old = shown.get(name) === false && isFile(from) ? from : undefined;
      if (old !== undefined && mode === undefined && holds(old, content) && isLinked(old, to))
        continue;
      const like = old === undefined ? nearest(folderOf(name)) : fs.statSync(old);
      const kept = like.mode & (old === undefined ? 0o666 : PERMISSIONS);
      // `--mode` does not open what somebody has closed since.
      const given =
        (this.#mode ?? kept) & (old === undefined ? PERMISSIONS : kept | ~GROUP_AND_OTHERS);
      written.set(name, { path: to, content, old, like, mode: mode ?? given });
    }
    drafts.write([...written.values()]);
    for (const name of folders) syncFolder(path.join(draft, name));
    return new Set(written.keys());
  }

  /**
   * No system call adds several names to a folder. So added files come first, and removed ones go
   * last, with links straight to their versions: no link dangles, and no version lacks a file.
   */
  #switch(root: string, drafts: Drafts, changed: ReadonlySet<string>): void {
    const [parent, like] = [path.dirname(this.#path), fs.statSync(root)];
    const hidden = `.synod-${randomBytes(4).toString('hex')}-${path.basename(this.#path)}`;
    const name = `${hidden}/${randomBytes(16).toString('hex')}`;
    const [version, before] = [path.join(parent, name), this.#current()];
    fs.mkdirSync(path.dirname(version), folderMode(OWNER_ONLY));
    // Whoever may render next must be able to remove it.
    drafts.permit(path.dirname(version), { like, mode: like.mode & GROUP_WRITE ? 0o771 : 0o711 });
    fs.renameSync(path.join(drafts.work, 'draft'), version);
    for (const folder of [path.dirname(version), parent]) syncFolder(folder);
    if (before === undefined)
      drafts.notes.add(
        `its files are links to a folder beside it, so a container must mount ${parent}`,
      );
    else {
      const [shown, next] = [treeOf(root), treeOf(version)];
      // Where a file turns into a folder, what is in that must wait for the switch.
      const isFree = (one: string): boolean =>
        one === '' || (shown.get(one) !== false && isFree(folderOf(one)));
      for (const [one, isFolder] of next) {
        if (shown.has(one) || !isFree(one)) continue;
        if (isFolder) makeFolder(root, one, version, drafts);
        else link(root, one, `../${name}`, drafts);
      }
      for (const one of linksIn(root, shown))
        if (next.get(one) !== false && isFile(path.join(before, one)))
          link(root, one, path.relative(this.#path, before), drafts);
    }
    putLink(`../${name}`, path.join(root, CURRENT), drafts);
    syncFolder(root);
    this.#show(root, version, drafts, (one) => changed.has(one));
  }

  /** Makes the folder match its version. A link is renewed for those who watch only its name. */
  #show(root: string, version: string, drafts: Drafts, isNew: (name: string) => boolean): void {
    const [shown, wanted] = [treeOf(root), treeOf(version)];
    const links = linksIn(root, shown);
    const folders = foldersOf(links);
    const isSpent = (folder: string): boolean =>
      (folders.has(folder) || pathTo(folder).some((one) => wanted.get(one) === false)) &&
      fs.readdirSync(path.join(root, folder)).length === 0;
    for (const [name, isFolder] of [...shown].toReversed())
      if (wanted.get(name) !== isFolder && (isFolder ? isSpent(name) : links.has(name)))
        remove(path.join(root, name));
    for (const [name, isFolder] of wanted) {
      // Only a takeover, which works beside the path, replaces files that are not our links.
      if (root === this.#path && shown.get(name) === false && !links.has(name)) continue;
      if (isFolder) makeFolder(root, name, version, drafts);
      else if (isNew(name) || targetOf(path.join(root, name)) !== way(name, CURRENT))
        link(root, name, CURRENT, drafts);
    }
    // Traefik reads subfolders, but watches only the top. So the last event is there.
    putLink(path.relative(this.#path, version), path.join(root, CURRENT), drafts);
    for (const name of foldersOf(wanted.keys())) syncFolder(path.join(root, name));
  }

  #removeOldVersions(): void {
    for (const version of this.#oldVersions()) remove(version);
  }

  #oldVersions(): string[] {
    const current = this.#current()?.replace(SECRET, '');
    return this.#versions().filter((one) => one !== current);
  }

  #versions(): string[] {
    return fs.readdirSync(path.dirname(this.#path)).flatMap((name) => this.#version(name) ?? []);
  }

  #version(name: string): string | undefined {
    const isOurs = VERSION.test(name) && name.replace(VERSION, '') === path.basename(this.#path);
    return isOurs ? path.join(path.dirname(this.#path), name) : undefined;
  }

  #current(): string | undefined {
    const target = targetOf(path.join(this.#path, CURRENT)).replace(/^\.\.\//, '');
    const hidden = SECRET.test(target) ? this.#version(path.dirname(target)) : undefined;
    return hidden && path.join(hidden, path.basename(target));
  }

  #linkedVersion(): string | undefined {
    return this.#version(targetOf(this.#path));
  }
}

/** The paths below a folder, each after those above it, and whether each is a folder. */
function treeOf(root: string, base = '', tree = new Map<string, boolean>()): Map<string, boolean> {
  for (const entry of fs.readdirSync(path.join(root, base), { withFileTypes: true })) {
    const name = path.join(base, entry.name);
    if (name !== CURRENT) tree.set(name, entry.isDirectory());
    if (entry.isDirectory()) treeOf(root, name, tree);
  }
  return tree;
}

/** The links that `render` has made. All other files in the folder are somebody else's. */
function linksIn(root: string, tree = treeOf(root)): Set<string> {
  const isOwn = (name: string) => OWN_LINK.exec(targetOf(path.join(root, name)))?.[1] === name;
  return new Set([...tree.keys()].filter(isOwn));
}

function refuseCollision(root: string, files: Files, current: string | undefined): void {
  const [shown, folders] = [treeOf(root), foldersOf(files.keys())];
  const links = linksIn(root, shown);
  for (const [name, isFolder] of shown) {
    if (isFolder || links.has(name)) continue;
    if (!folders.has(name) && !pathTo(name).some((one) => files.has(one))) continue;
    if (current !== undefined && treeOf(current).get(name) === false) {
      const replaced = `something has replaced the link "${printable(name)}" with a file`;
      throw new Error(`${replaced}, as sed -i does. Move or delete that file`);
    }
    throw new Error(`render did not make "${printable(name)}", which is in its way. Move it`);
  }
}

/** The folders above a path, and the path itself. */
function pathTo(name: string): string[] {
  return [...foldersOf([name]), name];
}

function folderOf(name: string): string {
  return name.slice(0, Math.max(name.lastIndexOf('/'), 0));
}

/** The folders that these paths need, each after those above it. The top one is `''`. */
function foldersOf(names: Iterable<string>): Set<string> {
  const folders = new Set(['']);
  const add = (folder: string): void => {
    if (!folders.has(folder)) add(folderOf(folder));
    folders.add(folder);
  };
  for (const name of names) add(folderOf(name));
  return folders;
}

function modeOfFolder({ mode }: fs.Stats, ofFiles: number | undefined): number {
  const kept = mode & FOLDER_BITS;
  return ofFiles === undefined ? kept : (kept & ~PERMISSIONS) | folderMode(ofFiles);
}

/** What a copy of a folder keeps, as far as it decides who may enter. */
function rightsOf(root: string, name: string): string {
  const { gid, mode = 0, uid } = lstat(path.join(root, name)) ?? {};
  return [mode & PERMISSIONS, groupMatters(mode) && gid, process.getuid?.() === 0 && uid].join();
}

function makeFolder(root: string, name: string, version: string, drafts: Drafts): void {
  const [folder, like] = [path.join(root, name), fs.statSync(path.join(version, name))];
  // One that a killed `render` left empty may still lack its permissions.
  if (fs.existsSync(folder) && fs.readdirSync(folder).length > 0) return;
  fs.mkdirSync(folder, { recursive: true, mode: folderMode(OWNER_ONLY) });
  drafts.permit(folder, { like, mode: like.mode & FOLDER_BITS });
}

/** The target of the link `name`. `through` is relative to the top folder. */
function way(name: string, through: string): string {
  return `${'../'.repeat(name.split('/').length - 1)}${through}/${name}`;
}

function link(root: string, name: string, through: string, drafts: Drafts): void {
  putLink(way(name, through), path.join(root, name), drafts);
}

function putLink(target: string, file: string, { work }: Drafts): void {
  fs.symlinkSync(target, path.join(work, 'link'));
  fs.renameSync(path.join(work, 'link'), file);
}

function targetOf(file: string): string {
  return lstat(file)?.isSymbolicLink() === true ? fs.readlinkSync(file) : '';
}

function lstat(file: string): fs.Stats | undefined {
  return fs.lstatSync(file, { throwIfNoEntry: false });
}

function isFile(file: string): boolean {
  return fs.existsSync(file) && fs.statSync(file).isFile();
}

function holds(file: string, bytes: Buffer): boolean {
  return isFile(file) && fs.readFileSync(file).equals(bytes);
}

/** Linux refuses a hard link to the file of another user. */
function isLinked(from: string, to: string): boolean {
  try {
    fs.linkSync(fs.realpathSync.native(from), to);
    return true;
  } catch {
    return false;
  }
}

/** A bind mount has the device of its parent. But Linux compares mounts before it looks for a name. */
function isMountPoint(folder: string): boolean {
  const none = `.synod-${randomBytes(8).toString('hex')}`;
  try {
    fs.renameSync(path.join(folder, none), path.join(folder, '..', none));
    return false;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EXDEV';
  }
}

function remove(place: string): void {
  if (fs.existsSync(path.dirname(place))) removeEntry(place);
}
