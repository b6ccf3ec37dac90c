/** The two formats of a stream of events: server-sent events, and lines of JSON. */

export type StreamFormat = 'events' | 'lines';

/** Formats one event. NDJSON carries only `json`; server-sent events add the name and the id. */
export function eventText(format: StreamFormat, event: string, json: string, id?: number): string {
  if (format === 'lines') return `${json}\n`;
  const last = id === undefined ? '' : `id: ${id}\n`;
  return `event: ${event}\ndata: ${json}\n${last}\n`;
}
