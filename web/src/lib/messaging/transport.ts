// Authenticated requests to the messaging API, and the rules for repeating them.

import { Failure, convertRefusal, failureOf } from '../api';
import type { Refused } from '../api';
import type { Backend } from './backend';
import { basePath } from './wire';
import type { Problem } from './wire';

const requestTimeoutMs = 30_000;
const overdueMs = 1000;
const maxRetryDelayMs = 4000;
const maxAttempts = 6;
const transientCodes = new Set(['network', 'interrupted', 'busy', 'rate_limited', 'unavailable', 'internal', 'browser_storage', 'stale_epoch', 'use_dpop_nonce']);

export const hasCode = (error: unknown, code: string): boolean => failureOf(error).code === code;

/** Reports whether the same request may succeed later. */
export const isTransient = (error: unknown): boolean => transientCodes.has(failureOf(error).code);

/** Exponential backoff with jitter. */
export function retryDelayMs(failures: number): number {
  return Math.min(200 * 2 ** failures, maxRetryDelayMs) * (0.5 + Math.random() / 2);
}

/** Repeats an idempotent operation for a few seconds, so that a user soon learns of a failure. */
export async function retry<T>(operation: () => Promise<T>): Promise<T> {
  for (let failures = 0; ; failures++) {
    try {
      return await operation();
    } catch (e) {
      if (!isTransient(e) || failures + 1 === maxAttempts) throw e;
      await new Promise((resolve) => setTimeout(resolve, retryDelayMs(failures)));
    }
  }
}

/** Paths are relative to the base path of the API. */
export class Transport {
  private readonly backend: Pick<Backend, 'origin' | 'agent'>;
  private nonce = '';
  /** Called when a watched request takes long enough to doubt the connection. */
  onOverdue?: () => void;

  constructor(backend: Pick<Backend, 'origin' | 'agent'>) {
    this.backend = backend;
  }

  watchRequest<T>(request: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.onOverdue?.(), overdueMs);
    return request.finally(() => clearTimeout(timer));
  }

  /** Sends a JSON request, with retries. */
  call<T = void>(method: string, path: string, body?: object): Promise<T> {
    return retry(() => this.attempt<T>(method, path, body));
  }

  /** Sends a JSON request once. */
  async attempt<T = void>(method: string, path: string, body?: object): Promise<T> {
    const response = await this.watchRequest(this.fetch(method, path, body ? { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } } : {}));
    try {
      return (response.status === 204 ? undefined : await response.json()) as T;
    } catch (e) {
      throw new Failure('network', String(e));
    }
  }

  /** Sends any request with the token and a proof, and converts an error response to a Failure. */
  async fetch(method: string, path: string, init: RequestInit, refused: Refused | null = null): Promise<Response> {
    const credentials = await this.authorize(method, path, refused);
    const response = await fetch(this.backend.origin + basePath + path, {
      signal: AbortSignal.timeout(requestTimeoutMs), ...init, method, credentials: 'omit', headers: { ...init.headers, ...credentials },
    }).catch((e: unknown) => { throw new Failure('network', String(e)); });
    if (response.ok) return response;
    if (response.status === 401 && !refused) {
      return this.fetch(method, path, init, { authorization: credentials.authorization, nonce: response.headers.get('dpop-nonce') ?? '' });
    }
    if (response.status === 401) this.nonce = ''; // its issuer may be unreachable, and the next attempt may need none
    const problem = await response.json().catch(() => null) as Problem | null; // a proxy's error page has only its status
    const fallback = response.status === 404 ? 'no_messaging' : response.status === 413 ? 'too_large' : 'network';
    throw convertRefusal({ code: fallback, detail: `status ${response.status}`, ...problem });
  }

  /** Returns the authentication headers of a request. `refused` describes an attempt that got a 401. */
  async authorize(method: string, path: string, refused: Refused | null): Promise<{ authorization: string; dpop: string }> {
    if (refused) this.nonce = refused.nonce;
    const headers = await this.backend.agent.authorization(method, basePath + path, refused ?? (this.nonce ? { authorization: '', nonce: this.nonce } : null));
    if (!headers) throw new Failure('unauthorized');
    return { authorization: headers['authorization'] ?? '', dpop: headers['dpop'] ?? '' };
  }
}
