// The typed client of every API in docs/*-openapi.json. The path selects the transport: `/v1/...` goes to the identity service
// inside the secure channel, everything else over HTTPS.

import { requireExport } from '../../../lib/account/restriction';
import { Failure } from '../../../lib/api';
import type { Refused } from '../../../lib/api';
import type { Versioned } from '../../../ui/components/document';
import { account, adminToken, tokenRefusals } from './credentials';
import type { Routes } from './schema';
import { buildUrl } from './url';
import type { UrlParameters } from './url';

type Method = keyof Routes;
type Operation<M extends Method, P extends keyof Routes[M]> = Routes[M][P] & { request: unknown; response: unknown };
type Arguments<Request> = object extends Request ? [request?: Request] : [request: Request];

interface UntypedRequest extends UrlParameters {
  readonly body?: object;
  /** The server refuses the request unless the document has this version. */
  readonly version?: string;
  /** The server refuses the request if the document exists. */
  readonly create?: boolean;
}

type Fields = Readonly<Record<string, string>>;

/** An RFC 9457 problem response. */
export class ApiError extends Failure {
  readonly status: number;
  readonly hint: string;
  readonly fields: NonNullable<Problem['errors']>;

  constructor(status: number, { code = 'internal', detail = '', hint = '', errors, cause, subject }: Problem) {
    const fields = (errors ?? []).map(({ location, message }) => [location?.replace(/^(body|query|path)\.?/, ''), message].filter(Boolean).join(': '));
    super(code, [detail, ...fields].filter(Boolean).join('\n') || `HTTP ${status}`, 0, cause, subject);
    this.status = status;
    this.hint = hint;
    this.fields = errors ?? [];
  }
}

interface Problem {
  readonly code?: string;
  readonly detail?: string;
  readonly hint?: string;
  readonly cause?: string;
  readonly subject?: string;
  readonly errors?: readonly { location?: string; message?: string }[] | null;
}

const timeoutMs = 60_000;

async function fetchWithTimeout(method: string, url: string, headers: Fields, body?: object): Promise<Response> {
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), timeoutMs); // covers the headers only: a download may take longer
  try {
    return await fetch(url, {
      method, credentials: 'omit', cache: 'no-store', signal: timeout.signal,
      headers: { ...headers, ...(body && !(body instanceof Blob) ? { 'content-type': 'application/json' } : {}) },
      body: body instanceof Blob ? body : body && JSON.stringify(body),
    });
  } catch (error) {
    throw new Failure('network', String(error));
  } finally {
    clearTimeout(timer);
  }
}

/** Sends a request as the account. After a 401 it retries with the server's DPoP nonce (RFC 9449 §9) or with a renewed access token. */
async function fetchAsAccount(method: string, url: string, headers: Fields, body?: object): Promise<Response> {
  let refused = null as Refused | null;
  for (let attempt = 1; ; attempt++) {
    const credentials: Record<string, string> | null = await account.do.authorization(method, url.split('?')[0]!, refused);
    const response = await fetchWithTimeout(method, url, { ...headers, ...credentials }, body);
    if (response.status !== 401 || !credentials || attempt === 3) return response;
    const nonce: string = response.headers.get('dpop-nonce') ?? '';
    const nonceIsNew: boolean = nonce !== refused?.nonce;
    refused = { authorization: credentials['authorization'] ?? '', nonce: nonceIsNew ? nonce : '' };
  }
}

/** Sends an authenticated HTTPS request, and throws ApiError for an error status. */
export async function fetchAuthorized(method: string, url: string, body?: object, headers: Fields = {}): Promise<Response> {
  const token = adminToken();
  const response = await (token ? fetchWithTimeout(method, url, { ...headers, authorization: `Bearer ${token}` }, body) : fetchAsAccount(method, url, headers, body));
  if (response.status === 401 && token && token === adminToken()) tokenRefusals.set(tokenRefusals.get() + 1);
  if (!response.ok) throw new ApiError(response.status, await response.json().catch(() => ({})) as Problem);
  return response;
}

async function send(method: string, template: string, request: UntypedRequest = {}): Promise<Versioned<unknown>> {
  const url = buildUrl(template, request);
  const { body, version, create } = request;
  if (url.startsWith('/v1/')) return account.do.callIdentityVersioned(method, url, body, version);
  const response = await fetchAuthorized(method, url, body, { ...(version && { 'if-match': version }), ...(create && { 'if-none-match': '*' }) });
  const isJson = response.headers.get('content-type')?.includes('json');
  const document: unknown = response.status === 204 ? undefined : await (isJson ? response.json() : response.blob());
  return { document, version: response.headers.get('etag') ?? '' };
}

function bindMethod<M extends Method>(method: M) {
  return async <P extends keyof Routes[M] & string>(path: P, ...[request]: Arguments<Operation<M, P>['request']>): Promise<Operation<M, P>['response']> =>
    (await send(method.toUpperCase(), path, request as UntypedRequest | undefined)).document as Operation<M, P>['response'];
}

/** Gets a document with its version, which `put`, `patch` and `delete` accept. */
function read<P extends keyof Routes['get'] & string>(path: P, ...[request]: Arguments<Operation<'get', P>['request']>): Promise<Versioned<Operation<'get', P>['response']>> {
  return send('GET', path, request as UntypedRequest | undefined) as Promise<Versioned<Operation<'get', P>['response']>>;
}

/** For example `api.get('/admin/v1/nodes/{name}', { path: { name } })`. Empty query parameters are left out. */
export const api = { read, get: bindMethod('get'), post: bindMethod('post'), put: bindMethod('put'), patch: bindMethod('patch'), delete: bindMethod('delete') };

/** Offers data to the user as a file. */
export function saveFile(name: string, data: Blob): void {
  requireExport();
  const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(data), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/** Saves the response to a GET request as a file, under the server's file name or else under `name`. */
export async function download<P extends keyof Routes['get'] & string>(name: string, path: P, ...[request]: Arguments<Operation<'get', P>['request']>): Promise<void> {
  const response = await fetchAuthorized('GET', buildUrl(path, (request ?? {}) as UrlParameters));
  saveFile(/filename="?([^";]+)/.exec(response.headers.get('content-disposition') ?? '')?.[1] ?? name, await response.blob());
}
