/** Embeds a write's trace in a link, because the server sends it only once, in the response. */
import type { Trace } from '../../client/routes/call.ts';
import { linkTo } from '../app/route.ts';

export function linkToTrace(trace: Trace): string {
  return linkTo(['log', `${trace.slot}`], { trace: JSON.stringify(trace) });
}
