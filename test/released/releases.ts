/** The released versions, oldest first. Each has a folder here that is named after its commit. */

export interface Release {
  readonly commit: string;
  readonly version: string;
  /** The highest cluster level that it supports. */
  readonly level: number;
}

export const EARLIER_RELEASES: readonly Release[] = [
  { commit: '1af4307', version: '0.1.0', level: 1 },
  { commit: '73bd81f6', version: '0.3.0', level: 3 },
  { commit: 'fe121f92', version: '0.4.0', level: 4 },
  { commit: 'ed42f289', version: '0.5.0', level: 5 },
  { commit: '7c04b8f4', version: '0.6.0', level: 6 },
  { commit: '9596f204', version: '0.7.0', level: 7 },
  { commit: '587d6594', version: '0.8.0', level: 8 },
];

export const LAST_RELEASE: Release = { commit: 'e43089eb', version: '0.9.0', level: 9 };

export const RELEASES = [...EARLIER_RELEASES, LAST_RELEASE];
