/** AWS's variables, and the profile that `AWS_PROFILE` selects in `~/.aws`. */

export interface Profile {
  readonly name: string;
  /** `undefined` if there is no such profile. Nested settings have names such as `s3.NAME`. */
  readonly settings: Readonly<Record<string, string | undefined>> | undefined;
  /** Whether its credentials, or those of a `source_profile`, come from the role of an EC2 instance. */
  readonly needsInstanceMetadata: boolean;
}

/** The value of `AWS_<name>`, or an empty string. */
export function awsVariable(name: string): string {
  return process.env[`AWS_${name}`]?.trim() ?? '';
}

/** Reads the files anew. AWS's providers then find the same text in their cache. */
export async function readProfile(): Promise<Profile> {
  const { parseKnownFiles } = await import('@smithy/core/config');
  const all = await parseKnownFiles({ ignoreCache: true });
  const name = awsVariable('PROFILE') || 'default';
  const own = all[name];
  const chain = new Set([name]);
  for (const link of chain) chain.add(all[link]?.['source_profile'] ?? link);
  return {
    name,
    settings: own && { ...own, ...all[`services.${own['services']}`] },
    needsInstanceMetadata: [...chain].some(
      (link) => all[link]?.['credential_source'] === 'Ec2InstanceMetadata',
    ),
  };
}
