/** Gives a new version of a file or folder the owner, the mode and the ACL of the old one. */
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

export const OWNER_ONLY = 0o600;
export const PERMISSIONS = 0o777;
export const GROUP_AND_OTHERS = 0o077;
const OTHERS_READ = 0o004;
const KEEP_ACL = process.platform === 'linux' ? '--preserve=mode' : '-p';

export interface Permissions {
  readonly mode: number;
  /** Has the owner and the group to keep. */
  readonly like: fs.Stats | undefined;
}

export interface NewFile extends Permissions {
  readonly path: string;
  readonly content: Buffer;
  /** The file that it replaces. */
  readonly old: string | undefined;
}

/** Whoever may read the files may enter their folder, and the owner may change it. */
export function folderMode(mode: number): number {
  return mode | ((mode & 0o444) >> 2) | 0o700;
}

let hasFullCp: boolean | undefined;

/** Node cannot read an ACL, but `cp` copies it. BusyBox's does not, and has no `--version`. */
function canCopyAcls(): boolean {
  return (hasFullCp ??=
    process.platform !== 'linux' || spawnSync('cp', ['--version']).status === 0);
}

/** With an ACL, the group bits are its mask: the group itself may have none of those rights. */
export function groupMatters(mode: number): boolean {
  return ((mode >> 3) & 0o7) !== (mode & 0o7);
}

/** Makes the drafts of one version. Only this user can enter `work`, so none is ever too open. */
export class Drafts {
  readonly work: string;
  readonly #isModeGiven: boolean;
  /** What the user should know, once the version is in place. */
  readonly notes = new Set<string>();

  constructor(work: string, isModeGiven: boolean) {
    this.work = work;
    this.#isModeGiven = isModeGiven;
  }

  /** Copies a folder with its ACLs where that is possible, and else makes an empty one. */
  copyFolder(from: string, to: string): void {
    if (canCopyAcls()) execFileSync('cp', [KEEP_ACL, '-RP', `${from}/.`, to], { stdio: 'pipe' });
    else fs.mkdirSync(to, folderMode(OWNER_ONLY));
  }

  /** Writes and syncs files. Each starts as a copy of the one that it replaces, for its ACL. */
  write(files: readonly NewFile[]): void {
    const [links, copies] = [path.join(this.work, 'links'), path.join(this.work, 'copies')];
    const replacing = files.flatMap(({ old, path: to }) => (old === undefined ? [] : { old, to }));
    if (replacing.length > 0 && canCopyAcls()) {
      fs.mkdirSync(links);
      replacing.forEach(({ old }, at) => fs.symlinkSync(old, path.join(links, `${at}`)));
      execFileSync('cp', [KEEP_ACL, '-RL', links, copies], { stdio: 'pipe' });
      replacing.forEach(({ to }, at) => {
        fs.renameSync(path.join(copies, `${at}`), to);
        fs.chmodSync(to, OWNER_ONLY);
      });
    }
    for (const file of files) {
      const descriptor = fs.openSync(file.path, 'w', OWNER_ONLY);
      try {
        fs.writeFileSync(descriptor, file.content);
        this.permit(file.path, file);
        fs.fsyncSync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
    }
  }

  /** Throws rather than give the rights of the old version to somebody else. */
  permit(file: string, { like, mode }: Permissions): void {
    if (like !== undefined) {
      if (groupMatters(mode) && !this.#isModeGiven && !canCopyAcls())
        throw new Error(
          'it may have an ACL, which only the cp of coreutils can keep. Install that, or give --mode',
        );
      if (!hasOwner(file, -1, like.gid) && groupMatters(mode))
        throw new Error(
          `this user cannot give a file to its group, ${like.gid}. Join that group, or change it with chgrp`,
        );
      if (!hasOwner(file, like.uid, -1) && like.uid !== 0 && (mode & OTHERS_READ) === 0)
        this.notes.add(
          `only root can keep its owner, so user ${like.uid} can now read it only through a group or an ACL`,
        );
    }
    fs.chmodSync(file, mode);
  }
}

/** Sets the owner or the group, if this user may. */
function hasOwner(file: string, uid: number, gid: number): boolean {
  try {
    fs.chownSync(file, uid, gid);
    return true;
  } catch {
    const stat = fs.statSync(file);
    return stat.uid === uid || stat.gid === gid;
  }
}
