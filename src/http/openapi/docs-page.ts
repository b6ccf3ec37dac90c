/** `/docs`: the OpenAPI document as a single HTML page, which loads no other files. */
import { createHash } from 'node:crypto';
import type { Steps } from '../../api/admission/turns.ts';
import { DOCS_SCRIPT } from './docs-script.ts';
import type {
  ContentJson,
  Json,
  MediaJson,
  OpenApiDocument,
  OperationJson,
  ParameterJson,
  RefJson,
  ResponseJson,
} from './openapi-types.ts';

/** The stylesheet of `/docs`. Supports light and dark mode, and narrow screens. */
const PAGE_STYLE = `
:root { color-scheme: light dark; --ink: #1c2430; --dim: #56616f; --paper: #fff; --wash: #f3f5f8;
  --line: #d8dee6; --link: #0b57a4; --get: #0a6640; --put: #8a4b00; --post: #0b57a4; --delete: #a3242b; }
@media (prefers-color-scheme: dark) {
  :root { --ink: #e4e8ee; --dim: #9aa6b4; --paper: #14181d; --wash: #1d232a; --line: #353e49;
    --link: #7cb8f5; --get: #6fce9f; --put: #e8b06a; --post: #7cb8f5; --delete: #f28b8f; }
}
* { box-sizing: border-box; }
[hidden] { display: none !important; }
html { scroll-padding-top: 7rem; }
body { margin: 0; color: var(--ink); background: var(--paper);
  font: 1rem/1.55 system-ui, sans-serif; overflow-wrap: anywhere; }
header { position: sticky; top: 0; z-index: 1; display: flex; flex-wrap: wrap; align-items: center;
  gap: .4rem 1.5rem; padding: .6rem max(1rem, 50% - 39rem); border-bottom: 1px solid var(--line);
  background: var(--paper); }
header div { flex: 1 1 16rem; display: flex; flex-wrap: wrap; align-items: center; gap: 0 1rem; }
input, button { font: inherit; color: inherit; background: var(--paper); border: 1px solid var(--dim);
  border-radius: .4rem; padding: .3rem .65rem; }
input { flex: 0 1 28rem; min-width: 0; }
::placeholder { color: var(--dim); }
.page { max-width: 80rem; margin: 0 auto; padding: 0 1rem 2rem; }
h1 { font-size: 1.2rem; margin: 0; }
h2 { font-size: 1.3rem; margin: 1.75rem 0 .25rem; border-bottom: 1px solid var(--line); }
h3 { font-size: 1.05rem; margin: 0; display: flex; flex-wrap: wrap; gap: .25rem .6rem; }
h4 { font-size: .9rem; margin: 1rem 0 .25rem; color: var(--dim); }
a { color: var(--link); }
:focus-visible { outline: 2px solid var(--link); outline-offset: 2px; }
code, pre { font: .9em/1.5 ui-monospace, monospace; }
pre { background: var(--wash); border: 1px solid var(--line); border-radius: .4rem;
  padding: .6rem .8rem; margin: .5rem 0; overflow-x: auto; white-space: pre-wrap; }
.sample { display: flex; align-items: start; gap: .5rem; }
.sample pre { flex: 1; min-width: 0; }
.copy { flex: none; margin-top: .5rem; font-size: .875rem; cursor: pointer; }
nav { max-height: 30vh; overflow-y: auto; border-bottom: 1px solid var(--line); font-size: .875rem; }
nav p { margin: .9rem 0 0; font-weight: 600; }
nav ul { list-style: none; margin: 0; padding: 0; }
nav a { display: flex; color: inherit; text-decoration: none; line-height: 1.7rem; }
nav a:hover { background: var(--wash); }
nav .method { flex: 0 0 3.75rem; }
@media (min-width: 60rem) {
  html { scroll-padding-top: 4.5rem; }
  .page { display: grid; grid-template-columns: 20rem minmax(0, 1fr); gap: 2rem; align-items: start; }
  nav { position: sticky; top: 3.75rem; max-height: calc(100vh - 3.75rem); border: 0; }
}
@media (max-width: 40rem) {
  .sample { flex-direction: column; align-items: stretch; gap: 0; }
  .copy { margin: 0; align-self: start; }
}
section.route { border: 1px solid var(--line); border-radius: .5rem; padding: .8rem 1rem;
  margin: 1rem 0; }
section.route > p { margin: .4rem 0; }
.method { font: 700 .8rem/1.7rem ui-monospace, monospace; }
.get { color: var(--get); } .put { color: var(--put); } .post { color: var(--post); }
.delete { color: var(--delete); }
dl { margin: 0; }
dt { margin-top: .35rem; }
dd { margin: 0 0 0 1rem; color: var(--dim); }
dd p { margin: 0; }
.dim { color: var(--dim); font-size: .9rem; }
details { margin: .25rem 0; }
summary { cursor: pointer; padding: .15rem 0; }
details > :not(summary) { margin-left: 1rem; }
ul { margin: .25rem 0; padding-left: 1.2rem; }
`;

function sourceOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

/** The Content-Security-Policy of `/docs`: allows only the page's own style and script. */
export const DOCS_POLICY =
  `default-src 'none'; style-src ${sourceOf(PAGE_STYLE)}; script-src ${sourceOf(DOCS_SCRIPT)}; ` +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

interface Listed {
  readonly path: string;
  readonly method: string;
  readonly operation: OperationJson;
  /** The methods (HEAD, OPTIONS) that are documented as variants of this GET operation. */
  readonly alike: readonly string[];
}

/** Notes on how the responses to HEAD and OPTIONS differ from the response to GET. */
const ALIKE: Readonly<Record<string, string>> = {
  head: '`HEAD` returns only the headers.',
  options: '`OPTIONS` returns only the status.',
};

export function* renderDocs(document: OpenApiDocument): Steps<string> {
  const { components, info, tags } = document;
  const resolve = (one: ParameterJson | RefJson): ParameterJson | undefined =>
    '$ref' in one ? components.parameters[one.$ref.replace(/^.*\//, '')] : one;
  const listed = Object.entries(document.paths).flatMap(([path, methods]) => {
    const getId = methods['get']?.operationId;
    const alike = Object.keys(ALIKE).filter(
      (one) => getId && methods[one]?.operationId.startsWith(getId),
    );
    return Object.entries(methods)
      .filter(([method]) => !alike.includes(method))
      .map(([method, operation]) => ({
        path,
        method,
        operation,
        alike: method === 'get' ? alike : [],
      }));
  });
  const groups = tags.map((tag) => ({
    ...tag,
    routes: listed.filter(({ operation }) => operation.tags.includes(tag.name)),
  }));
  const links = groups.map(
    ({ name, routes }) =>
      `<div class="group"><p>${escapeHtml(name)}</p><ul>${routes.map(entry).join('')}</ul></div>`,
  );
  const sections: string[] = [];
  for (const { description, name, routes } of groups) {
    yield;
    const heading = `<h2>${escapeHtml(name)}</h2>${prose(description)}`;
    const body = routes.map((one) => route(one, resolve)).join('');
    sections.push(`<div class="group">${heading}${body}</div>`);
  }
  yield;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(info.title)}: the HTTP API</title>
<style>${PAGE_STYLE}</style>
</head>
<body>
<header>
<h1>${escapeHtml(info.title)}: the HTTP API</h1>
<div role="search" data-scripted hidden>
<input id="search" type="search" aria-label="Search" placeholder="Search routes, headers, errors" autocomplete="off">
<span id="found" class="dim" role="status"></span>
</div>
</header>
<div class="page">
<nav aria-label="Routes">${links.join('')}</nav>
<main>
<div id="about">
<p class="dim">Version ${escapeHtml(info.version)}. For tools: <a href="/openapi.json">openapi.json</a>.</p>
${prose(info.description)}
</div>
${sections.join('\n')}
<div class="group"><h2>Shapes</h2>
${Object.entries(components.schemas).map(shape).join('\n')}
</div>
</main>
</div>
<script type="module">${DOCS_SCRIPT}</script>
</body>
</html>
`;
}

function entry({ method, operation, path }: Listed): string {
  const text = `${verb(method)} ${escapeHtml(path)}`;
  return `<li><a href="#${escapeHtml(operation.operationId)}">${text}</a></li>`;
}

function verb(method: string): string {
  return `<span class="method ${escapeHtml(method)}">${escapeHtml(method.toUpperCase())}</span>`;
}

type Resolve = (one: ParameterJson | RefJson) => ParameterJson | undefined;

function route({ alike, method, operation, path }: Listed, resolve: Resolve): string {
  const { description, parameters, requestBody, responses, summary } = operation;
  const [{ source }] = operation['x-codeSamples'];
  return `
<section class="route" id="${escapeHtml(operation.operationId)}">
<h3>${verb(method)} <code>${escapeHtml(path)}</code> <span>${escapeHtml(summary)}</span></h3>
${prose(description)}${prose(alike.map((one) => ALIKE[one]).join(' '))}
${sample(source)}
${parametersOf(parameters.flatMap((one) => resolve(one) ?? []))}
${requestBody === undefined ? '' : `<h4>Body</h4>${prose(requestBody.description)}${contentOf(requestBody.content)}`}
<h4>Responses</h4>
${Object.entries(responses).map(response).join('\n')}
</section>`;
}

function sample(text: string): string {
  const button =
    '<button type="button" class="copy" aria-live="polite" data-scripted hidden>Copy</button>';
  return `<div class="sample"><pre>${code(text)}</pre>${button}</div>`;
}

function parametersOf(parameters: readonly ParameterJson[]): string {
  if (parameters.length === 0) return '';
  return `<h4>Parameters</h4><dl>${parameters.map(parameter).join('')}</dl>`;
}

function parameter({ description, in: place, name, required, schema }: ParameterJson): string {
  const where = place === 'query' ? `?${name}` : place === 'path' ? `{${name}}` : `${name}:`;
  const needed = required ? ', needed' : '';
  const bounds = `<span class="dim">${escapeHtml(boundsOf(schema))}${needed}</span>`;
  return `<dt>${code(where)} ${bounds}</dt><dd>${prose(description)}</dd>`;
}

function boundsOf(schema: Json): string {
  const { enum: values, items, maximum, minimum, type } = schema;
  if (isJson(items)) return `some of ${boundsOf(items)}`;
  if (Array.isArray(values)) return values.filter((value) => value !== '').join(', ');
  if (typeof minimum !== 'number') return typeof type === 'string' ? type : '';
  return typeof maximum === 'number' ? `${minimum} to ${maximum}` : `from ${minimum}`;
}

function isJson(value: unknown): value is Json {
  return typeof value === 'object' && value !== null;
}

function response([status, { content, description, headers }]: [string, ResponseJson]): string {
  const [first = '', ...rest] = description.split('\n\n');
  const names = Object.entries(headers).map(([name, header]) =>
    header.$ref.includes('/Optional-') ? `(${code(name)})` : code(name),
  );
  return (
    `<details><summary><strong>${escapeHtml(status)}</strong> ${prose(first, 'span')}</summary>` +
    `${prose(rest.join('\n\n'))}${content === undefined ? '' : contentOf(content)}` +
    `<p class="dim">${names.join(' ')}</p></details>`
  );
}

function contentOf(content: ContentJson): string {
  const items = Object.entries(content).map(
    ([type, media]) => `<li>${code(type)}${mediaOf(media)}</li>`,
  );
  return `<ul>${items.join('')}</ul>`;
}

function mediaOf(media: MediaJson): string {
  const lines = media['x-lines'];
  if (lines !== undefined) return `, each one ${namesIn(lines)}`;
  const { schema = {} } = media;
  const names = namesIn(schema);
  if (names !== '') return `: ${names}`;
  const description = schema['description'];
  return typeof description === 'string' ? `: ${prose(description, 'span')}` : '';
}

/** Links to the schemas that `schema` refers to. */
function namesIn(schema: Json): string {
  const refs = [...JSON.stringify(schema).matchAll(/"#\/components\/schemas\/(\w+)"/g)];
  const links = refs.map(([, name = '']) => `<a href="#shape-${name}">${name}</a>`);
  return links.join(' or ');
}

function shape([name, schema]: [string, Json]): string {
  const { description, ...rest } = schema;
  const text = typeof description === 'string' ? prose(description, 'span') : '';
  return (
    `<details class="shape" id="shape-${escapeHtml(name)}"><summary>${code(name)} ${text}</summary>` +
    `${sample(JSON.stringify(rest, undefined, 2))}</details>`
  );
}

const SPECIAL = /[&<>"']/;

export function escapeHtml(text: string): string {
  if (!SPECIAL.test(text)) return text;
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;')
    .replaceAll("'", '&#39;');
}

export function code(text: string): string {
  return `<code>${escapeHtml(text)}</code>`;
}

/**
 * Renders the Markdown that descriptions use: paragraphs, lists and code. `element` wraps each
 * paragraph.
 */
function prose(text: string, element: 'p' | 'span' = 'p'): string {
  const parts = text.split('\n\n').filter((part) => part !== '');
  return parts
    .map((part) =>
      part.startsWith('- ') ? list(part) : `<${element}>${inline(part)}</${element}>`,
    )
    .join('');
}

function list(part: string): string {
  const items = part.split('\n').map((line) => `<li>${inline(line.replace(/^- /, ''))}</li>`);
  return `<ul>${items.join('')}</ul>`;
}

function inline(text: string): string {
  const escaped = escapeHtml(text);
  if (!escaped.includes('`')) return escaped;
  return escaped.replaceAll(/`([^`]+)`/g, '<code>$1</code>');
}
