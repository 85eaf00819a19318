// The client of the identity service: its HTTP API inside the sealed channel, each
// request proved by a key of this browser (docs/reference/identity-api.md §1.1, §2).

import { Failure } from '../api';
import type { Identity as IdentityApi } from '../schema';
import { proof, random } from './device';
import type { Device } from './device';
import { Asking } from './line';
import type { Way } from './line';
import type { Known } from './trust';

export type User = IdentityApi['Person'];

/** Reports whether an account, or the ID of a user, is that of a bot. */
export function isBot(account: string): boolean {
  return account.startsWith('b_');
}

/** `domain` and `organization` are set for an account of a federated installation. */
export type DirectoryEntry = IdentityApi['DirectoryEntry'];

/** What an administrator can turn off for an account. */
export type Feature = 'meetings' | 'recording' | 'telephone' | 'messaging' | 'files' | 'bots' | 'captions' | 'broadcasts';

/** A session that an earlier release stored lacks these. */
type LaterMembers = 'attestation' | 'idleSeconds';
/** The response to a sign-up, a sign-in or a refresh. */
export type Grant = Omit<IdentityApi['Session'], LaterMembers> & Partial<Pick<IdentityApi['Session'], LaterMembers>>;

/** The public description of an organization. */
export type Organisation = IdentityApi['Bootstrap'];

/** A signed-in device. */
export type SignedIn = IdentityApi['Device'];

export interface Request {
  body?: object;
  device?: Device;
  token?: string;
  /** The ETag for If-Match. A service that has sent none refuses that header field. */
  version?: string;
  onResponse?: (headers: Record<string, string>, body: unknown) => void;
  once?: boolean; // not to be sent again when the answer is lost
}

type Problem = Partial<IdentityApi['ErrorModel']>;

/** An `unauthorized` whose cause is that the organization admits only managed devices. */
export class UnmanagedFailure extends Failure {}

/** A `busy` after which the request has had no effect. */
class QueueFailure extends Failure {}

const queuePatienceMs = 60_000;
const queueRetryMs = 1500;

export class Identity {
  private readonly domain: string;
  private readonly asking: Asking;
  private nonce = '';

  constructor(known: Known, origin: string, connect?: Way['connect']) {
    this.domain = known.domain;
    this.asking = new Asking({
      url: `${origin.replace(/^http/, 'ws')}/identity/${known.domain}`, protocol: 'sotto.identity.v1', id: 'id',
      trust: { service: 'identity', ...known }, ...(connect ? { connect } : {}),
    });
  }

  /** Repeats a request that found the queue of password hashes full, as when a whole office signs in. */
  async request<T>(method: string, path: string, request: Request = {}): Promise<T> {
    for (const deadline = Date.now() + queuePatienceMs; ;) {
      try {
        return await this.attemptRequest<T>(method, path, request);
      } catch (e) {
        if (!(e instanceof QueueFailure) || Date.now() >= deadline) throw e;
        await new Promise((resolve) => setTimeout(resolve, queueRetryMs * (1 + Math.random())));
      }
    }
  }

  private async attemptRequest<T>(method: string, path: string, request: Request): Promise<T> {
    const { status, headers, body } = await this.send(method, path, request);
    const nonce = headers['dpop-nonce'];
    if (nonce) this.nonce = nonce;
    if (status < 400) return body as T;
    const { code } = (body ?? {}) as Problem;
    if (code === 'use_dpop_nonce' && nonce && request.device) {
      const again = await this.send(method, path, request);
      if (again.status < 400) return again.body as T;
      throw refusal(again);
    }
    throw refusal({ status, headers, body });
  }

  close(): void {
    this.asking.close();
  }

  disableKeepAlive(): void {
    this.asking.disableKeepAlive();
  }

  private async send(method: string, path: string, { body, device, token, version, onResponse, once = false }: Request) {
    const same: Record<string, string> = {};
    if (token) same['authorization'] = `DPoP ${token}`;
    if (version) same['if-match'] = version;
    if (token && method === 'POST') same['idempotency-key'] = random();
    const answer = await this.asking.ask(async () => {
      const dpop = device && await proof(device, {
        method, url: `identity://${this.domain}${path}`, ...(token ? { token } : {}), ...(this.nonce ? { nonce: this.nonce } : {}),
      });
      return { id: random(), method, path, headers: { ...same, ...(dpop ? { dpop } : {}) }, ...(body ? { body } : {}) };
    }, !once);
    const headers = (answer['headers'] ?? {}) as Record<string, string>;
    onResponse?.(headers, answer['body']);
    return { status: Number(answer['status']), headers, body: answer['body'] };
  }
}

/** Returns the lines of a problem that a Failure omits: the invalid members, and the hint. */
export function explainProblem(body: unknown): string[] {
  const { errors, hint } = (body ?? {}) as Problem;
  return [...(errors ?? []).map(({ location = '', message = '' }) => `${location.replace(/^body\./, '')}: ${message}`), ...(hint ? [hint] : [])];
}

function refusal({ headers, body }: { status: number; headers: Record<string, string>; body: unknown }): Failure {
  const { type, code = 'internal', detail = '', cause, subject } = (body ?? {}) as Problem;
  if (type === '/problems/device-unmanaged') return new UnmanagedFailure(code, detail);
  if (type === '/problems/password-queue') return new QueueFailure(code, detail);
  return new Failure(type === '/problems/sso-address-subject' ? 'sso_address_subject' : code, detail, 1000 * (Number(headers['retry-after']) || 0), cause, subject);
}
