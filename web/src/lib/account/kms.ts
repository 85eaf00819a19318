// The client of the key service (docs/reference/kms-protocol.md §2, §4). Keys come out of it
// as CryptoKeys that encrypt and decrypt and cannot be read.

import { Failure } from '../api';
import { base64url, fromBase64 } from './bytes';
import { random, signSession } from './device';
import type { Device } from './device';
import { batchDirectMarks, batchKeys } from './keybatch';
import { Asking } from './line';
import type { Answer, Line, Text, Way } from './line';
import type { Known } from './trust';

export type Role = 'participant' | 'moderator';

/** A key and what is known of it. */
export interface Key {
  uri: string;
  key: CryptoKey | null; // AES-256-GCM; null in lists without keys
  userId?: string;
  resourceUri?: string;
  createDate?: string;
  bindDate?: string;
  expirationDate?: string;
}

/** Only `queryMembers` reports `addedBy` and `suspended`. */
export interface Authorization { uri: string; resourceUri: string; authId: string; role: Role; createDate: string; addedBy?: string; suspended?: boolean }

/** Selects the authorizations of up to 200 users, or a page of up to 200. Empty: none. */
export interface MemberQuery { authIds?: readonly string[]; after?: number; count?: number; digest?: true }

/** The directory group that a resource follows. `state` is `current`, `waiting` or `deleted`. */
export interface FollowedGroup { id: string; name?: string; state?: string }

/** A member's statement about the kind of space that a resource protects. */
export type Mark = 'direct' | 'group' | 'recording' | 'open' | 'closed' | 'confirmed';

/** The record that a user was added or removed. `actorId` is absent if no member did it. */
export interface MemberChange { authId: string; actorId?: string; removed?: boolean; suspendedUri?: string; date: string }

/** The title of a space, with `data` in base64url. */
export interface EncryptedTitle { keyUri: string; sender: string; data: string }

/** When a resource was restored from a backup or created again, and who has confirmed its members since. */
export interface Recovery { restoreDate: string; confirmedBy?: string; confirmDate?: string }

export interface Resource {
  uri: string;
  reservedFor?: string;
  moderated?: boolean;
  fixed?: boolean; // marked as a direct space
  open?: boolean; // any person of the organization can join
  services?: readonly string[]; // types of the plaintext services that have consent
  singleAdministrator?: boolean; // one officer can give that consent
  recovery?: Recovery;
  group?: FollowedGroup;
  memberCount?: number; // only from queryMembers
  foreignCount?: number; // members of other domains; only from queryMembers
  memberDigest?: string; // only from queryMembers, up to 1000 members or with `digest`
  currentKeyUri?: string;
  keyUris: readonly string[];
  authorizations: readonly Authorization[];
  more?: boolean; // it was made, and has users that could not be read: resource() does that
}

/** A resource to be made with its members and keys, all or nothing. */
export interface NewResource {
  authIds?: readonly string[];
  moderatorIds?: readonly string[];
  moderated?: boolean;
  keyUris?: readonly string[];
  count?: number;
  /** The only type of service that gets the keys. Of the users, only the creator does. */
  reservedFor?: string;
}

/** A writer that is no member, such as an incoming webhook. It is paused while its owner is none either. */
export interface Source { id: string; name: string; ownerId: string; createDate: string; useDate?: string; paused?: boolean; mail?: boolean; senders?: string }

/** An administrative command. `bearer` is the cloud token, and `input` is JSON text. */
export interface Command { name: string; bearer: string; officer?: string; input?: string }

/** Who asks: the token is asked for again before each request. One that the service has refused is not to come again. */
export interface Caller { id: string; device: Device; token(refused?: string): Promise<string> }

const codes: Record<number, string> = {
  400: 'bad_request', 401: 'unauthorized', 403: 'forbidden', 404: 'not_found', 409: 'conflict', 428: 'unconfirmed', 429: 'busy', 499: 'interrupted', 503: 'busy',
};

export class Kms {
  private readonly caller: Caller;
  private readonly asking: Asking;
  private readonly fetchKey: (uri: string) => Promise<unknown>;
  private readonly markDirect: (uri: string) => Promise<unknown>;
  private shown = ''; // the token that the session was opened or renewed with
  private refused = ''; // the token that opened none

  constructor(known: Known, origin: string, caller: Caller, connect?: Way['connect'], fetchRoots?: Way['fetchRoots']) {
    this.caller = caller;
    this.markDirect = batchDirectMarks(known.domain, (uri, members) => this.ask('update', uri, members));
    this.fetchKey = batchKeys(known.domain, (uri, members) => this.ask('retrieve', uri, members));
    this.asking = new Asking({
      url: `${origin.replace(/^http/, 'ws')}/kms/${known.domain}`, protocol: 'sotto.kms.v1', id: 'requestId',
      trust: { service: 'kms', ...known }, fetchRoots, greet: (line) => this.greet(line), ...(connect ? { connect } : {}),
    });
  }

  async createKeys(count: number, resourceUri?: string): Promise<Key[]> {
    return keys(await this.ask('create', '/keys', { count, ...(resourceUri ? { resourceUri } : {}) }));
  }

  async key(uri: string): Promise<Key> {
    return key((await this.ask('retrieve', uri))['key']);
  }

  /** A key for HKDF, the resource that it is bound to, and its creator. */
  async derivationKey(uri: string): Promise<{ resourceUri: string; key: CryptoKey; origin?: { userId?: string; clientId?: string } }> {
    const { jwk, resourceUri = '', ...origin } = await this.fetchKey(uri) as { jwk: JsonWebKey; resourceUri?: string };
    const material = fromBase64(jwk.k ?? '');
    const key = await crypto.subtle.importKey('raw', material, 'HKDF', false, ['deriveKey']);
    material.fill(0);
    return { resourceUri, key, origin };
  }

  /** Binds a key that this user has made; it becomes the current one. */
  async bindKey(uri: string, resourceUri: string): Promise<Key> {
    return key((await this.ask('update', uri, { resourceUri }))['key']);
  }

  async createResource(wanted: NewResource): Promise<Resource> {
    const answer = await this.ask('create', '/resources', { ...wanted });
    return this.whole(answer).catch(() => ({ ...resource(answer), more: true })); // who hears that it failed makes a second one
  }

  async resource(uri: string): Promise<Resource> {
    return this.whole(await this.ask('retrieve', uri));
  }

  /** Returns a resource with selected authorizations and, for up to 16 `authIds`, their latest changes. */
  async queryMembers(uri: string, { after, ...query }: MemberQuery): Promise<Resource & { changes: readonly MemberChange[] }> {
    const answer = await this.ask('retrieve', `${uri}/members`, after ? { ...query, after } : query);
    return { ...resource(answer), changes: answer['changes'] as MemberChange[] | undefined ?? [] };
  }

  /** Makes the members of a resource follow a directory group, or none if its ID is empty. */
  async followGroup(uri: string, groupId: string): Promise<void> {
    await this.ask('update', `${uri}/group`, groupId ? { groupId } : {});
  }

  /** The latest keys of a resource, bound in [after, before). */
  async resourceKeys(uri: string, range: { count?: number; boundAfter?: string; boundBefore?: string } = {}): Promise<Key[]> {
    return keys(await this.ask('retrieve', `${uri}/keys`, range));
  }

  async authorize(resourceUri: string, authIds: readonly string[], role?: Role): Promise<readonly Authorization[]> {
    return (await this.ask('create', '/authorizations', { resourceUri, authIds, ...(role ? { role } : {}) }))['authorizations'] as Authorization[];
  }

  /** Lets a user fetch nothing more; returns the new current key. */
  async deauthorize(authorizationUri: string): Promise<string> {
    return String((await this.ask('delete', authorizationUri))['currentKeyUri']);
  }

  /** Makes a moderator a participant. Fails with `conflict` for the last one. */
  async demoteModerator(authorizationUri: string): Promise<void> {
    await this.ask('update', authorizationUri, { role: 'participant' });
  }

  /** Returns the ticket from which the appliance copies the moderators, in base64url. */
  async certifyRoles(uri: string, challenge: string): Promise<string> {
    return String((await this.ask('retrieve', `${uri}/roles`, { challenge }))['ticket']);
  }

  async markResource(uri: string, mark: Mark): Promise<void> {
    await (mark === 'direct' ? this.markDirect(uri) : this.ask('update', uri, { mark }));
  }

  /** Has the KMS decrypt the title of an open resource. Fails with `forbidden` unless the user may join. */
  async readTitle(uri: string, title: EncryptedTitle): Promise<string> {
    return String((await this.ask('retrieve', `${uri}/title`, { title }))['title'] ?? '');
  }

  /** Joins an open resource, and returns the ticket for the appliance in base64url. */
  async joinResource(uri: string, title: EncryptedTitle, challenge: string): Promise<string> {
    return String((await this.ask('create', `${uri}/tickets`, { title, challenge }))['ticket']);
  }

  /** Succeeds if the user could create a resource again. Fails with `conflict` if the KMS knows it. */
  async checkLost(uri: string): Promise<void> {
    await this.ask('retrieve', `${uri}/recovery`);
  }

  /** Creates a lost resource again, with a new key. Fails with `conflict` if the KMS knows it. */
  async recreateResource(uri: string, wanted: Pick<NewResource, 'authIds' | 'moderatorIds' | 'moderated'>): Promise<void> {
    await this.ask('create', `${uri}/recovery`, wanted);
  }

  /** Returns a page of the member changes, oldest first, skipping the first `after`. */
  async listChanges(uri: string, after: number): Promise<readonly MemberChange[]> {
    return (await this.ask('retrieve', `${uri}/changes`, after > 0 ? { after } : {}))['changes'] as MemberChange[] | undefined ?? [];
  }

  async listSources(uri: string, mail: boolean): Promise<{ sources?: readonly Source[]; mailDomain?: string }> {
    return await this.ask('retrieve', `${uri}/sources`, mail ? { source: { mail } } : {}) as object;
  }

  async changeSource(method: 'create' | 'update' | 'delete', uri: string, source: { id?: string; name?: string; secret?: string; mail?: true; senders?: string }): Promise<void> {
    await this.ask(method, `${uri}/sources`, { source });
  }

  /** Runs a command of docs/reference/kms-commands.md, and returns its output. It is not repeated after a lost response. */
  async runCommand(command: Command): Promise<string> {
    await this.ask('update', '/ping'); // opens or renews the session
    const answer = await this.asking.ask({ requestId: random(), method: 'create', uri: '/commands', command }, false);
    const [, code, detail] = /^([a-z_]+): (.*)$/s.exec(String(answer['reason'] ?? '')) ?? [];
    if (code) throw new Failure(code, detail);
    return String(accepted(answer)['output']);
  }

  close(): void {
    this.asking.close();
  }

  disableKeepAlive(): void {
    this.asking.disableKeepAlive();
  }

  /** A resource with many users comes in several answers. */
  private async whole(answer: Answer): Promise<Resource> {
    const first = resource(answer);
    const authorizations = [...first.authorizations];
    for (let { more } = answer; more && authorizations.length > 0;) {
      const next = await this.ask('retrieve', first.uri, { afterUri: authorizations.at(-1)!.uri });
      const found = resource(next).authorizations;
      authorizations.push(...found);
      if (authorizations.length > mostUsers) throw new Failure('internal', `more than ${mostUsers} users`);
      more = next['more'] && found.length > 0;
    }
    return { ...first, authorizations };
  }

  private async ask(method: string, uri: string, members: object = {}): Promise<Answer> {
    const bearer = await this.caller.token();
    if (this.shown && this.shown !== bearer) {
      // The session takes a fresh token, or is opened anew with it.
      await this.send({ method: 'update', uri: '/session', client: { clientId: this.caller.id, credential: { bearer } } }).catch(() => this.asking.close());
      this.shown = bearer;
    }
    return this.send({ method, uri, ...members });
  }

  private async send(members: object): Promise<Answer> {
    const text = { requestId: random(), ...members };
    const answer = await this.reach(text);
    if (answer['status'] !== 499) return accepted(answer);
    this.asking.close();
    return accepted(await this.reach(text)); // under its id: not done twice
  }

  // A token can be refused before its time, when the key that had signed it was withdrawn: then another one is tried, once.
  private async reach(text: Text): Promise<Answer> {
    const { refused } = this;
    try {
      return await this.asking.ask(text, true);
    } catch (e) {
      if (refused || !this.refused) throw e;
      return this.asking.ask(text, true);
    }
  }

  private async greet(line: Line): Promise<void> {
    const { id, device, token } = this.caller;
    const bearer = await token(this.refused);
    const signature = base64url(await signSession(device, line.session.binding));
    const answer = await line.ask({
      requestId: random(), method: 'create', uri: '/session', client: { clientId: id, credential: { bearer, jwk: device.jwk, signature } },
    });
    this.refused = answer['status'] === 401 ? bearer : '';
    accepted(answer);
    this.shown = bearer;
  }
}

function accepted(answer: Answer): Answer {
  const status = Number(answer['status']);
  if (status < 400) return answer;
  const reason = String(answer['reason'] ?? '');
  const [prefix = '', code] = /^(daily_limit|unknown_account|account_gone|bot_owner): /.exec(reason) ?? [];
  throw new Failure(code ?? codes[status] ?? 'internal', reason.slice(prefix.length));
}

const resource = (answer: Answer): Resource => ({ ...nothing, ...(answer['resource'] as Partial<Resource> & { uri: string }) });
const mostUsers = 50_000; // parts come from other organisations, too, and one of them could go on for ever
const nothing = { keyUris: [], authorizations: [] };
const keys = (answer: Answer) => Promise.all((answer['keys'] as unknown[] ?? []).map(key));

async function key(said: unknown): Promise<Key> {
  const { jwk, ...rest } = said as Omit<Key, 'key'> & { jwk?: JsonWebKey };
  return { ...rest, key: jwk ? await crypto.subtle.importKey('jwk', jwk, 'AES-GCM', false, ['encrypt', 'decrypt']) : null };
}
