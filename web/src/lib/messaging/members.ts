// The members of a space. The KMS's list is authoritative; the appliance's only routes ciphertext.

import type { Authorization, Resource } from '../account/kms';
import { Failure } from '../api';
import { ChangeLog } from './changelog';
import { findDisputes, isUnconfirmed, noDisputes } from './disputes';
import { markResource } from './marks';
import { fetchDelta, memberBatch } from './memberdelta';
import type { ListedMember } from './memberdelta';
import { MemberPages } from './memberpages';
import { copyRoles } from './roles';
import type { Services } from './services';
import { hasCode, isTransient, retry } from './transport';
import { domainOf, maxListedMembers, maxMembers, resourceOf } from './wire';
import type * as wire from './wire';
import { accountOf } from './writer';
import type { Writer } from './writer';

const maxReceiptMembers = 50; // up to which the appliance sends read events
const settleMs = 1000; // in which a change at the KMS reaches the appliance

/** An account that can fetch the keys of a space. */
export interface Member {
  /** The account, as USER@DOMAIN. */
  readonly account: string;
  /** Whether the member is a moderator. */
  readonly moderator: boolean;
  /** The sequence number up to which the member has read. */
  readonly read: number;
  /** The member who added this one, according to the KMS. Empty for the creator, or without a record. */
  readonly addedBy?: string;
}

/** Manages the members of a space. Each change is made at the KMS first, then at the appliance. */
export class Members {
  /** @internal */
  readonly changes: ChangeLog;
  /** @internal */
  readonly pages: MemberPages;
  /** @internal The list in the offline cache, which `current` returns until the first `list`. */
  restored: readonly Member[] | null = null;
  /** @internal What `list` has left for a member to confirm. */
  disputes = noDisputes;
  private readonly services: Services;
  private readonly space: wire.Space;
  private readonly writer: Writer;
  private readonly path: string;
  private readonly positions = new Map<string, number>();
  private listed: readonly ListedMember[] | null = null;
  /** The count of `changes` that `listed` includes, and the sum of the read positions that were fetched. */
  private readonly version = { changes: 0, readSum: 0 };
  private absent: readonly string[] = [];
  private requests = 0;
  private readonly readState: () => wire.Space;
  /** The restore of the KMS, or '', after which `load` has checked a large space. */
  private checkedRestore: string | null = null;

  /** @internal */
  constructor(services: Services, space: wire.Space, writer: Writer, readState: () => wire.Space) {
    this.readState = readState;
    this.pages = new MemberPages(space, writer.access, services.changed);
    this.services = services;
    this.space = space;
    this.writer = writer;
    this.changes = new ChangeLog(services.backend.kms, resourceOf(space));
    this.path = `/spaces/${space.id}/members`;
  }

  /** The members, which the client keeps up to date after the first `list`. Null until then. */
  get current(): readonly Member[] | null {
    if (this.isPaged) return this.pages.recent;
    return this.listed?.map((member) => ({ ...member, read: this.positions.get(member.account) ?? 0 })) ?? this.restored;
  }

  /** @internal */
  get isListed(): boolean {
    return this.listed !== null || this.pages.summary !== null;
  }

  /** @internal */
  get isLarge(): boolean {
    return !this.space.peer && this.readState().members > maxListedMembers;
  }

  /** @internal Whether `current` has only a part of the members. */
  get isPaged(): boolean {
    return this.isLarge && this.services.backend.pagesMembers === true;
  }

  /** The disabled or deleted accounts that rejoin when they are active again, unless `remove` is called. Updated with `current`. */
  get suspended(): readonly string[] {
    return this.absent;
  }

  /** @internal Whether the KMS lists an account of another organization, which the appliance could conceal. */
  get hasExternal(): boolean {
    if (this.isPaged) return Boolean(this.pages.summary?.foreignCount);
    const own = domainOf(this.services.backend.account);
    return this.listed?.some(({ account }) => domainOf(account) !== own) ?? false;
  }

  /** Returns the members according to the KMS, oldest first, and repairs an interrupted change. */
  async list(): Promise<readonly Member[]> {
    const request = ++this.requests;
    // Reading the appliance's list first ensures that the KMS's is at least as new.
    const routed = await this.services.transport.call<wire.Members>('GET', this.path);
    const departed = await this.confirmDepartures(routed.departed ?? []);
    const removed = await this.completeDepartures(departed);
    const authorizations = (await this.fetchAuthorizations()).toSorted((a, b) => Date.parse(a.createDate) - Date.parse(b.createDate));
    this.changes.noteRestore(this.writer.access.recovery?.restoreDate);
    await this.changes.refresh();
    const suspended = this.space.peer ? [] : this.changes.suspended;
    const members = authorizations.map((a) => ({ account: accountOf(a, this.space), role: a.role }));
    this.adoptPositions(routed);
    const listed = members.map(({ account, role }) => ({ account, moderator: role === 'moderator', addedBy: this.changes.findAdder(account) }));
    if (request === this.requests || !this.listed) {
      this.adoptList(listed, suspended, this.changes.count);
    }
    this.services.changed();
    if (!this.isGuest && !this.space.peer) await this.repair({ ...routed, departed }, members, removed);
    return listed.map((member) => ({ ...member, read: this.positions.get(member.account) ?? 0 }));
  }

  /** @internal Returns those of the accounts that the KMS does not list. */
  async selectUnlisted(accounts: readonly string[]): Promise<string[]> {
    const listed = new Set<string>();
    for (let i = 0; i < accounts.length; i += memberBatch) {
      const { authorizations } = await this.writer.access.queryResource({ authIds: accounts.slice(i, i + memberBatch) });
      for (const authorization of authorizations) listed.add(accountOf(authorization, this.space));
    }
    return accounts.filter((account) => !listed.has(account));
  }

  /**
   * @internal Brings `current` up to date. Only a moderator lists a large space, once, if it needs a repair.
   * `isOpening` also fetches the read positions that no event reports, and copies the roles of a large space.
   */
  async load(isOpening = true): Promise<void> {
    if (!this.isPaged) return void (await this.update(isOpening) || await this.list());
    const { memberCount, group, recovery } = await this.pages.refresh();
    if (isOpening) await this.repairRoles(); // a page of members cannot show whether they differ
    const { role, members } = this.readState();
    const restore = recovery?.restoreDate ?? '';
    if (this.disputes.added.length + this.disputes.removed.length > 0) return void await this.list();
    if (role !== 'moderator' || this.isGuest || this.checkedRestore === restore) return;
    const routed = await this.fetchSummary();
    const differs = memberCount !== members || routed.group !== group?.id || routed.departed;
    // A space that has grown since it was listed differs only while its members are being added.
    if ((differs && !this.listed) || (recovery && isUnconfirmed(recovery))) await this.list();
    this.checkedRestore = restore;
  }

  /** @internal Removes at the KMS the accounts of other organizations that have left. */
  async settleDepartures(): Promise<void> {
    if (!this.isLarge) return void await this.list();
    const { epoch, departed } = await this.fetchSummary();
    const remove = await this.completeDepartures((departed ?? []).filter((account) => domainOf(account) !== this.space.domain));
    if (remove.length > 0) await this.submitRepair({ epoch, remove });
  }

  /** @internal Returns the appliance's state without the members. `read` is a sequence number whose readers it counts. */
  fetchSummary(read = 0): Promise<wire.Members> {
    return this.services.transport.call('GET', `${this.path}?summary=true&read=${read}`);
  }

  /** Adds accounts, which can then read the whole history. Over 200 are added in batches, and a failure leaves the earlier ones. */
  add(...accounts: string[]): Promise<void> {
    return this.authorize('participant', accounts);
  }

  /** Makes accounts moderators, and adds those that are not members. */
  promote(...accounts: string[]): Promise<void> {
    return this.authorize('moderator', accounts);
  }

  /** Makes a moderator, who may be the own account, a participant. Fails with `last_moderator` unless another one remains. */
  async demote(account: string): Promise<void> {
    this.checkGroup();
    this.checkHost();
    const uri = (await retry(() => this.writer.access.queryResource({ authIds: [account] }))).authorizations[0]?.uri;
    if (!uri) throw new Failure('not_found', `${account} is not a member of the space`);
    await retry(() => this.services.backend.kms.demoteModerator(uri)).catch((e: unknown) => {
      throw hasCode(e, 'conflict') ? new Failure('last_moderator', 'the space needs a moderator; appoint another one first') : e;
    });
    await retry(() => copyRoles(this.services, this.space));
  }

  /**
   * Removes a member, who can then fetch no key of the space. Removing the own account leaves the
   * space; if that is its last moderator, the longest-standing member succeeds it. An account of
   * another organization can only leave, and the next member who lists or writes removes it at the KMS.
   * Only a moderator can remove the last moderator.
   */
  async remove(account: string): Promise<void> {
    this.checkGroup();
    const leaving = account === this.services.backend.account;
    const tolerate = (code: string) => (e: unknown): void => { if (!leaving || !hasCode(e, code)) throw e; }; // an earlier attempt succeeded
    if (!leaving) this.checkHost();
    if (!this.isGuest) await this.deauthorize(account).catch(tolerate('forbidden'));
    await this.change({ remove: [account] }).catch(tolerate('not_found'));
  }

  /** @internal */
  noteRead(account: string, sequence: number): void {
    this.positions.set(account, Math.max(sequence, this.positions.get(account) ?? 0));
  }

  // Fetches only what has changed. Returns false if that does not suffice, or if the lists need a repair.
  private async update(withReads: boolean, mayWait = true): Promise<boolean> {
    const { listed, version: { changes: after }, writer: { access }, isLarge } = this;
    if (!listed || this.disputes.added.length + this.disputes.removed.length > 0) return false;
    const [request, restoreDate] = [++this.requests, access.recovery?.restoreDate];
    const routed = await this.services.transport.call<wire.Members>('GET', `${this.path}?summary=true${isLarge ? '&digest=true' : ''}`);
    if (!routed.digest || routed.departed) return false;
    await this.changes.refresh();
    const { count, suspended } = this.changes;
    const delta = await fetchDelta(listed, this.changes.listChanged(after), {
      queryResource: (query) => retry(() => access.queryResource(query)), accountOf: (a) => accountOf(a, this.space),
    }, isLarge);
    if (request !== this.requests) return true; // a later request does the work
    if (access.recovery?.restoreDate !== restoreDate || (routed.group ?? '') !== (access.current?.group?.id ?? '')) return false;
    if (delta) this.adoptList(delta.members, this.space.peer ? [] : suspended, count);
    this.services.changed();
    if (!delta || (delta.digest !== routed.digest && !this.isGuest && !this.space.peer)) {
      if (!mayWait) return false;
      await new Promise((resolve) => setTimeout(resolve, settleMs)); // a further change may be under way
      return this.update(withReads, false);
    }
    if ((routed.readSum ?? 0) !== this.version.readSum && (withReads || listed.length <= maxReceiptMembers)) {
      this.adoptPositions(await this.services.transport.call<wire.Members>('GET', this.path));
      this.services.changed();
    }
    return true;
  }

  private adoptList(listed: readonly ListedMember[], suspended: readonly string[], changes: number): void {
    [this.listed, this.version.changes] = [listed, changes];
    this.absent = suspended.filter((account) => !listed.some((member) => member.account === account));
  }

  private adoptPositions({ members }: wire.Members): void {
    for (const { account, read = 0 } of members) this.noteRead(account, read);
    this.version.readSum = members.reduce((sum, { read = 0 }) => sum + read, 0);
  }

  private get isGuest(): boolean {
    return this.space.domain !== domainOf(this.services.backend.account);
  }

  // A restored KMS may have forgotten promotions and demotions.
  private get trustsRoles(): boolean {
    const { recovery } = this.writer.access;
    return this.disputes.added.length + this.disputes.removed.length === 0 && !(recovery && isUnconfirmed(recovery));
  }

  // Copies the roles without a person's request. Returns null if it may not, or fails.
  private async repairRoles(): Promise<{ before: number; after: number } | null> {
    return this.isGuest || !this.trustsRoles ? null : copyRoles(this.services, this.space).catch(() => null);
  }

  private checkHost(): void {
    if (this.isGuest) throw new Failure('forbidden', `only accounts of ${this.space.domain} can change the members of this space`);
  }

  // Drops the accounts of the space's organization that the KMS does not record as leavers, so that
  // the appliance cannot have any other member removed.
  private async confirmDepartures(departed: readonly string[]): Promise<string[]> {
    const isLocal = (account: string): boolean => domainOf(account) === this.space.domain;
    if (departed.some(isLocal)) await this.changes.refresh();
    return departed.filter((account) => !isLocal(account) || (!this.space.peer && account !== this.services.backend.account && this.changes.isLeaver(account)));
  }

  // Returns the accounts that it removed at the KMS. A refusal leaves the work to a moderator.
  private async completeDepartures(departed: readonly string[]): Promise<string[]> {
    const removed: string[] = [];
    for (const account of this.isGuest ? [] : departed) {
      await this.deauthorize(account).then(() => removed.push(account), () => undefined);
    }
    return removed;
  }

  private checkGroup(): void {
    if (this.space.peer) throw new Failure('bad_request', 'the members of a direct space cannot change');
  }

  private async fetchAuthorizations(): Promise<readonly Authorization[]> {
    return (await retry(() => this.writer.access.fetchResource())).authorizations;
  }

  // Selects the authorizations of accounts, and contradicts a member who has marked this group as a direct space.
  private async prepareChange(authIds: readonly string[]): Promise<Resource> {
    const resource = await this.writer.access.queryResource({ authIds });
    if (resource.fixed) await markResource(this.services.backend, resource.uri, 'group');
    return resource;
  }

  // Refusals are ignored: another member may have the right, or have made a newer change.
  private async repair({ epoch: listedEpoch, members: routed, departed, group = '' }: wire.Members, members: wire.Member[], removed: string[]): Promise<void> {
    const followed = this.writer.access.current?.group?.id ?? '';
    if (group !== followed) { // the choice of a group was interrupted; the appliance then adds the members
      await this.services.transport.attempt('PUT', `/spaces/${this.space.id}/group`, { group: followed }).catch(() => undefined);
      return;
    }
    const roles = new Map(routed.map((m) => [m.account, m.role]));
    const accounts = new Set(members.map((m) => m.account));
    const { recovery } = this.writer.access;
    const disputes = !recovery ? noDisputes : await findDisputes(recovery, {
      routed: { epoch: listedEpoch, members: routed, departed }, authorized: [...accounts], changes: this.changes,
      fetchTimes: () => this.services.transport.call('GET', `${this.path}/times`),
    }).catch(() => null);
    if (!disputes) return; // the difference may be one that a member must confirm
    if (disputes !== this.disputes) this.services.changed();
    this.disputes = disputes;
    const withheld = [...departed ?? [], ...disputes.removed];
    const remove = [...roles.keys()].filter((account) => !accounts.has(account) && !disputes.added.includes(account)).concat(removed);
    let add = members.filter(({ account }) => !roles.has(account) && !withheld.includes(account));
    // The roles come first, because they decide who may repair the rest.
    const listModerators = (list: readonly wire.Member[]): string => list.filter(({ role }) => role === 'moderator').map(({ account }) => account).sort().join();
    const epochs = listModerators(members) === listModerators(routed) ? null : await this.repairRoles();
    if (epochs && epochs.before !== listedEpoch) return;
    if (epochs) add = add.map(({ account }) => ({ account, role: 'participant' }));
    const epoch = epochs?.after ?? listedEpoch;
    // Removals go alone, so that a refused addition cannot block them. The next call continues a long repair.
    if (remove.length > 0) await this.submitRepair({ epoch, remove: remove.slice(0, maxListedMembers) });
    if (add.length > 0) await this.submitRepair({ epoch, add: add.slice(0, maxListedMembers) });
    if (epochs && add.length > 0) await this.repairRoles();
  }

  private submitRepair(change: wire.MemberChange): Promise<unknown> {
    return this.services.transport.attempt('PATCH', this.path, change).catch(() => undefined);
  }

  private async authorize(role: wire.Role, accounts: string[]): Promise<void> {
    this.checkGroup();
    this.checkHost();
    for (let i = 0; i < accounts.length; i += memberBatch) await this.authorizeBatch(role, accounts.slice(i, i + memberBatch));
  }

  private async authorizeBatch(role: wire.Role, accounts: string[]): Promise<void> {
    const { authorizations, memberCount = 0 } = await retry(() => this.prepareChange(accounts));
    const before = new Set(authorizations.map((a) => accountOf(a, this.space)));
    const added = accounts.length - before.size;
    if (added > 0 && memberCount + added > maxMembers) throw new Failure('too_large', `a space has at most ${maxMembers} members`, 0, 'too-many-members');
    await retry(() => this.services.backend.kms.authorize(resourceOf(this.space), accounts, role));
    try {
      await this.change({ add: accounts.map((account) => ({ account, role })) });
    } catch (e) {
      // The organization's policy refuses them, so they must not keep the keys.
      if (!isTransient(e)) for (const account of accounts) if (!before.has(account)) await this.deauthorize(account);
      throw e;
    }
  }

  private async deauthorize(account: string): Promise<void> {
    const { kms } = this.services.backend;
    await retry(async () => {
      const uri = (await this.prepareChange([account])).authorizations[0]?.uri;
      if (uri) await kms.deauthorize(uri);
    });
  }

  private async change(change: wire.MemberChange): Promise<void> {
    this.writer.forgetKey();
    try {
      await this.services.transport.call('PATCH', this.path, change);
    } catch (e) {
      // The appliance may have appointed another successor than the KMS.
      const epochs = hasCode(e, 'forbidden') ? await this.repairRoles() : null;
      if (!epochs || epochs.after === epochs.before) throw e;
      await this.services.transport.call('PATCH', this.path, change);
    }
  }
}
