/** The root folder of a minimal Debian, which has no Node. */
import { spawnSync } from 'node:child_process';
import { whyNoMachines } from './machines.ts';
import { prepared, sh } from './prepared.ts';

export function whyNoDebian(): string | undefined {
  const isMissing = spawnSync('debootstrap', ['--version']).error !== undefined;
  return isMissing ? 'debootstrap is not installed' : whyNoMachines();
}

/** The package libatomic1 is not installed, but lies in `/var/cache/apt/archives`. */
export function minimalDebian(): string {
  // On Debian, this machine's own release and mirror. Elsewhere, debootstrap chooses the mirror.
  const question = ['indextargets', '--format', '$(CODENAME) $(REPO_URI)', 'Label: Debian'];
  const { stdout } = spawnSync('apt-get', question, { encoding: 'utf8' });
  const [, suite = 'stable', mirror = ''] = /^(\w+) (http\S+)$/m.exec(stdout) ?? [];
  return prepared('debian', suite, (folder) => {
    // With a namespace of its own, an interrupted debootstrap leaves nothing mounted.
    const bootstrap = 'unshare --mount debootstrap --variant=minbase --include=libatomic1';
    sh(folder, `log=$(${bootstrap} ${suite} . ${mirror}) || { echo "$log" >&2; exit 1; }`);
    sh(folder, 'chroot . dpkg --purge libatomic1');
  });
}
