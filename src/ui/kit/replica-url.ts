/** Base URL of the replica that serves this web UI under `/ui/`, without a trailing slash. */
export const REPLICA_URL = new URL('..', location.href.replace(/[?#].*$/, '')).href.replace(
  /\/$/,
  '',
);

/** Returns the URL of another replica's web UI. */
export function webUiAt(clientUrl: string): string {
  return `${clientUrl.replace(/\/$/, '')}/ui/`;
}
