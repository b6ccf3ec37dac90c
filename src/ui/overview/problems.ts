/** Derives a list of cluster problems from member status and this replica's warnings. */
import type { Unready } from '../../client/member-readiness.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { hasCode, type Notice } from '../../notices/notice.ts';

export type Problem =
  /** This replica hears no other, so it may be the one that is cut off. */
  | { readonly type: 'alone' }
  | { readonly type: 'silent'; readonly replica: number; readonly host: string }
  | { readonly type: 'suspect' | 'low' | 'full'; readonly replica: number }
  | { readonly type: 'notReady'; readonly reason: Notice }
  | { readonly type: 'peerNotReady'; readonly replica: number; readonly reasons: readonly Notice[] }
  | { readonly type: 'warning'; readonly warning: Notice };

/** Warnings that duplicate what the per-member status already shows. */
const TOLD_BY_MEMBERS = ['voters_missing', 'disk_low', 'disk_full'] as const;

export function problemsOf(
  status: ClusterStatus,
  unready: Unready = new Map(),
): readonly Problem[] {
  const others = status.members.filter(({ id }) => id !== status.replica);
  const isAlone = others.length > 0 && others.every(({ reachable }) => !reachable);
  return [
    ...(isAlone ? [{ type: 'alone' } as const] : []),
    ...(status.reasonCodes ?? []).map((reason) => ({ type: 'notReady', reason }) as const),
    ...status.members.flatMap(({ disk, id, reachable, peerUrl, role }): readonly Problem[] => {
      if (!reachable) return [{ type: 'silent', replica: id, host: hostOf(peerUrl) }];
      const problems: Problem[] = [];
      const told = id === status.replica ? undefined : unready.get(id);
      if (role === 'suspect') problems.push({ type: 'suspect', replica: id });
      else if (told !== undefined)
        problems.push({ type: 'peerNotReady', replica: id, reasons: told.reasonCodes ?? [] });
      if (disk === 'low' || disk === 'full') problems.push({ type: disk, replica: id });
      return problems;
    }),
    ...(status.warningCodes ?? [])
      .filter((warning) => !hasCode(warning, ...TOLD_BY_MEMBERS))
      .map((warning) => ({ type: 'warning', warning }) as const),
  ];
}

function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname : url;
}
