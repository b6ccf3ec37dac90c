/** The address of the replica that served this web UI, which is at `/ui/` below it. No slash at its end. */
export const REPLICA_URL = new URL('..', location.href.replace(/[?#].*$/, '')).href.replace(
  /\/$/,
  '',
);

/** The web UI of another replica. */
export function webUiAt(clientUrl: string): string {
  return `${clientUrl.replace(/\/$/, '')}/ui/`;
}
