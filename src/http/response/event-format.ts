/** The two formats of a stream of events: server-sent events, and lines of JSON. */

export type StreamFormat = 'events' | 'lines';

/** The text of one event. `json` is its data; in the format of lines, the data is all there is. */
export function eventText(format: StreamFormat, event: string, json: string, id?: number): string {
  if (format === 'lines') return `${json}\n`;
  const last = id === undefined ? '' : `id: ${id}\n`;
  return `event: ${event}\ndata: ${json}\n${last}\n`;
}
