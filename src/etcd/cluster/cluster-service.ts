/** etcd's Cluster service. It is read-only: membership changes go through Synod's client port. */
import { anyRules } from '../../api/caller.ts';
import type { MemberStatus } from '../../replica/peers/peers.ts';
import type { Call } from '../call.ts';
import { ofServer } from '../failures.ts';
import type { CallOf, Handlers } from '../handlers.ts';
import type { MemberUrls } from './member-urls.ts';

const ELSEWHERE = ofServer(
  'unimplemented',
  "change the members with /v1/cluster/members on Synod's client port",
);

export function clusterService(urls: MemberUrls): Handlers {
  return {
    MemberList({ linearizable }, call) {
      const list = (): void => void urls.refresh().then(() => listMembers(call, urls));
      if (linearizable) call.read({ consistency: 'linearizable' }, anyRules, list);
      else list();
    },
    MemberAdd: refuse,
    MemberRemove: refuse,
    MemberUpdate: refuse,
    MemberPromote: refuse,
  };
}

/** As in etcd, the header has no revision. So a caller without a token learns nothing about the store. */
function listMembers(call: CallOf<'MemberList'>, urls: MemberUrls): void {
  const members = call.replica.status().members.map((member) => ({
    ID: member.id,
    name: `replica-${member.id}`,
    peerURLs: [member.peerUrl],
    clientURLs: urls.urlsOf(member),
    isLearner: isLearner(call, member),
  }));
  call.respond({ header: { ...call.header(), revision: 0 }, members });
}

export function isLearner(
  { replica }: Pick<Call, 'replica'>,
  { id }: Pick<MemberStatus, 'id'>,
): boolean {
  return replica.deciders()?.voters.includes(id) === false;
}

function refuse(_request: unknown, call: Pick<Call, 'fail'>): void {
  call.fail(ELSEWHERE);
}
