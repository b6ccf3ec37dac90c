/**
 * The layout shared by all cluster screens: the heading, the token, and a warning while a replica
 * is down. If the token lacks permission for a screen, a notice replaces the content.
 */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { texts } from '../app/language.ts';
import { hasMoved } from '../app/route.ts';
import { askForFirstToken, may, question, rights } from './access.ts';
import { lostAtMs } from './connection.ts';
import { healthOf } from './health.ts';
import { HealthSentence, MixedClusters } from './health-sentence.tsx';
import { isMixed } from './observations.ts';
import { isRemoved, live, unready } from './live.ts';
import { LostReplica, RemovedReplica } from './lost-replica.tsx';
import { rightText, RuleList } from './rule-list.tsx';
import type { Right } from './rules.ts';
import { noteUser } from './token-user.ts';

const TEXT = texts(
  {
    token: (name: string) => `Token: ${name}`,
    enter: 'Enter a token',
    missing: 'You need a token to see this.',
    denied: (name: string) => `The token “${name}” does not allow this screen. It may:`,
    needs: (rights: readonly string[]) => `Use a token that may ${rights.join(', or ')}.`,
  },
  {
    token: (name: string) => `令牌：${name}`,
    enter: '输入令牌',
    missing: '访问此页面需要令牌。',
    denied: (name: string) => `令牌“${name}”无权访问此页面。现有权限：`,
    needs: (rights: readonly string[]) => `请换用具有“${rights.join('”或“')}”权限的令牌。`,
  },
);

export const READ_CLUSTER: Right = { allow: 'read', part: 'cluster' };
export const WRITE_CLUSTER: Right = { allow: 'write', part: 'cluster' };
export const READ_ACCESS: Right = { allow: 'read', part: 'access' };
export const WRITE_ACCESS: Right = { allow: 'write', part: 'access' };

interface ScreenProps {
  readonly title: ComponentChildren;
  /** Permissions that give access to the screen. Any one of them is enough. */
  readonly needs: readonly Right[];
  /** Shows the cluster's health summary even when the cluster is healthy. */
  readonly isOverview?: boolean;
  readonly children?: ComponentChildren;
}

export function Screen({ children, isOverview = false, needs, title }: ScreenProps): JSX.Element {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    // Navigation removed the focused link, so move the focus to the heading.
    if (hasMoved() && document.activeElement === document.body) heading.current?.focus();
  }, []);
  noteUser(rights.value);
  const { isOn = false, name } = rights.value ?? {};
  // Other screens stay, because they may hold unsaved work.
  const isOfCluster = needs.every(({ part }) => part === 'cluster');
  const isObsolete = isOfCluster && may(READ_CLUSTER) && isRemoved.value;
  return (
    <div class={isOverview ? 'screen cluster' : 'screen'}>
      <div class="row screen-head">
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {isOn && (
          <button type="button" class="small" onClick={() => (question.value = 'change')}>
            {name === undefined ? TEXT.value.enter : TEXT.value.token(name)}
          </button>
        )}
      </div>
      {may(READ_CLUSTER) && <Health isAlwaysShown={isOverview} />}
      {needs.some(may) ? !isObsolete && children : <Denied needs={needs} />}
    </div>
  );
}

function Health({ isAlwaysShown }: { readonly isAlwaysShown: boolean }): JSX.Element | null {
  const { failure, status } = live.value;
  if (isMixed(live.value)) return <MixedClusters ids={live.value.clusters} />;
  if (isRemoved.value) return <RemovedReplica />;
  if (lostAtMs.value !== undefined) return <LostReplica status={status} />;
  if (failure !== undefined || status === undefined || status.members.length === 0) return null;
  const health = healthOf(status, status.quorums, unready.value);
  return isAlwaysShown || health.state !== 'good' ? <HealthSentence health={health} /> : null;
}

function Denied({ needs }: Pick<ScreenProps, 'needs'>): JSX.Element {
  const { name, rules = [] } = rights.value ?? {};
  useEffect(() => {
    if (name === undefined) askForFirstToken();
  }, [name]);
  return (
    <div class="notice info">
      <p>{name === undefined ? TEXT.value.missing : TEXT.value.denied(name)}</p>
      {name !== undefined && (
        <>
          <RuleList rules={rules} />
          <p>{TEXT.value.needs(needs.map(rightText))}</p>
        </>
      )}
    </div>
  );
}
