/** A proxy that compresses a response changes its ETag: nginx to `W/"7"`, others to `"7-gzip"`. */
import type { Problem } from '../problem.ts';

const ALTERED = /W\/"(\d{1,16})"|"(\d{1,16})-[a-z]+"/;

/** Explains a 412 whose `If-Match` has such a tag, which can never match. */
export function withTagAdvice(problem: Problem, ifMatch = ''): Problem {
  if (problem.code !== 'condition_failed') return problem;
  const [tag, weak, suffixed] = ALTERED.exec(ifMatch) ?? [];
  if (tag === undefined) return problem;
  const what = weak === undefined ? 'an ETag with a suffix' : 'a weak ETag';
  return problem.withDetail(
    `${problem.detail}. \`If-Match\` has ${what}, which never matches. A proxy that compresses ` +
      `responses makes such tags: send "${weak ?? suffixed}" instead`,
  );
}
