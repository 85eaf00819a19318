// An identity service with people in it, small but strict about who may ask: what the
// agent is tested against.

import { base64url, fromBase64, sha256, utf8 } from '../bytes';
import { der } from './certificates';
import { FakeService } from './service';

interface Person { id: string; email: string; name: string; password: string }
interface Session { person: Person; name: string; seen: string; thumbprint: string; cloud: string; refresh: string; spent: string[]; since: number; until: number }
type Headers = Record<string, string>;
interface Question { id: string; method: string; path: string; headers: Headers; body?: Record<string, string> }

export class People {
  readonly service = new FakeService('identity', (text) => this.answer(text as unknown as Question));
  readonly sessions = new Map<string, Session>();
  readonly asked: string[] = [];
  /** By the thumbprint of the device key. */
  readonly pendingWipes = new Set<string>();
  claim = 'first';
  idleSeconds = 0;
  expiresIn = 300;
  /** Refreshes are refused until the session has returned to its identity provider. */
  awaitsProvider = false;
  nonce = '';
  roots = [der('root')];
  private readonly people: Person[] = [];
  private readonly proofs = new Set<unknown>();
  private made = 0;

  /** The appliance's word about its identity service. */
  readonly fetch = (() => Promise.resolve(this.roots.length === 0 ? new Response('', { status: 404 })
    : Response.json({ domain: 'example.org', roots: this.roots.map(base64url) }))) as typeof fetch;

  private async answer(q: Question) {
    this.asked.push(`${q.method} ${q.path}`);
    if (q.path === '/v1/issuer') return { id: q.id, status: 200, body: `si1.${base64url(utf8(JSON.stringify({ at: new Date(), keys: [] })))}.` };
    const { status, code, ...body } = await this.serve(q);
    const headers: Headers = code === 'use_dpop_nonce' ? { 'dpop-nonce': this.nonce } : {};
    return { id: q.id, status, headers, body: code ? { code } : body };
  }

  private async serve({ method, path, headers, body = {} }: Question): Promise<{ status: number; code?: string; [more: string]: unknown }> {
    if (path.startsWith('/v1/bootstrap')) return { status: 200, domain: 'example.org', name: 'Example', methods: ['password'], signUp: this.people.length ? 'open' : 'claim' };
    const proven = await this.proven(method, path, headers);
    if (typeof proven !== 'string') return proven;
    switch (`${method} ${path.replace(/\?.*/, '')}`) {
      case 'GET /v1/session/wipe': return { status: 200, pending: this.pendingWipes.has(proven) };
      case 'PUT /v1/session/wipe': this.pendingWipes.delete(proven); return { status: 204 };
      case 'POST /v1/accounts': {
        if (this.people.length === 0 && body['code'] !== this.claim) return { status: 410, code: 'code_spent' };
        if (this.people.some((p) => p.email === body['email'])) return { status: 409, code: 'conflict' };
        const person = { id: `u_${++this.made}`, email: body['email']!, name: body['name']!, password: body['password']! };
        this.people.push(person);
        return { status: 201, ...this.grant(person, proven, body['deviceName']) };
      }
      case 'POST /v1/session': {
        const person = this.people.find((p) => p.email === body['email'] && p.password === body['password']);
        return person ? { status: 200, ...this.grant(person, proven, body['deviceName']) } : { status: 401, code: 'sign_in_failed' };
      }
      case 'POST /v1/session/refresh': {
        const found = [...this.sessions].find(([, s]) => s.thumbprint === proven && (s.refresh === body['refreshToken'] || s.spent.includes(body['refreshToken']!)));
        if (!found) return { status: 401, code: 'unauthorized' };
        if (this.awaitsProvider) return { status: 401, code: 'sso_renewal' };
        const [id, s] = found;
        this.sessions.delete(id);
        if (s.refresh === body['refreshToken']) return { status: 200, ...this.grant(s.person, proven, s.name, id, [...s.spent, s.refresh]) };
        // The answer was lost, or somebody has a copy.
        if (s.spent.at(-1) !== body['refreshToken'] || Date.now() > s.since + 60_000) return { status: 401, code: 'unauthorized' };
        return { status: 200, ...this.grant(s.person, proven, s.name, id, s.spent) };
      }
    }
    const [id, session] = [...this.sessions].find(([, s]) => `DPoP ${s.cloud}` === headers['authorization'] && s.thumbprint === proven && Date.now() < s.until) ?? [];
    if (!id || !session) return { status: 401, code: 'unauthorized' };
    switch (`${method} ${path}`) {
      case 'DELETE /v1/session': this.sessions.delete(id); return { status: 204 };
      case 'DELETE /v1/devices': this.sessions.clear(); return { status: 204 };
      case 'GET /v1/me': return { status: 200, ...this.user(session.person) };
      case 'GET /v1/me/device-policy': return { status: 200, lockSeconds: 0, unmanaged: 'allow' };
      case 'PUT /v1/me': session.person.name = body['name']!; return { status: 200, ...this.user(session.person) };
      case 'POST /v1/invitations': return { status: 201, id: 'i', code: this.claim = `i${++this.made}` };
      case 'GET /v1/devices': return { status: 200, devices: [...this.sessions].map(([d, s]) => ({ id: d, name: s.name, created: s.seen, seen: s.seen, current: d === id })) };
    }
    return { status: 404, code: 'not_found' };
  }

  private user = ({ id, name, email }: Person) => ({ id, name, email, roles: id === this.people[0]?.id ? ['member', 'admin'] : ['member'] });

  private grant(person: Person, thumbprint: string, name = '', device = `d_${++this.made}`, spent: string[] = []) {
    const [cloud, refresh] = [`cloud${++this.made}`, `refresh${this.made}`];
    this.sessions.set(device, { person, name, seen: new Date().toISOString(), thumbprint, cloud, refresh, spent, since: Date.now(), until: Date.now() + 1000 * this.expiresIn });
    return {
      kmsToken: `kms${this.made}`, cloudToken: cloud, refreshToken: refresh, expiresIn: this.expiresIn, domain: 'example.org',
      user: this.user(person), device: { id: device, name }, idleSeconds: this.idleSeconds, attestation: 'sa1.test',
    };
  }

  // RFC 9449 §4.3.
  private async proven(method: string, path: string, headers: Headers): Promise<string | { status: number; code: string }> {
    const bad = { status: 401, code: 'unauthorized' };
    const [head = '', payload = '', signature = ''] = (headers['dpop'] ?? '').split('.');
    const read = (part: string) => JSON.parse(new TextDecoder().decode(fromBase64(part))) as Record<string, never>;
    const { typ, alg, jwk } = read(head) as unknown as { typ: string; alg: string; jwk: JsonWebKey };
    const says = read(payload) as Record<string, unknown>;
    if (typ !== 'dpop+jwt' || alg !== 'EdDSA') return bad;
    const key = await crypto.subtle.importKey('jwk', jwk, 'Ed25519', false, ['verify']);
    if (!await crypto.subtle.verify('Ed25519', key, fromBase64(signature), utf8(`${head}.${payload}`))) return bad;
    if (says['htm'] !== method || says['htu'] !== `identity://example.org${path.replace(/\?.*/, '')}`) return bad;
    const token = headers['authorization']?.replace('DPoP ', '');
    if (says['ath'] !== (token && base64url(await sha256(utf8(token))))) return bad;
    if (this.proofs.has(says['jti'])) return bad;
    this.proofs.add(says['jti']);
    if (this.nonce && says['nonce'] !== this.nonce) return { status: 401, code: 'use_dpop_nonce' };
    return jwk.x!;
  }
}
