/** The page at `/ui/`: the cluster to look at, and Paxos to learn. */
import type { FastifyInstance } from 'fastify';
import type { HttpExchange } from '../exchange.ts';
import { codingFor, type PageFile } from './files.ts';
import { Problem } from '../problem.ts';
import { OF_LOCAL_READ, type PathParameter, type RouteSpec } from '../route-spec.ts';
import { expectNoInput } from '../request/body.ts';
import { route } from '../router.ts';

export async function webUiRoutes(app: FastifyInstance): Promise<void> {
  app.get('/ui', route(PAGE_START, servePageStart));
  app.get('/ui/*', route(PAGE, servePage));
}

const FILE_IN_PATH: PathParameter = {
  name: 'file',
  about: 'The name of a file; nothing for the web UI itself.',
  schema: { type: 'string' },
};

const PAGE_START = {
  id: 'pageStart',
  tag: 'Server',
  summary: 'Go to the page',
  about: 'Redirects to `/ui/`.',
  access: 'anyone',
  query: {},
  fields: [],
  answers: { 308: { about: 'The page is at `/ui/`.', fields: ['Location'] } },
  problems: OF_LOCAL_READ,
  example: {},
} as const satisfies RouteSpec;

const FILE_FIELDS = ['ETag', 'Vary'] as const;

const PAGE = {
  id: 'page',
  tag: 'Server',
  summary: 'See the cluster, and learn Paxos',
  about:
    'A web page, and the files that it loads, all from this replica. The page needs no token; ' +
    'what it shows of the cluster does. Answers are compressed if the client takes that, and ' +
    '`If-None-Match` with the `ETag` of a file gets a 304 while it is the same.',
  access: 'anyone',
  pathParameter: FILE_IN_PATH,
  query: {},
  fields: [],
  answers: {
    200: {
      about: 'The page, or one of its files.',
      fields: [
        ...FILE_FIELDS,
        'Content-Security-Policy',
        'Cross-Origin-Opener-Policy',
        'Cross-Origin-Resource-Policy',
        'Referrer-Policy',
        'X-Content-Type-Options',
      ],
      optionalFields: ['Content-Disposition', 'Content-Encoding'],
      content: {
        'text/html': { type: 'text', about: 'The page.' },
        'text/css': { type: 'text', about: 'How it looks.' },
        'text/javascript': { type: 'text', about: 'What it does.' },
      },
    },
    304: { about: 'The file has not changed.', fields: FILE_FIELDS },
  },
  problems: [...OF_LOCAL_READ, 'route_not_found'],
  example: {},
} as const satisfies RouteSpec;

/** Scripts, styles and connections from this replica only; `data:` for small pictures. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
  "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
const SECURITY = [
  ['Content-Security-Policy', POLICY],
  ['Cross-Origin-Opener-Policy', 'same-origin'],
  ['Cross-Origin-Resource-Policy', 'same-origin'],
  ['Referrer-Policy', 'no-referrer'],
  ['X-Content-Type-Options', 'nosniff'],
].flat();

/** Has its script inside, which the policy forbids, so browsers save it instead of showing it. */
const TO_SAVE = 'learn.html';

/** The way is relative, so that it also works behind a proxy that adds a path of its own. */
function servePageStart(exchange: HttpExchange): void {
  expectNoInput(exchange);
  exchange.answer(308, exchange.context.replica.store.revision, ['Location', 'ui/'], '');
}

function servePage(exchange: HttpExchange): void {
  expectNoInput(exchange);
  const { context, target } = exchange;
  const answer = (file: PageFile | undefined): void => {
    if (file === undefined) exchange.refuse(notFound('the page has no such file: it is at /ui/'));
    else answerFile(exchange, file);
  };
  context.page.find(target.rest).then(answer, () => {
    const detail = 'this installation lacks the page: in a checkout, `npm run build` makes it';
    exchange.refuse(notFound(detail));
  });
}

function notFound(detail: string): Problem {
  return new Problem('route_not_found', detail);
}

function answerFile(exchange: HttpExchange, file: PageFile): void {
  const { context, headers, request, target } = exchange;
  exchange.allowCaching(file.isLasting ? 'max-age=31536000, immutable' : 'no-cache');
  const shared = ['ETag', file.tag, 'Vary', 'Accept-Encoding'];
  if (isKnown(headers.ifNoneMatch, file.tag)) {
    exchange.answerEmpty(304, context.replica.store.revision, shared);
    return;
  }
  const coding = codingFor(request.headers['accept-encoding']);
  const fields = ['Content-Type', file.type, ...shared, ...SECURITY];
  if (coding !== 'identity') fields.push('Content-Encoding', coding);
  if (target.rest === TO_SAVE)
    fields.push('Content-Disposition', 'attachment; filename="paxos.html"');
  file.coded(coding).then(
    (bytes) => exchange.answer(200, context.replica.store.revision, fields, bytes),
    (error: unknown) => {
      context.logger?.error({ err: error }, 'a file of the page could not be compressed');
      exchange.refuse(new Problem('internal', 'the file could not be compressed'));
    },
  );
}

function isKnown(ifNoneMatch: string | undefined, tag: string): boolean {
  const tags = ifNoneMatch?.split(',').map(strongPart) ?? [];
  return tags.includes('*') || tags.includes(strongPart(tag));
}

function strongPart(tag: string): string {
  return tag.trim().replace(/^W\//, '');
}
