// The organization's directory, with a cache of names.

import type { DirectoryEntry } from '../account/identity';
import { Namesakes } from '../namesakes';
import type { Services } from './services';
import { retry } from './transport';
import { domainOf } from './wire';
import { isXmppContact, parseXmppAccount } from './xmpp';

const maxLookup = 200;
/** @internal */
export const maxFound = 100;
/** A mention can name any account. An oversized one would make the lookup of the others fail. */
const maxAccountLength = 320;
/** One message can mention thousands of domains. Those beyond this number share their requests. */
const maxSeparateDomains = 16;
const failedLookupMs = 5000;

/** An entry of the directory. */
export interface Person {
  /** The account, as USER@DOMAIN. */
  readonly account: string;
  /** The display name. */
  readonly name: string;
  /** The email address. */
  readonly email: string;
  /** The name that a federated organization gives itself; absent for the own. Only the account's domain is verified. */
  readonly organization?: string;
}

/** Finds the accounts of the own organization and of federated ones. */
export class Directory {
  /** @internal Increases when entries may have changed. */
  revision = 0;
  private readonly services: Services;
  private readonly suffix: string;
  private readonly cache = new Map<string, Person | null>();
  private restored = new Map<string, Person>();
  private readonly requested = new Set<string>();
  /** The cached accounts that `get` looks up again. */
  private readonly expired = new Set<string>();
  private readonly namesakes = new Namesakes();
  private readonly withSharedName = new Set<string>();
  private batch: string[] = [];

  /** @internal */
  constructor(services: Services) {
    this.services = services;
    this.suffix = `@${domainOf(services.backend.account)}`;
  }

  /** Returns up to 20 active accounts whose name or address contains the text. A whole address also finds a federated account. */
  async find(text: string): Promise<Person[]> {
    return this.remember(await retry(() => this.services.backend.agent.findPeople(text)));
  }

  /** @internal Like `find`, for up to 100 accounts after `offset` others, and without retries. */
  async findMany(text: string, offset: number): Promise<Person[]> {
    return this.remember(await this.services.backend.agent.findPeople(text, maxFound, offset));
  }

  /** Returns the entries of accounts, omitting deleted ones and those of organizations that are not federated. */
  async lookUp(...accounts: string[]): Promise<Person[]> {
    const ids = accounts.filter((a) => a.length <= maxAccountLength && !isXmppContact(a)).map((a) => (a.endsWith(this.suffix) ? a.slice(0, -this.suffix.length) : a));
    const people = accounts.filter(parseXmppAccount).map((account): Person => ({ account, name: parseXmppAccount(account), email: '' }));
    for (const person of people) this.cache.set(person.account, person);
    for (let i = 0; i < ids.length; i += maxLookup) {
      people.push(...this.remember(await retry(() => this.services.backend.agent.lookUpPeople(ids.slice(i, i + maxLookup)))));
    }
    for (const account of accounts) if (!this.cache.has(account)) this.cache.set(account, null);
    this.services.changed();
    return people;
  }

  /** Returns a cached entry, or null if none exists. Undefined starts a lookup, after which `change` fires. */
  get(account: string): Person | null | undefined {
    if (this.expired.delete(account) || (!this.cache.has(account) && !this.requested.has(account))) {
      this.requested.add(account);
      if (this.batch.push(account) === 1) queueMicrotask(() => this.lookUpBatch());
    }
    return (this.cache.has(account) ? this.cache : this.restored).get(account);
  }

  /** @internal Makes `get` look up an account again, or all. Until then, it returns the known entry. */
  expire(account?: string): void {
    for (const known of account ? [account] : this.cache.keys()) if (this.cache.has(known) || this.requested.has(known)) this.expired.add(known);
    if (this.expired.size > 0) this.services.changed();
  }

  /** @internal Returns the name that this device had stored for a colleague who has since been deleted, or ''. */
  getFormerName(account: string): string {
    return this.get(account) === null && account.endsWith(this.suffix) ? this.restored.get(account)?.name ?? '' : '';
  }

  /** @internal Reports whether the name alone does not identify a person. */
  isAmbiguous({ account, name }: Person): boolean {
    return this.withSharedName.has(account) || this.namesakes.isAmbiguous(name);
  }

  /** @internal */
  isCached(account: string): boolean {
    return this.cache.has(account);
  }

  /** @internal Returns the people whose names this client has loaded. */
  listCached(): Person[] {
    return [...new Map([...this.restored, ...this.cache]).values()].filter((person) => person !== null);
  }

  /** @internal Sets the entries that `get` returns until their lookup succeeds. */
  restore(people: readonly Person[]): void {
    this.restored = new Map(people.map((person) => [person.account, person]));
    for (const { account, name } of people) this.namesakes.add(account, name);
  }

  /** @internal Returns the accounts of the own organization that are permanently deleted. It bypasses the cache. */
  async findRemoved(accounts: readonly string[]): Promise<string[]> {
    const ids = accounts.filter((a) => a.endsWith(this.suffix)).map((a) => a.slice(0, -this.suffix.length));
    const removed = new Set(ids);
    for (let i = 0; i < ids.length; i += maxLookup) {
      const entries = await retry(() => this.services.backend.agent.lookUpPeople(ids.slice(i, i + maxLookup)));
      for (const entry of entries) if (!entry.removed) removed.delete(entry.id);
    }
    return [...removed].map((id) => id + this.suffix);
  }

  private lookUpBatch(): void {
    const { batch } = this;
    this.batch = [];
    // Domains go separately, so that an unreachable organization hides no other names.
    const separate = [...new Set([this.suffix.slice(1), ...batch.map(domainOf)])].slice(0, maxSeparateDomains);
    const groupOf = (account: string): number => separate.indexOf(domainOf(account));
    for (const group of new Set(batch.map(groupOf))) {
      const accounts = batch.filter((account) => groupOf(account) === group);
      this.lookUp(...accounts).catch(() => setTimeout(() => {
        for (const account of accounts) {
          this.requested.delete(account);
          if (this.cache.has(account)) this.expired.add(account);
        }
        this.services.changed();
      }, failedLookupMs));
    }
  }

  private remember(entries: readonly DirectoryEntry[]): Person[] {
    const people = entries.map(({ id, name, email, domain, organization }): Person =>
      (domain ? { account: `${id}@${domain}`, name, email, organization: organization ?? domain } : { account: id + this.suffix, name, email }));
    this.revision++;
    for (const [i, person] of people.entries()) {
      this.cache.set(person.account, person);
      this.namesakes.add(person.account, person.name);
      if (entries[i]?.sharedName) this.withSharedName.add(person.account);
    }
    return people;
  }
}
