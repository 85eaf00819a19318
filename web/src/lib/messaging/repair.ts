// Repairs a space whose KMS resource is lost or outdated (docs/operate/messaging.md#recover-spaces-after-losing-keys). Only the accounts
// that the user has seen and selected reach the KMS.

import type { Kms } from '../account/kms';
import { Failure } from '../api';
import type { MessagingClient } from './client';
import type { Space } from './space';
import { hasCode, retry } from './transport';
import { maxListedMembers } from './wire';
import type * as wire from './wire';

const maxAddedAtOnce = 100; // the KMS's response must hold them

export interface Candidate {
  readonly account: string;
  readonly moderator: boolean;
  /** What the appliance says has happened since the KMS's backup. */
  readonly change?: 'added' | 'removed';
}

export interface Review {
  /** Whether the KMS does not know the space. */
  readonly lost: boolean;
  readonly moderated: boolean;
  readonly candidates: readonly Candidate[];
}

type RepairKms = Pick<Kms, 'checkLost' | 'recreateResource' | 'markResource'>;

export class SpaceRepair {
  private readonly client: MessagingClient;
  private readonly kms: RepairKms;
  private readonly space: Space;

  constructor(client: MessagingClient, kms: RepairKms, space: Space) {
    this.client = client;
    this.kms = kms;
    this.space = space;
  }

  /** Reports whether the KMS has lost the space, and would let this user create it again. */
  checkLost(): Promise<boolean> {
    return retry(() => this.kms.checkLost(this.space.resource)).then(() => true, (e: unknown) => {
      if (['conflict', 'forbidden', 'bad_request'].some((code) => hasCode(e, code))) return false;
      throw e;
    });
  }

  /** Returns null if there is nothing to confirm. */
  async fetchReview(): Promise<Review | null> {
    const { members, access, info: { moderated } } = this.space;
    if (access.isRefused && await this.checkLost()) return this.reviewLost();
    const listed = await members.list();
    const { added, removed } = members.disputes;
    if (added.length + removed.length === 0) return null;
    const candidates: Candidate[] = [
      ...added.map((account) => ({ account, moderator: false, change: 'added' as const })),
      ...removed.map((account) => ({ account, moderator: false, change: 'removed' as const })),
      ...members.isLarge ? [] : listed.filter(({ account }) => !removed.includes(account)),
    ];
    return { lost: false, moderated, candidates };
  }

  /** Makes the selected candidates the members. Fails with `conflict` if another member was first. */
  async confirmMembers(review: Review, selected: readonly string[], title: string): Promise<void> {
    await (review.lost ? this.recreateResource(review, selected) : this.applyChanges(review, selected));
    this.space.writer.forgetKey();
    await this.space.members.list(); // it removes the rejected members at the appliance
    if (title) await this.space.setTitle(title);
    await this.client.services.transport.call('POST', `/spaces/${this.space.id}/members/confirmation`);
  }

  /** Decrypts again what could not be read while the KMS refused the space. */
  async reloadContent(): Promise<void> {
    const state = await this.client.services.transport.call<wire.Space>('GET', `/spaces/${this.space.id}`);
    this.space.rewind(state);
    await this.space.update(state);
  }

  private async reviewLost(): Promise<Review> {
    const { id, info: { peer, moderated } } = this.space;
    if (peer) return { lost: true, moderated: true, candidates: [{ account: this.client.account, moderator: true }, { account: peer, moderator: false }] };
    const { members } = await this.client.services.transport.call<wire.Members>('GET', `/spaces/${id}/members`);
    return { lost: true, moderated, candidates: members.map(({ account, role }) => ({ account, moderator: role === 'moderator' })) };
  }

  private async recreateResource({ moderated, candidates }: Review, selected: readonly string[]): Promise<void> {
    const own = this.client.account;
    const moderators = candidates.filter(({ account, moderator }) => moderator && selected.includes(account)).map(({ account }) => account);
    if (moderated && moderators.length === 0) moderators.push(own);
    const authIds = selected.filter((account) => !moderators.includes(account));
    const moderatorIds = moderators.filter((account) => account !== own); // the KMS adds the caller, unless it is among authIds
    const others = authIds.filter((account) => account !== own);
    const further = new Set(others.slice(Math.max(0, maxListedMembers - 1 - moderatorIds.length))); // one request cannot name them all
    if (further.size > 0 && moderated && !moderators.includes(own)) throw new Failure('forbidden', 'only a moderator can recreate a large moderated space');
    await retry(() => this.kms.recreateResource(this.space.resource, { authIds: authIds.filter((account) => !further.has(account)), moderatorIds, moderated }));
    await retry(() => this.kms.markResource(this.space.resource, this.space.info.peer ? 'direct' : 'group'));
    if (further.size > 0) await this.space.members.add(...further);
  }

  private async applyChanges({ candidates }: Review, selected: readonly string[]): Promise<void> {
    if (!await this.fetchReview()) throw new Failure('conflict', 'the members need no confirmation');
    const admitted: string[] = [];
    for (const { account, change } of candidates) {
      if (change && selected.includes(account)) admitted.push(account);
      else if (change === 'removed') await this.space.members.remove(account);
    }
    while (admitted.length > 0) await this.space.members.add(...admitted.splice(0, maxAddedAtOnce));
    await retry(() => this.kms.markResource(this.space.resource, 'confirmed'));
  }
}
