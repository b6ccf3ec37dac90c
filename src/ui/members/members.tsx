/** Lists the cluster's members, with buttons for membership changes. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { hasCode } from '../../notices/notice.ts';
import { texts } from '../app/language.ts';
import { Outcome } from '../app/outcome.tsx';
import { route, replaceRoute } from '../app/route.ts';
import { may } from '../kit/access.ts';
import type { ClusterStatus } from '../../client/routes/cluster.ts';
import { refresh } from '../kit/live.ts';
import { PriorityBadge, ReadLeaseBadge, RoleBadge } from '../kit/member-badges.tsx';
import { READ_CLUSTER, Screen, WRITE_CLUSTER } from '../kit/screen.tsx';
import { sizeText } from '../../runtime/size-text.ts';
import { WithStatus } from '../kit/with-status.tsx';
import { lostAtMs } from '../kit/connection.ts';
import { ChangeDialog } from './change-dialog.tsx';
import { CHANGE_TEXT } from './change-texts.ts';
import { type Change, changeIn, changesFor } from './member-change.ts';

const TEXT = texts(
  {
    title: 'Members',
    quorums: (phase1: number, phase2: number) =>
      `An election needs ${phase1} of the voters, and a write needs ${phase2}.`,
    replica: 'Replica',
    name: (id: number) => `Replica ${id}`,
    role: 'Role',
    peerUrl: 'For peers',
    clientUrl: 'For clients',
    lag: 'Slots behind',
    actions: 'Actions',
    to: (id: number, size: string) => `A snapshot is being sent to replica ${id}: ${size} so far.`,
    from: (id: number, size: string) =>
      `A snapshot is arriving from replica ${id}: ${size} so far.`,
  },
  {
    title: '成员',
    quorums: (phase1: number, phase2: number) => `选举需要 ${phase1} 票，写入需要 ${phase2} 票。`,
    replica: '副本',
    name: (id: number) => `副本 ${id}`,
    role: '角色',
    peerUrl: '副本间地址',
    clientUrl: '客户端地址',
    lag: '落后槽位数',
    actions: '操作',
    to: (id: number, size: string) => `正在向副本 ${id} 发送快照，已发送 ${size}。`,
    from: (id: number, size: string) => `正在从副本 ${id} 接收快照，已接收 ${size}。`,
  },
);

const COLUMNS = ['replica', 'role', 'clientUrl', 'peerUrl', 'lag'] as const;

export function Members(): JSX.Element {
  return (
    <Screen title={TEXT.value.title} needs={[READ_CLUSTER]}>
      <WithStatus>{(status) => <Membership status={status} />}</WithStatus>
    </Screen>
  );
}

function Membership({ status }: { readonly status: ClusterStatus }): JSX.Element {
  const text = TEXT.value;
  const { quorums, transfers } = status;
  const done = useSignal<Change | undefined>(undefined);
  const change = changeIn(route.value.query);
  const mayChange = may(WRITE_CLUSTER);
  const openedAt = location.hash;
  const finish = (): void => {
    done.value = change;
    // Close the dialog only if the user has not navigated away while the request was in flight.
    if (location.hash === openedAt) closeDialog();
    refresh();
  };
  return (
    <>
      {done.value !== undefined && (
        <Outcome key={done.value}>
          {CHANGE_TEXT.value[done.value.type](done.value.replica).done}
        </Outcome>
      )}
      {quorums !== null && <p>{text.quorums(quorums.phase1, quorums.phase2)}</p>}
      {mayChange && (
        <div class="row buttons">
          <ChangeButton type="add" replica={0} look="primary" />
          <ChangeButton type="quorums" replica={0} />
          {hasCode(status.warningCodes, 'upgrade_ready', 'upgrade_blocked') && (
            <ChangeButton type="level" replica={0} />
          )}
        </div>
      )}
      <MemberTable status={status} />
      {transfers.map(({ bytes, direction, peer }) => (
        <p key={`${direction} ${peer}`} class="notice info">
          {text[direction === 'to' ? 'to' : 'from'](peer, sizeText(bytes))}
        </p>
      ))}
      {mayChange && change !== undefined && (
        <ChangeDialog
          key={openedAt}
          change={change}
          status={status}
          onDone={finish}
          onClose={closeDialog}
        />
      )}
    </>
  );
}

function closeDialog(): void {
  replaceRoute(['members'], {});
}

function MemberTable({ status }: { readonly status: ClusterStatus }): JSX.Element {
  const text = TEXT.value;
  const { leader, members, replica } = status;
  const mayChange = may(WRITE_CLUSTER);
  const lost = lostAtMs.value === undefined ? undefined : replica;
  return (
    <table class="stacks">
      <thead>
        <tr>
          {COLUMNS.map((name) => (
            <th key={name} scope="col">
              {text[name]}
            </th>
          ))}
          {mayChange && (
            <th scope="col" class="number">
              {text.actions}
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {members.map((member) => (
          <tr key={member.id}>
            <th scope="row" id={`member-${member.id}`}>
              {text.name(member.id)}
            </th>
            <td data-label={text.role}>
              <RoleBadge
                member={member}
                isLeader={member.id === leader}
                isLost={member.id === lost}
              />
              <ReadLeaseBadge member={member} isLost={member.id === lost} />
              <PriorityBadge member={member} />
            </td>
            <td data-label={text.clientUrl} class="long">
              {member.clientUrl}
            </td>
            <td data-label={text.peerUrl} class="long">
              {member.peerUrl}
            </td>
            <td data-label={text.lag}>{member.lag}</td>
            {mayChange && (
              <td>
                <div class="row row-actions members-actions">
                  {changesFor(member, leader).map((type) => (
                    <ChangeButton key={type} type={type} replica={member.id} look="small" />
                  ))}
                </div>
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function ChangeButton({ look, replica, type }: Change & { readonly look?: string }): JSX.Element {
  const isOfMember = replica > 0;
  const open = (): void =>
    replaceRoute(['members'], { do: type, ...(isOfMember && { replica: `${replica}` }) });
  return (
    <button
      type="button"
      class={look}
      aria-describedby={isOfMember ? `member-${replica}` : undefined}
      onClick={open}
    >
      {CHANGE_TEXT.value[type](replica).short}
    </button>
  );
}
