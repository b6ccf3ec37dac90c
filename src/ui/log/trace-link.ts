/** The server sends the trace of a write only once, with its response. So a link holds it. */
import type { Trace } from '../../client/routes/call.ts';
import { linkTo } from '../app/route.ts';

export function linkToTrace(trace: Trace): string {
  return linkTo(['log', `${trace.slot}`], { trace: JSON.stringify(trace) });
}
