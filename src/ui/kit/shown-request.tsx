/** Shows a request as a curl command that the user can copy. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import { rights } from './access.ts';
import { Command } from './command.tsx';
import { curlOf, type ShownCall } from './curl.ts';
import { REPLICA_URL } from './replica-url.ts';

const TEXT = texts({ label: 'The request' }, { label: '等效命令' });

interface ShownRequestProps {
  readonly request: ShownCall;
  readonly label?: string;
  readonly flags?: string;
}

export function ShownRequest({ flags, label, request }: ShownRequestProps): JSX.Element {
  const needsToken = rights.value?.isOn === true;
  return (
    <figure class="request">
      <figcaption class="fine dim">{label ?? TEXT.value.label}</figcaption>
      <Command text={curlOf(request, { flags, needsToken, replicaUrl: REPLICA_URL })} />
    </figure>
  );
}
