/** Loads the configuration for the sole member of a new cluster. */
import { type Config, loadConfig } from './config.ts';
import type { ConfigSources } from './setting-sources.ts';

export interface OwnMember {
  readonly type: 'member';
  readonly config: Config;
  readonly replicaId: number;
  readonly dataDir: string;
  readonly address: { readonly peerUrl: string; readonly clientUrl: string };
}

type OwnMemberLoaded =
  | OwnMember
  | { readonly type: 'refused'; readonly problems: readonly string[] };

export function loadOwnMember(sources: ConfigSources): OwnMemberLoaded {
  const loaded = loadConfig(sources);
  if (loaded.type === 'refused') {
    const problems = loaded.problems.map((problem) => `configuration: ${problem}`);
    return { type: 'refused', problems };
  }
  if (loaded.type !== 'config') {
    return { type: 'refused', problems: ['--check and --version only work with npm start'] };
  }
  const { config } = loaded;
  const { dataDir, members, replicaId } = config;
  const own = members.find(({ id }) => id === replicaId);
  if (own === undefined) {
    const problem = `configuration: members must include this replica, ${replicaId}`;
    return { type: 'refused', problems: [problem] };
  }
  const address = { peerUrl: own.peerUrl, clientUrl: own.clientUrl };
  return { type: 'member', config, replicaId, dataDir, address };
}
