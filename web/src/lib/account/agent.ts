// Who is signed in, in the worker: the one owner of tokens and of the device's key.
// The page asks by methods and is told the state; it never sees a secret that the
// key service would take.

import { Failure, failureOf } from '../api';
import type { Refused } from '../api';
import type { Identity as IdentityApi } from '../schema';
import { nobody } from './accountstate';
import type { AccountState } from './accountstate';
import { proveLeaf } from './attestation';
import type { LeafBinding, LeafProof } from './attestation';
import { base64url, fromBase64, sha256 } from './bytes';
import type { ConfirmationHost } from './confirmationservice';
import { newDevice, proof } from './device';
import type { Device } from './device';
import { Enrollment } from './enrollment';
import { Identity, UnmanagedFailure, isBot, explainProblem } from './identity';
import type { DirectoryEntry, Feature, Grant, Organisation, Request, SignedIn } from './identity';
import { warningLeadMs } from './idle';
import { fetchIssuer, fingerprintOf } from './issuer';
import type { Issuer, IssuerSource } from './issuer';
import { Kms } from './kms';
import type { Caller } from './kms';
import { fetchKmsTrust } from './kmstrust';
import type { KmsTrust } from './kmstrust';
import type { Way } from './line';
import { PendingSignIn } from './pending';
import { verifyStatement } from './signedstatement';
import { fetchOffer, inPairs, inWords, readKnown, same } from './trust';
import type { Known } from './trust';
import { hostRecords } from './vaultrecords';
import type { Kept, Vault } from './vaultrecords';
import { RemoteWipe } from './wipe';

export { nobody };
export type { AccountState };

export interface SignUp { email: string; name: string; password: string; code: string }

/** What the agent needs of the worker it runs in. */
export interface Surroundings {
  origin: string;
  /** The origin at which the appliance sees requests, if a proxy at `origin` forwards them. */
  appliance?: string;
  deviceName: string;
  vault: Vault;
  fetch: typeof fetch;
  /** Runs work while no other tab runs any. */
  alone<T>(work: () => Promise<T>): Promise<T>;
  /** Tells the other tabs that the vault has changed. */
  tell(): void;
  changed(state: AccountState): void;
  connect?: Way['connect'];
  eraseCache?(): Promise<void>;
  readEnrollmentToken?(): Promise<string | undefined>;
  /** Receives an enrollment token that is unknown or revoked. */
  forgetToken?: (token: string) => void;
  /** For a remote wipe: erases what the site has stored outside the vault. */
  eraseSiteData?(): Promise<void>;
  /** A remote wipe has been confirmed. */
  wiped?(): void;
}

const checkMs = 10_000; // a page that is looked at again asks this often at most
const seenMs = 2000; // activity is stored this often at most
// An attestation lasts 11 minutes beyond renewAt. The last minute is left for joining.
const attestationGraceMs = 10 * 60_000;
// How long requests for meetings wait for a refresh. A site that is cut off accepts the old token for them.
const refreshWaitMs = 1500;
const providerRetryMs = 60_000;
const cutOffPaths = /^\/api\/v1\/(?!messaging\/(?!phone))/;

export class Agent {
  /** For the worker's sign-in services. */
  readonly pendingSignIn: PendingSignIn;
  /** For the worker's ConfirmationService. */
  readonly confirmationHost: ConfirmationHost;
  private readonly with: Surroundings;
  private state: AccountState = nobody;
  private known: Known | null = null;
  private doubted: Known | null = null; // what a person is asked about
  private chosen: Known | null = null; // what a person has decided for
  private identity: Identity | null = null;
  private kept: Kept | null = null;
  private kms: Promise<Kms> | null = null;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private checked = 0;
  private refreshDueSince = 0; // 0 while the tokens are current
  private isStopped = false;
  private lastActivity = 0; // ahead of Kept.seen until it is stored
  private readonly renewalWaiters: (() => void)[] = [];
  private readonly wipe: RemoteWipe;
  private readonly enrollment = new Enrollment();
  private learning: Promise<Known> | null = null;

  constructor(surroundings: Surroundings) {
    this.with = surroundings;
    this.wipe = new RemoteWipe({
      vault: surroundings.vault, request: (method, path, request) => this.request(method, path, request),
      erase: async () => {
        await this.leave('revoked');
        await surroundings.eraseSiteData?.();
      },
      finish: () => surroundings.wiped?.(),
    });
    this.confirmationHost = {
      vault: surroundings.vault, request: (method, path, request) => this.request(method, path, request),
      keys: () => this.keys(), connectKms: (email, caller) => this.connectKms(email, caller),
    };
    this.pendingSignIn = new PendingSignIn({
      vault: surroundings.vault, deviceName: surroundings.deviceName, alone: (work) => surroundings.alone(work),
      request: (method, path, request) => this.request(method, path, request),
      openSession: (grant, device) => this.begin(grant, device),
    });
  }

  /** Reads what is kept, and asks the appliance whom to trust if nobody has told yet. */
  async start(): Promise<void> {
    this.known = (await this.with.vault.get('trust')) ?? null;
    await this.reload();
    this.show({ restored: true });
    this.look(1000);
    void this.wipe.check();
  }

  /** Stops the timers and closes idle connections, so that Node.js can exit. Requests still work. */
  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
    this.identity?.disableKeepAlive();
    void this.kms?.then((kms) => kms.disableKeepAlive(), () => {});
  }

  /** Another tab has signed in or out, or has fresh tokens. */
  async reload(): Promise<void> {
    await this.loadFingerprint();
    this.take((await this.with.vault.get('session')) ?? null);
  }

  /** Which organisation an address belongs to, and what it wants of who signs up. */
  async organisation(email: string): Promise<Organisation> {
    return this.request('GET', `/v1/bootstrap?email=${encodeURIComponent(email)}`);
  }

  async signIn(email: string, password: string): Promise<void> {
    const device = await newDevice();
    const body = { email, password, deviceName: this.with.deviceName };
    await this.begin(await this.request<Grant>('POST', '/v1/session', { body, device }), device);
  }

  /** Signs a bot in. It renews its tokens in the same way. */
  async signInWithKey(id: string, device: Device): Promise<void> {
    await this.begin(await this.request<Grant>('POST', '/v1/session/key', { body: { id }, device }), device);
  }

  async signUp({ code, ...who }: SignUp): Promise<void> {
    const device = await newDevice();
    const body = { ...who, ...(code ? { code } : {}), deviceName: this.with.deviceName };
    try {
      await this.begin(await this.request<Grant>('POST', '/v1/accounts', { body, device, once: true }), device);
    } catch (e) {
      if (failureOf(e).code !== 'interrupted') throw e;
      await this.signIn(who.email, who.password); // the answer was lost: there is an account, or this says that there is none
    }
  }

  /** Signs this browser out: here at once, and at the service when that can be reached. */
  async signOut(): Promise<void> {
    await this.leave('');
  }

  /** Erases a session that the identity service has refused to an unmanaged device. */
  async endUnmanagedSession(): Promise<void> {
    await this.end('unmanaged');
  }

  /** Signs all devices out. */
  async signOutEverywhere(): Promise<void> {
    await this.authorized('DELETE', '/v1/devices').catch((e: unknown) => {
      if (failureOf(e).code !== 'unauthorized') throw e; // or somebody believes that it was done
    });
    await this.end('');
  }

  async devices(): Promise<readonly SignedIn[]> {
    return (await this.authorized<IdentityApi['Devices']>('GET', '/v1/devices')).devices;
  }

  async signOutDevice(id: string): Promise<void> {
    await this.authorized('DELETE', `/v1/devices/${encodeURIComponent(id)}`);
  }

  /** The signed-in account as the KMS and the messaging API name it. */
  async accountName(): Promise<string> {
    if (!this.kept) throw new Failure('unauthorized');
    return `${this.kept.grant.user.id}@${this.kept.grant.domain}`;
  }

  async findPeople(text: string, limit = 20, offset = 0): Promise<readonly DirectoryEntry[]> {
    return (await this.authorized<IdentityApi['Directory']>('GET', `/v1/directory?limit=${limit}&offset=${offset}&search=${encodeURIComponent(text)}`)).entries ?? [];
  }

  async lookUpPeople(ids: readonly string[]): Promise<readonly DirectoryEntry[]> {
    return (await this.authorized<IdentityApi['Directory']>('POST', '/v1/directory/lookup', { ids })).entries ?? [];
  }

  /** Calls the identity API as the signed-in user, through the secure channel. */
  async callIdentity(method: string, path: string, body?: object): Promise<unknown> {
    return this.authorized<unknown>(method, path, body);
  }

  /** Like `callIdentity`, with If-Match, the response's ETag, and the whole explanation of a refusal. An empty version is none. */
  async callIdentityVersioned(method: string, path: string, body?: object, ifMatch?: string): Promise<{ document: unknown; version: string }> {
    let version = '';
    let document: unknown;
    await this.authorized(method, path, body, { version: ifMatch, onResponse: (headers, received) => { [version = '', document] = [headers['etag'], received]; } }).catch((error: unknown) => {
      if (error instanceof Failure) error.message = [error.message, ...explainProblem(document)].join('\n');
      throw error;
    });
    return { document, version };
  }

  async rename(name: string): Promise<void> {
    await this.authorized('PUT', '/v1/me', { name });
    await this.fresh(this.kept?.grant.cloudToken); // the name stands in the tokens
  }

  async changePassword(password: string, newPassword: string): Promise<void> {
    await this.authorized('PUT', '/v1/me/password', { password, newPassword });
  }

  /** With a code that an administrator has made. */
  async resetPassword(email: string, code: string, newPassword: string): Promise<void> {
    await this.request('PUT', '/v1/password', { body: { email, code, newPassword }, device: await this.pendingSignIn.reserveKey(), once: true });
  }

  /** For administrators: the path of a link by which somebody can sign up. What stands behind its # no server gets to see. */
  async invite(email: string, roles: readonly string[] = []): Promise<string> {
    const { code } = await this.authorized<Required<IdentityApi['Invitation']>>('POST', '/v1/invitations', { email, ...(roles.length > 0 ? { roles } : {}) });
    const { domain, roots } = await this.learn();
    const root = (await prints(roots)).join('.');
    return `/sign-up#${new URLSearchParams({ email, code, domain, root }).toString()}`;
  }

  /** An invitation names the service that it is for: then it is not the appliance's word that counts. To be awaited before anything is asked. */
  async invited(root: string, domain: string): Promise<void> {
    const known = await this.learn();
    if (this.state.changed || known === this.chosen) return;
    const named = root.split('.');
    const all = await prints(known.roots);
    const roots = known.roots.filter((_, i) => named.includes(all[i]!));
    if (roots.length === 0 || (domain && domain !== known.domain)) {
      await this.doubt([...(domain ? [domain] : []), ...named.map((print) => inPairs(fromBase64(print)))], known);
    } else if (roots.length < known.roots.length) {
      this.trust({ domain: known.domain, roots });
    }
  }

  /**
   * Headers that show the appliance who asks; null for a guest. Requests for meetings and telephone calls never
   * wait for the identity provider, so that their callers can join as a guest or use the emergency pass.
   */
  async authorization(method: string, path: string, refused: Refused | null = null): Promise<Record<string, string> | null> {
    if (!this.kept) return null;
    const stale = refused && !refused.nonce ? refused.authorization.replace('DPoP ', '') : '';
    const { grant, device } = await (!cutOffPaths.test(path) ? this.fresh(stale) : stale ? this.refreshTokens(stale) : this.refreshIfReachable());
    const url = (this.with.appliance ?? this.with.origin) + path;
    return {
      authorization: `DPoP ${grant.cloudToken}`,
      dpop: await proof(device, { method, url, token: grant.cloudToken, ...(refused?.nonce ? { nonce: refused.nonce } : {}) }),
    };
  }

  /** Signs an MLS leaf with the device key, without a request. Null for a guest, or if the attestation is too old. */
  async proveLeaf(leaf: LeafBinding): Promise<LeafProof | null> {
    const { kept } = this;
    if (!kept?.grant.attestation || Date.now() > kept.renewAt + attestationGraceMs) return null;
    return proveLeaf(kept.device, kept.grant.attestation, leaf);
  }

  /** The keys that sign attestations. `expected` is the service's fingerprint from a meeting link, or empty. */
  async fetchIssuer(expected: string): Promise<Issuer> {
    return fetchIssuer(await this.describeIssuerSource(expected));
  }

  /** The roots of the KMS that the same service names. */
  async fetchKmsTrust(expected: string, withChain = true): Promise<KmsTrust> {
    return fetchKmsTrust(await this.describeIssuerSource(expected), withChain);
  }

  readonly verifyStatement = verifyStatement;

  private async describeIssuerSource(expected: string): Promise<IssuerSource> {
    const pin = await this.with.vault.get('trust');
    const { origin, connect } = this.with;
    return { known: pin ?? await this.learn(), pinned: pin !== undefined, expected, origin, connect };
  }

  /** Checks the session and the device policy when the page becomes visible. */
  async check(): Promise<void> {
    if (Date.now() - this.checked < checkMs) return;
    if (!this.kept) return this.wipe.check();
    this.checked = Date.now();
    await this.checkDevicePolicy().catch(() => {});
  }

  /**
   * Refreshes the tokens if the device policy that came with them is outdated.
   */
  async checkDevicePolicy(): Promise<void> {
    if (!this.kept) return;
    const { lockSeconds, unmanaged } = await this.authorized<IdentityApi['DevicePolicy']>('GET', '/v1/me/device-policy');
    if (lockSeconds !== this.state.lockSeconds || (unmanaged !== 'allow') !== Boolean(this.state.restricted)) await this.fresh(this.kept?.grant.cloudToken);
  }

  /** Enrolls the key of a session that may have begun before the device had its enrollment token. */
  async enroll(): Promise<void> {
    if (!this.kept) return;
    await this.enrollKey(this.kept.device);
    if (this.kept?.grant.restricted) await this.fresh(this.kept.grant.cloudToken);
  }

  private async enrollKey(device: Device): Promise<void> {
    await this.enrollment.enrollKey(this.confirmationHost, device, await this.with.readEnrollmentToken?.(), this.with.forgetToken);
  }

  /** Records user activity for the idle timeout. */
  async active(): Promise<void> {
    const now = Date.now();
    if (!this.kept?.grant.idleSeconds || now - this.lastActivity < seenMs) return;
    if (now >= this.findIdleDeadline(this.kept)) return this.leave('idle'); // timers stop while the computer sleeps
    this.lastActivity = now;
    this.plan();
    await this.with.alone(async () => { // or it could overwrite another tab's new refresh token
      const kept = await this.with.vault.get('session');
      if (kept && kept.seen < now) await this.keep({ ...kept, seen: now });
    });
  }

  /** A person has decided that the service that he was shown is the right one. What was kept was for the other one. */
  async trustChanged(): Promise<void> {
    const doubted = this.doubted ?? (this.state.unverifiedService ? this.known : null);
    if (!doubted) return;
    await this.end('');
    this.trust(doubted);
    this.chosen = doubted;
    this.doubted = null;
    await this.with.vault.put('trust', doubted);
    await this.loadFingerprint();
    this.show({ changed: null, unverifiedService: null });
  }

  /** The key service of the user's organisation. */
  async keys(): Promise<Kms> {
    this.kms ??= this.openKms().catch((e: unknown) => {
      this.kms = null;
      throw e;
    });
    return this.kms;
  }

  private async openKms(): Promise<Kms> {
    const { grant, device } = await this.fresh();
    const token = async (refused = '') => {
      const now = (await this.fresh()).grant;
      return (now.kmsToken === refused ? await this.fresh(now.cloudToken) : { grant: now }).grant.kmsToken;
    };
    return this.connectKms(grant.user.email, { id: grant.device.id, device, token });
  }

  private async connectKms(email: string, caller: Caller): Promise<Kms> {
    const fetchKnown = async () => {
      const { kms } = await this.organisation(email);
      if (!kms) throw new Failure('no_keys');
      return readKnown(kms);
    };
    const client = new Kms(await fetchKnown(), this.with.origin, caller, this.with.connect, async () => (await fetchKnown()).roots);
    if (this.isStopped) client.disableKeepAlive();
    return client;
  }

  // Whom to speak to. The appliance is asked each time the page is opened, and believed until somebody has signed in.
  private look(retryMs: number): void {
    // Without a network, or while the services start, until it is known.
    this.learn().catch((e: unknown) => {
      if (failureOf(e).code !== 'no_accounts' && !this.isStopped) setTimeout(() => this.look(Math.min(2 * retryMs, 60_000)), retryMs);
    });
  }

  private learn(): Promise<Known> {
    if (this.known && this.state.service === 'there') return Promise.resolve(this.known);
    this.learning ??= this.ask().finally(() => { this.learning = null; });
    return this.learning;
  }

  private async ask(): Promise<Known> {
    const offer = await fetchOffer(this.with.fetch);
    if (!offer) {
      this.show({ service: 'none' });
      throw new Failure('no_accounts');
    }
    const { service: now, pin, pinned } = offer;
    if (pin === 'differs') {
      this.show({ service: 'there', changed: { known: pinned, offered: await inWords(now), isPinned: true } });
      throw new Failure('identity_changed');
    }
    const stored = await this.with.vault.get('trust');
    if (!this.known) this.trust(stored ?? now); // the lock screen does not wait for start()
    if (pin === 'matches' && stored && same(stored, now)) { // an earlier sign-in may have stored other roots too
      this.trust(now);
      await this.with.vault.put('trust', now);
    }
    if (pin === 'unset' && !stored) this.show({ unverifiedService: await inWords(this.known!) });
    const known = this.known!;
    if (!same(known, now)) await this.doubt(await inWords(known), now);
    this.show({ service: 'there' });
    return known;
  }

  // Nothing is asked of a service that is not the known one until a person has decided.
  private async doubt(known: readonly string[], now: Known): Promise<void> {
    const changed = { known, offered: await inWords(now) };
    this.doubted = now;
    this.show({ changed });
  }

  private trust(now: Known): void {
    this.known = now;
    this.identity?.close();
    this.identity = null;
  }

  private async request<T>(method: string, path: string, request: Request = {}): Promise<T> {
    if (method === 'POST' && request.device && !request.token) await this.enrollKey(request.device); // a sign-in, a refresh or a PIN
    const known = await this.learn();
    if (this.state.changed || this.state.unverifiedService) throw new Failure('identity_changed');
    this.identity ??= new Identity(known, this.with.origin, this.with.connect);
    return this.identity.request<T>(method, path, request);
  }

  // As the user. A token that is refused before its time is tried to be replaced once: that says whether it is the sign-in that ended.
  private async authorized<T = void>(method: string, path: string, body?: object, more?: Request): Promise<T> {
    const ask = ({ grant, device }: Kept) => this.request<T>(method, path, { ...more, device, token: grant.cloudToken, ...(body ? { body } : {}) });
    const kept = await this.fresh();
    try {
      return await ask(kept);
    } catch (e) {
      if (failureOf(e).code !== 'unauthorized') throw e;
      return ask(await this.fresh(kept.grant.cloudToken));
    }
  }

  /** Like `refreshTokens`, but returns the old tokens if the identity service is slow or unavailable. */
  private async refreshIfReachable(): Promise<Kept> {
    const waitMs = refreshWaitMs - (this.refreshDueSince && Date.now() - this.refreshDueSince);
    if (waitMs > 0) { // afterwards, `plan` keeps trying
      let timer: ReturnType<typeof setTimeout> | undefined;
      await Promise.race([this.refreshTokens().catch(() => undefined), new Promise((resolve) => { timer = setTimeout(resolve, waitMs); })]);
      clearTimeout(timer);
    }
    if (!this.kept) throw new Failure('unauthorized');
    return this.kept;
  }

  /** Gets new tokens after the session has returned to its identity provider. */
  async finishRenewal(): Promise<void> {
    await this.refreshTokens(this.kept?.grant.cloudToken, true);
  }

  /**
   * What is kept, with tokens that are good; stale is one that was refused. While the session must
   * return to its identity provider, it waits, so that the outbox continues afterward.
   */
  private async fresh(stale = ''): Promise<Kept> {
    for (;;) {
      try {
        return await this.refreshTokens(stale);
      } catch (e) {
        if (failureOf(e).code !== 'sso_renewal') throw e;
        if (this.kept?.providerRetryAt) await new Promise<void>((resolve) => this.renewalWaiters.push(resolve));
      }
    }
  }

  private async refreshTokens(stale = '', isRenewed = false): Promise<Kept> {
    const good = (kept: Kept | null | undefined) => kept && Date.now() < kept.renewAt && kept.grant.cloudToken !== stale;
    if (good(this.kept)) return this.kept!;
    this.refreshDueSince ||= Date.now();
    return this.with.alone(async () => {
      // A refresh token is good once: whichever tab was first has left the next one for all.
      const kept = await this.with.vault.get('session');
      if (!kept) {
        this.take(null);
        throw new Failure('unauthorized');
      }
      if (good(kept)) {
        this.take(kept);
        return kept;
      }
      if (!isRenewed && Date.now() < (kept.providerRetryAt ?? 0)) {
        this.take(kept);
        throw new Failure('sso_renewal');
      }
      try {
        return await this.keep(await this.renewed(kept));
      } catch (e) {
        if (failureOf(e).code === 'sso_renewal') await this.keep({ ...kept, providerDueAt: 0, providerRetryAt: Date.now() + providerRetryMs });
        if (['unauthorized', 'sign_in_failed'].includes(failureOf(e).code)) { // the latter: a bot was deleted, or has a new key
          await this.end(e instanceof UnmanagedFailure ? 'unmanaged' : Date.now() >= this.findIdleDeadline(kept) ? 'idle' : 'revoked');
          void this.wipe.check();
        }
        throw e;
      }
    });
  }

  private async leave(why: AccountState['ended']): Promise<void> {
    const { kept } = this;
    await this.end(why);
    if (!kept) return;
    const tell = ({ device, grant }: Kept) => this.request('DELETE', '/v1/session', { device, token: grant.cloudToken });
    // After a sleep the token is too old even for that.
    await tell(kept).catch(async (e: unknown) => { if (failureOf(e).code === 'unauthorized') await tell(await this.renewed(kept)); })
      .catch(async (e: unknown) => { // the device key alone can sign out
        if (failureOf(e).code === 'sso_renewal') await this.request('DELETE', `/v1/session/locks/${kept.grant.device.id}`, { device: kept.device });
      }).catch(() => {});
  }

  private async renewed({ grant, device, seen }: Kept): Promise<Kept> {
    if (isBot(grant.user.id)) return keeping(await this.request<Grant>('POST', '/v1/session/key', { body: { id: grant.user.id }, device }), device, seen);
    const lastActivity = grant.idleSeconds ? Math.max(seen, this.lastActivity) : Date.now(); // a new timeout starts now
    const idleSeconds = Math.floor((Date.now() - lastActivity) / 1000);
    const path = `/v1/session/refresh${idleSeconds > 0 ? `?idleSeconds=${idleSeconds}` : ''}`;
    return keeping(await this.request<Grant>('POST', path, { body: { refreshToken: grant.refreshToken }, device }), device, lastActivity);
  }

  private async begin(grant: Grant, device: Device): Promise<void> {
    await this.with.vault.put('trust', this.known!); // it has the password now: from here on no other one will do
    await this.loadFingerprint();
    await this.with.vault.delete('lock');
    await this.keep(keeping(grant, device, Date.now()));
  }

  private async keep(kept: Kept): Promise<Kept> {
    await this.with.vault.put('session', kept);
    this.take(kept);
    this.with.tell();
    return kept;
  }

  private async end(why: AccountState['ended']): Promise<void> {
    await this.wipe.retireKey();
    if (await this.with.vault.get('session')) for (const name of hostRecords) await this.with.vault.delete(name);
    await this.with.vault.delete('session');
    for (const name of ['outbox', 'callChats'] as const) await this.with.vault.delete(name);
    await this.with.eraseCache?.();
    await this.with.vault.delete('lock');
    this.take(null, why);
    this.with.tell();
  }

  private take(kept: Kept | null, ended: AccountState['ended'] = kept ? '' : this.state.ended): void {
    if (kept?.grant.device.id !== this.kept?.grant.device.id) {
      void this.kms?.then((kms) => kms.close(), () => {});
      this.kms = null;
    }
    if (kept?.renewAt !== this.kept?.renewAt) this.refreshDueSince = 0;
    this.kept = kept;
    this.state = { ...this.state, lockSeconds: kept ? kept.grant.lockSeconds ?? 0 : undefined, restricted: kept?.grant.restricted, providerDueAt: kept?.providerDueAt };
    if (!kept?.providerRetryAt) for (const wake of this.renewalWaiters.splice(0)) wake();
    this.show({ user: kept?.grant.user ?? null, device: kept?.grant.device.id ?? '', ended, disabledFeatures: (kept?.grant.disabledFeatures ?? []) as readonly Feature[] });
    this.plan();
  }

  private findIdleDeadline({ grant, seen }: Kept): number {
    return grant.idleSeconds ? Math.max(seen, this.lastActivity) + 1000 * grant.idleSeconds : Infinity;
  }

  // Schedules the next of the token refresh, the idle warning and the idle timeout.
  private plan(): void {
    clearTimeout(this.timer);
    const { kept } = this;
    const idleAt = kept ? this.findIdleDeadline(kept) : Infinity;
    const warnAt = idleAt - warningLeadMs(kept?.grant.idleSeconds ?? 0);
    const idleWarning = Date.now() >= warnAt;
    if (idleWarning !== (this.state.idleWarning ?? false)) this.show({ idleWarning });
    if (!kept || this.isStopped) return;
    const refreshAt = Math.max(kept.renewAt, kept.providerRetryAt ?? 0);
    this.timer = setTimeout(() => {
      if (Date.now() >= idleAt) return void this.leave('idle');
      if (Date.now() < refreshAt) return this.plan();
      this.timer = setTimeout(() => this.plan(), checkMs); // if the refresh fails or hangs
      this.refreshTokens().catch(() => undefined);
    }, Math.max(0, Math.min(refreshAt, idleWarning ? idleAt : warnAt) - Date.now()));
  }

  private async loadFingerprint(): Promise<void> {
    const pin = await this.with.vault.get('trust');
    if (pin && this.state.unverifiedService) { // confirmed, perhaps in another tab
      this.trust(pin);
      this.show({ unverifiedService: null });
    }
    this.state = { ...this.state, fingerprint: pin ? await fingerprintOf(pin) : '' }; // reported with the next change
  }

  private show(set: Partial<AccountState>): void {
    this.state = { ...this.state, ...set };
    this.with.changed(this.state);
  }
}

const prints = (roots: Known['roots']) => Promise.all(roots.map(async (r) => base64url(await sha256(r))));

function keeping(grant: Grant, device: Device, seen: number): Kept {
  return { grant, device, seen, renewAt: Date.now() + 800 * grant.expiresIn, providerDueAt: grant.providerExpiresIn && Date.now() + 1000 * grant.providerExpiresIn };
}
