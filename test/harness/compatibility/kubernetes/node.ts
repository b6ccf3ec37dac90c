/**
 * A node of Kubernetes: containerd, a kubelet, kube-proxy and CoreDNS. Call it only in namespaces of its
 * own (pods.ts), because it changes mounts, routes and the firewall.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { outputOf } from '../programs.ts';
import { eventually, type Sandbox } from '../sandbox.ts';
import type { ApiServer } from './api-server.ts';

export const NODE = 'node';
export const CNI_PLUGINS = '/usr/lib/cni';
export const ADDRESS = '10.88.0.1';
const SOCKET = '/run/containerd/containerd.sock';
const PAUSE = 'pause.example/pause:1';
/** containerd hashes and unpacks some 400 MB. */
const IMPORT_MS = 600_000;

/** Its replicas run but never become ready, because no peer finds their port. */
export const DEAF_IMAGE = 'registry.example/synod:deaf';

export const RELEASED_IMAGE = 'registry.example/synod:released';

const imageConfig = z.looseObject({ config: z.looseObject({ Env: z.array(z.string()) }) });
const manifest = z.tuple([z.looseObject({ Config: z.string() })]);

export async function isolate(): Promise<void> {
  await outputOf('sh', [
    '-ec',
    `for folder in /run /var/lib /var/log; do mount -t tmpfs none $folder; done
     # A kubelet would change these for the whole machine, so it sees files with the values that it wants.
     for folder in /proc/sys/vm /proc/sys/kernel; do mount --bind -o ro $folder $folder; done
     for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
       file=$(mktemp -p /run); echo \${setting#*=} > $file; mount --bind $file /proc/sys/\${setting%=*}
     done
     printf 'nameserver ${ADDRESS}\\nsearch cluster.local\\noptions ndots:5\\n' > /run/resolv.conf
     mount --bind /run/resolv.conf /etc/resolv.conf
     ip link set lo up
     ip link add cni0 type bridge
     ip address add ${ADDRESS}/16 dev cni0
     ip link set cni0 up
     ip route add default dev cni0`,
  ]);
}

/** The image in the file gets these names. Resolves when the node is ready. */
export async function startNode(
  sandbox: Sandbox,
  api: ApiServer,
  image: { readonly file: string; readonly names: readonly string[] },
): Promise<void> {
  const write = (name: string, content: string | object): string => {
    const file = join(sandbox.directory, name);
    writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
    return file;
  };
  const kubeconfig = `--kubeconfig=${api.kubeconfig}`;
  const ipam = {
    type: 'host-local',
    subnet: `${ADDRESS.replace(/1$/, '0')}/16`,
    routes: [{ dst: '0.0.0.0/0' }],
  };
  mkdirSync(join(sandbox.directory, 'cni'));
  write('cni/pods.conf', {
    cniVersion: '0.4.0',
    name: 'pods',
    type: 'bridge',
    bridge: 'cni0',
    isGateway: true,
    hairpinMode: true,
    ipam,
  });
  const containerd = `version = 2
root = "${join(sandbox.directory, 'containerd')}"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${PAUSE}"
  restrict_oom_score_adj = true
  disable_apparmor = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${CNI_PLUGINS}"
    conf_dir = "${join(sandbox.directory, 'cni')}"
[plugins."io.containerd.internal.v1.opt"]
  path = "/run/containerd/opt"
`;
  await sandbox
    .start('containerd', ['--config', write('containerd.toml', containerd)], 'containerd')
    .printed(/successfully booted/);
  await importImages(sandbox, image);
  const kubelet = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    containerRuntimeEndpoint: `unix://${SOCKET}`,
    clusterDNS: [ADDRESS],
    clusterDomain: 'cluster.local',
    resolvConf: '',
    cgroupsPerQOS: false,
    enforceNodeAllocatable: [],
    failSwapOn: false,
    failCgroupV1: false,
    evictionHard: { 'memory.available': '1Mi' },
  };
  const asNode = [kubeconfig, `--hostname-override=${NODE}`];
  sandbox.start(
    'kubelet',
    [...asNode, `--node-ip=${ADDRESS}`, `--config=${write('kubelet.json', kubelet)}`],
    'kubelet',
  );
  const untouched = ['max-per-core', 'tcp-timeout-established', 'tcp-timeout-close-wait'].map(
    (name) => `--conntrack-${name}=0`,
  );
  // Masquerading lets pods reach a Service even if the bridge bypasses the firewall.
  sandbox.start('kube-proxy', [...asNode, ...untouched, '--masquerade-all'], 'kube-proxy');
  // As kubeadm sets it up, answers are cached for 30 s.
  const corefile = `.:53 {\n bind ${ADDRESS}\n kubernetes cluster.local {\n kubeconfig ${api.kubeconfig}\n ttl 30\n }\n cache 30 {\n success 9984 30\n denial 9984 30\n }\n}\n`;
  sandbox.start('coredns', ['-conf', write('Corefile', corefile)], 'coredns');
  await eventually('a ready node', async () =>
    (await api.expect(200, 'GET', `/api/v1/nodes/${NODE}`)).includes('KubeletReady'),
  );
}

/** Adds the image of version 0.6.0 to a running node. */
export async function importReleasedImage({ directory }: Sandbox, file: string): Promise<void> {
  const folder = join(directory, 'released-image');
  await load(folder, [{ ...(await unpack(file, folder)), RepoTags: [RELEASED_IMAGE] }]);
}

/** No registry is asked, so the first container of each pod is made of the same layers. */
async function importImages(
  { directory }: Sandbox,
  { file, names }: Parameters<typeof startNode>[2],
): Promise<void> {
  const folder = join(directory, 'image');
  const synod = await unpack(file, folder);
  const own = imageConfig.parse(JSON.parse(readFileSync(join(folder, synod.Config), 'utf8')));
  const deaf = { ...own.config, Env: [...own.config.Env, 'SYNOD_LISTEN_PEER_PORT=7699'] };
  writeFileSync(join(folder, 'deaf.json'), JSON.stringify({ ...own, config: deaf }));
  const pause = {
    ...own,
    config: { Cmd: ['/bin/sleep', 'infinity'], User: '65535:65535' },
  };
  writeFileSync(join(folder, 'pause.json'), JSON.stringify(pause));
  const images = [
    { ...synod, RepoTags: names },
    { ...synod, Config: 'deaf.json', RepoTags: [DEAF_IMAGE] },
    { ...synod, Config: 'pause.json', RepoTags: [PAUSE] },
  ];
  await load(folder, images);
}

async function unpack(file: string, folder: string): Promise<z.infer<typeof manifest>[0]> {
  mkdirSync(folder);
  await outputOf('tar', [
    '-xf',
    file,
    '-C',
    folder,
    '--exclude=index.json',
    '--exclude=oci-layout',
  ]);
  return manifest.parse(JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8')))[0];
}

async function load(folder: string, images: readonly object[]): Promise<void> {
  writeFileSync(join(folder, 'manifest.json'), JSON.stringify(images));
  await outputOf(
    'sh',
    ['-ec', 'tar -c -C "$1" . | ctr --namespace k8s.io images import -', 'sh', folder],
    '',
    IMPORT_MS,
  );
}
