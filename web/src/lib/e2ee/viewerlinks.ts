// A member's side of the encrypted viewer link: keeps its secret, shares it with the group, and wraps
// each epoch's media key under it (docs/reference/e2ee-protocol.md#viewer-links).

import { Failure, failureOf } from '../api';
import type { Signaling } from '../meeting/signaling';
import type { E2EECommitRequest, JoinOK, ServerEvent } from '../wire';
import { parseMember } from './format';
import type { Epoch } from './membership';
import type { MlsEpoch } from './mls';
import type { Alarm, EncryptionStatus } from './status';
import { isViewerLink, supportsViewers } from './viewerleaf';
import { ViewerSecret, isViewerLinkId } from './viewersecret';
import type { ViewerAccess } from './viewersecret';

/** How long a secret without a leaf is kept. It exceeds the time for which the node keeps such a link. */
const secretLifetimeMs = 75_000;
const noContext = new Uint8Array();

export interface ViewerLinkHooks {
  request: Signaling['request'];
  /** Null outside the group. */
  currentEpoch(): Epoch | null;
  /** Runs while the epoch's secrets exist. Rejects outside the group. */
  withEpoch<T>(work: (epoch: Epoch) => Promise<T>): Promise<T>;
  status(): EncryptionStatus;
  /** Resolves when the condition holds, or after a timeout. */
  waitFor(condition: () => boolean): Promise<void>;
  alarm(alarm: Alarm): void;
}

type MakeSecret = () => Promise<ViewerSecret>;

const exportSharingKey = (mls: MlsEpoch) => mls.exportSecret('sotto viewer link 1', noContext, 16);
const findLink = (epoch: Epoch | null) => [...epoch?.members.values() ?? []].find(isViewerLink)?.participant;

export class ViewerLinks {
  readonly hooks: ViewerLinkHooks;
  private readonly room: string;
  private readonly version: 1 | 2; // of new links
  private readonly revoked = new Set<string>(); // by this user
  private secret: ViewerSecret | null = null;
  private keepUntil = 0; // Infinity while the epoch entered last has the link's leaf
  private endedId = ''; // the link that the node last removed from the roster
  private isInterrupted = false; // the node is shutting down, and will forget the link
  private isResumed = false;
  private creating: Promise<string> | null = null;

  constructor({ room, limits }: JoinOK, hooks: ViewerLinkHooks) {
    this.room = room;
    this.version = (limits?.viewerLinkVersion ?? 1) >= 2 ? 2 : 1;
    this.hooks = hooks;
  }

  /** The ID of the link whose secret this client has; empty if there is none. */
  get heldId(): string {
    if (Date.now() > this.keepUntil) this.secret = null;
    return this.secret?.id ?? '';
  }

  findAccess(link: string): ViewerAccess | null {
    return this.secret?.id === link ? this.secret.access : null;
  }

  /**
   * Resolves to the path and fragment of the meeting's link, after creating the link if there is none. For hosts.
   * `makeSecret` replaces the random secret of a new link of version 2.
   */
  obtainPath(makeSecret?: MakeSecret): Promise<string> {
    return this.creating ??= this.findOrCreate(makeSecret).finally(() => (this.creating = null));
  }

  /** Resolves when the group has entered an epoch without the link. For hosts. */
  async revoke(link = findLink(this.hooks.currentEpoch()) ?? this.heldId): Promise<void> {
    if (!link) return;
    await this.hooks.request('viewerLink', { link, revoke: true });
    this.revoked.add(link);
    if (this.secret?.id === link) this.secret = null;
    const isGone = () => this.hooks.currentEpoch() !== null && findLink(this.hooks.currentEpoch()) !== link;
    await this.hooks.waitFor(isGone);
    if (!isGone()) throw new Failure('viewer_link_stays');
  }

  /** Reports whether this user has revoked the link in this session. */
  hasRevoked(link: string): boolean {
    return this.revoked.has(link);
  }

  /** Takes every event of the session. */
  handle(e: ServerEvent): void {
    if (e.type === 'left' && isViewerLinkId(e.participant)) this.endedId = e.participant;
    if (e.type === 'closing') this.isInterrupted = this.keepUntil === Infinity && this.heldId !== this.endedId;
  }

  /** The fields that a commit to this epoch carries for the link; none if the epoch has no link. */
  async wrapKeys(epoch: number, next: MlsEpoch): Promise<Pick<E2EECommitRequest, 'viewerKey' | 'linkSecret'>> {
    const { secret } = this;
    const members = next.leaves.map((leaf) => [leaf.index, parseMember(leaf)] as const);
    if (!secret || !members.some(([, member]) => member.participant === secret.id)) return {};
    const senders = new Map(members.filter(([, member]) => !isViewerLink(member)).map(([leaf, { name }]) => [leaf, name]));
    return {
      viewerKey: await secret.access.wrap({ epoch, baseKey: await next.exportSecret('SFrame 1.0 Base Key', noContext, 16), senders }),
      linkSecret: await secret.seal(await exportSharingKey(next)),
    };
  }

  /** Call for every epoch, with the secret that came with its commit or Welcome. */
  async enter(epoch: Epoch, byCommit: boolean, sealed = ''): Promise<void> {
    const link = findLink(epoch);
    if (link === undefined || link !== this.secret?.id) {
      // A commit that removes the leaf ends the link. A new group may still get it from this client.
      if (this.keepUntil === Infinity) this.keepUntil = byCommit ? 0 : Date.now() + secretLifetimeMs;
      if (link === undefined || this.revoked.has(link)) return;
      const secret = await ViewerSecret.open(this.room, await exportSharingKey(epoch.mls), sealed).catch(() => null);
      if (secret?.id !== link) return this.hooks.alarm({ kind: 'key', name: '' });
      this.secret = secret;
    }
    this.keepUntil = Infinity;
    this.isResumed = false;
  }

  /**
   * Takes over the secret from this tab's previous session, which a reload or a rejoin has ended. With
   * `mayResume`, it registers the link again if that session saw it last until the node shut down.
   * After any other end of a session, a host may have revoked the link unseen.
   */
  async restore(mayResume: boolean): Promise<void> {
    try {
      const [text = '', until, interrupted] = sessionStorage.getItem(this.storageKey)?.split(' ') ?? [];
      sessionStorage.removeItem(this.storageKey);
      if (!text) return;
      this.secret = await ViewerSecret.parse(this.room, text);
      this.keepUntil = Number(until) || 0;
      this.isResumed = mayResume && interrupted === 'true' && this.heldId !== '';
      if (!this.isResumed) return;
      this.keepUntil = Date.now() + secretLifetimeMs;
      this.hooks.request('viewerLink', { link: this.heldId, restore: true }).catch(() => (this.isResumed = false));
    } catch {
      // Without storage, the link survives only through the other members.
    }
  }

  /** Leaves the secret for this tab's next session, and forgets it. */
  close(): void {
    const { heldId, secret, storageKey } = this;
    this.secret = null;
    if (!heldId || !secret) return;
    try {
      const value = `${secret.text} ${Math.min(this.keepUntil, Date.now() + secretLifetimeMs)} ${this.isInterrupted}`;
      sessionStorage.setItem(storageKey, value);
      setTimeout(() => sessionStorage.getItem(storageKey) === value && sessionStorage.removeItem(storageKey), secretLifetimeMs);
    } catch {
      // See restore.
    }
  }

  private get storageKey(): string {
    return `sotto.viewerLink.${this.room}`;
  }

  private async findOrCreate(makeSecret?: MakeSecret): Promise<string> {
    const { hooks } = this;
    const isLive = () => this.heldId !== '' && findLink(hooks.currentEpoch()) === this.heldId;
    await hooks.waitFor(() => hooks.status().mode === 'fallback' || hooks.currentEpoch() !== null);
    await hooks.waitFor(() => !this.isResumed || this.heldId === '');
    if (findLink(hooks.currentEpoch()) === undefined) {
      this.checkGroup();
      await this.requestLink(makeSecret);
      await hooks.waitFor(() => isLive() || hooks.currentEpoch()?.mls.leaves.every(supportsViewers) === false);
    }
    if (isLive() && this.secret) return this.secret.formatPath(this.room);
    if (this.heldId) await this.revoke(this.heldId).catch(() => undefined);
    this.checkGroup();
    throw new Failure('viewer_link_pending');
  }

  // Always with a new secret: one that is left from an earlier session may be that of a revoked link.
  private async requestLink(makeSecret?: MakeSecret): Promise<void> {
    const secret = await (makeSecret && this.version === 2 ? makeSecret() : ViewerSecret.generate(this.room, this.version));
    if (findLink(this.hooks.currentEpoch()) !== undefined) return; // another host was faster
    this.secret = secret;
    this.keepUntil = Date.now() + secretLifetimeMs;
    await this.hooks.request('viewerLink', { link: secret.id }).catch((e: unknown) => {
      if (failureOf(e).code === 'conflict' && this.hooks.status().mode !== 'fallback') return; // the leaf of the existing link follows
      if (this.secret === secret) this.secret = null;
      throw e;
    });
  }

  private checkGroup(): void {
    const { pin, mode } = this.hooks.status();
    const epoch = this.hooks.currentEpoch();
    if (pin === 'zero-trust') throw new Failure('viewer_link_zero_trust');
    if (mode === 'fallback') throw new Failure('viewer_link_unencrypted');
    if (!epoch) throw new Failure('viewer_link_pending');
    if (!epoch.mls.leaves.every(supportsViewers)) throw new Failure('viewer_link_outdated');
  }
}
