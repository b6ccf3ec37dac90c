/** The type of one case of bad input, and functions to write cases with. */

export interface BadInputCase {
  readonly name: string;
  readonly bytes: string;
  /** Closes the sending side after the bytes, so that the rest of the request never arrives. */
  readonly halfClose?: boolean;
  readonly isHead?: boolean;
  readonly status: number;
  /** The code of the problem. Cases with a status below 400 have none. */
  readonly code?: string;
  /** How many slots the case uses: some odd input is valid. */
  readonly writes?: number;
  /** A header that the response must have. */
  readonly header?: readonly [name: string, value: string];
}

export const HOST = 'Host: localhost\r\n';

export function request(line: string, headers = '', body = ''): string {
  return `${line} HTTP/1.1\r\n${HOST}${headers}\r\n${body}`;
}

export function put(path: string, headers = '', body = 'v'): string {
  return request(`PUT ${path}`, `${headers}Content-Length: ${body.length}\r\n`, body);
}

/** Without a body by default. */
export function post(path: string, body = ''): string {
  return request(`POST ${path}`, `Content-Length: ${body.length}\r\n`, body);
}

/** A transaction with exactly this body. */
export function transact(body: string): string {
  const headers = `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n`;
  return request('POST /v1/txn', headers, body);
}

export function putRaw(headers: string, body = ''): string {
  return `PUT /v1/kv/bad HTTP/1.1\r\n${HOST}${headers}\r\n${body}`;
}

export function chunked(body: string, encoding = 'chunked'): string {
  return putRaw(`Transfer-Encoding: ${encoding}\r\n`, body);
}

export function get(path: string, headers = ''): string {
  return request(`GET ${path}`, headers);
}

export function del(path: string, headers = ''): string {
  return request(`DELETE ${path}`, headers);
}

export function lead(body: string, type = 'application/json'): string {
  const typeHeader = type === '' ? '' : `Content-Type: ${type}\r\n`;
  const bytes = Buffer.from(body, 'latin1').length;
  return request('POST /v1/cluster/leader', `${typeHeader}Content-Length: ${bytes}\r\n`, body);
}

/** What the cases expect: the status, and the code of the problem. */

export const BAD = { status: 400 } as const;
export const MALFORMED = { status: 400, code: 'malformed_request' } as const;
export const BAD_JSON = { status: 400, code: 'invalid_json' } as const;
export const BAD_KEY = { status: 400, code: 'invalid_key' } as const;
export const BAD_PARAMETER = { status: 400, code: 'invalid_parameter' } as const;
export const UNKNOWN_PARAMETER = { status: 400, code: 'unknown_parameter' } as const;
export const REPEATED_PARAMETER = { status: 400, code: 'repeated_parameter' } as const;
export const NOT_SUPPORTED = { status: 400, code: 'not_supported' } as const;
export const BAD_HEADER = { status: 400, code: 'invalid_header' } as const;
export const BAD_CONDITION = { status: 400, code: 'invalid_condition' } as const;
export const VERSION = { status: 400, code: 'http_version' } as const;
export const BAD_HOST = { status: 400, code: 'invalid_host' } as const;
export const BAD_BODY = { status: 400, code: 'invalid_body' } as const;
export const NO_ROUTE = { status: 404, code: 'route_not_found' } as const;
export const TOO_LARGE = { status: 413, code: 'value_too_large' } as const;
export const NO_METHOD = { status: 405, code: 'method_not_allowed' } as const;
export const MEDIA_TYPE = { status: 415, code: 'unsupported_media_type' } as const;
export const CREATED = { status: 201, writes: 1 } as const;
