// Parts of the member list of a large space, according to the KMS.

import type { MemberQuery, Resource } from '../account/kms';
import type { Access } from './access';
import { retry } from './transport';
import { domainOf, maxWatched } from './wire';
import type * as wire from './wire';
import { accountOf } from './writer';

const pageSize = 200;

/** A `Member` whose read position is unknown. */
export interface SelectedMember {
  readonly account: string;
  readonly moderator: boolean;
  readonly read: number;
  readonly addedBy: string;
  /** Whether the account is disabled or deleted. */
  readonly suspended: boolean;
}

export class MemberPages {
  /** The members that were fetched last, the latest first. They are offered as mentions, and their presence is followed. */
  recent: readonly SelectedMember[] = [];
  /** Null until the first `refresh`. */
  summary: Resource | null = null;
  /** Increases when the members may have changed. */
  revision = 0;
  private readonly space: wire.Space;
  private readonly access: Access;
  private readonly changed: () => void;

  constructor(space: wire.Space, access: Access, changed: () => void) {
    this.space = space;
    this.access = access;
    this.changed = changed;
  }

  /** Fetches the number of members, and none of them. */
  async refresh(): Promise<Resource> {
    const summary = await retry(() => this.access.queryResource());
    if (this.summary && summary.currentKeyUri !== this.summary.currentKeyUri) this.recent = []; // one of them may have been removed
    this.summary = summary;
    this.revision++;
    this.changed();
    return summary;
  }

  /** The organization that hosts the space. */
  get domain(): string {
    return this.space.domain;
  }

  /** Returns the accounts of other organizations than the host, or all. */
  async listAccounts(all: boolean): Promise<string[]> {
    const accounts: string[] = [];
    if (!all && !this.summary?.foreignCount) return accounts;
    for (let after = 0; ; after += pageSize) {
      const { authorizations } = await retry(() => this.access.queryResource({ after, count: pageSize }));
      for (const authorization of authorizations) {
        const account = accountOf(authorization, this.space);
        if (all || domainOf(account) !== this.domain) accounts.push(account);
        else if (authorization.role !== 'moderator') return accounts; // those of other organizations come before it
      }
      if (authorizations.length < pageSize) return accounts;
    }
  }

  async select(query: MemberQuery): Promise<SelectedMember[]> {
    if (query.authIds?.length === 0) return [];
    const { authorizations } = await retry(() => this.access.queryResource(query));
    const members = authorizations.map((a) => ({
      account: accountOf(a, this.space), moderator: a.role === 'moderator', read: 0, addedBy: a.addedBy ?? '', suspended: a.suspended === true,
    }));
    const fetched = new Set(members.map(({ account }) => account));
    this.recent = [...members.filter(({ suspended }) => !suspended), ...this.recent.filter(({ account }) => !fetched.has(account))].slice(0, maxWatched);
    this.changed();
    return members;
  }
}
