// A copy of the KMS's record of who added and removed the members of one space.

import type { MemberChange } from '../account/kms';
import type { Backend } from './backend';
import type { Message } from './message';
import { hasCode, retry } from './transport';

const fullPage = 64;
const maxChanges = 1_000_000; // a federated KMS could send pages forever
const maxClockSkewMs = 60_000; // by which the KMS may be ahead of the appliance
const maxSubjects = 16; // whose latest changes one query returns

type Changes = Map<string, MemberChange[]>; // by account, oldest first
type ChangeSource = Pick<Backend['kms'], 'listChanges'> & Partial<Pick<Backend['kms'], 'queryMembers'>>;

const isNotice = ({ kind }: Message): boolean => kind === 'joined' || kind === 'left';

export class ChangeLog {
  private readonly kms: ChangeSource;
  private readonly resource: string;
  private readonly byAccount = new Map<string, MemberChange[]>();
  private readonly suspensions = new Set<string>();
  private readonly subjects: string[] = []; // of all changes, in order
  private restoreDate: string | undefined;

  constructor(kms: ChangeSource, resource: string) {
    this.kms = kms;
    this.resource = resource;
  }

  /** The number of changes in the copy. */
  get count(): number {
    return this.subjects.length;
  }

  /** The suspended accounts of this copy. */
  get suspended(): string[] {
    return [...this.suspensions];
  }

  /** Returns the accounts of the changes after a `count`. */
  listChanged(after: number): string[] {
    return [...new Set(this.subjects.slice(after))];
  }

  /** Makes the next refresh read the whole record, whose end the KMS may have lost. */
  discardCopy(): void {
    this.subjects.length = 0;
    this.byAccount.clear();
    this.suspensions.clear();
  }

  /** Discards a copy from before a restore of the KMS. */
  noteRestore(date: string | undefined): void {
    if (date !== this.restoreDate) this.discardCopy();
    this.restoreDate = date;
  }

  /** Returns when an account was last added or removed, in milliseconds, or 0. */
  findLastChange(account: string): number {
    return Date.parse(this.byAccount.get(account)?.at(-1)?.date ?? '') || 0;
  }

  /** Fetches the new changes. Fails only if the KMS cannot be asked. */
  async refresh(): Promise<void> {
    for (let more = true; more;) {
      const after = this.count;
      const page = await this.fetchPage(after);
      if (after > this.count) continue; // the copy was discarded meanwhile
      for (const change of page.slice(this.count - after)) { // a concurrent refresh may have added some
        const changes = this.byAccount.get(change.authId) ?? [];
        this.byAccount.set(change.authId, changes);
        changes.push(change);
        this.suspensions.delete(change.authId);
        if (change.suspendedUri) this.suspensions.add(change.authId);
        this.subjects.push(change.authId);
      }
      more = page.length === fullPage && after < maxChanges;
    }
  }

  /** Returns the URI of the authorization that a disabled or deleted account would get back. */
  async findSuspended(account: string): Promise<string | undefined> {
    const current = new ChangeLog(this.kms, this.resource); // this copy may name a suspension that has ended
    await current.refresh();
    return current.byAccount.get(account)?.find((change) => change.suspendedUri)?.suspendedUri;
  }

  /** Whether the last change of an account is a removal, or a return from a suspension. */
  isLeaver(account: string): boolean {
    const last = this.byAccount.get(account)?.at(-1);
    return last !== undefined && (Boolean(last.removed) || !last.actorId);
  }

  /** Returns the other member who last added an account, or ''. */
  findAdder(account: string): string {
    return this.byAccount.get(account)?.findLast(({ removed, actorId }) => !removed && actorId && actorId !== account)?.actorId ?? '';
  }

  /**
   * Replaces the sender of each notice, who may only have repaired the appliance's list, with the
   * members who made the changes at the KMS.
   */
  async attributeNotices(messages: Message[], isLarge = false): Promise<Message[]> {
    const notices = messages.filter(isNotice);
    if (notices.length === 0) return messages;
    const selected = isLarge ? await this.fetchLatest([...new Set(notices.flatMap(({ accounts }) => accounts))]) : null;
    if (!selected) await this.refresh();
    return messages.map((message) => {
      if (!isNotice(message)) return message;
      const changedBy = new Map(message.accounts.map((account) => [account, this.findActor(account, message, selected ?? this.byAccount)]));
      const [sender = message.sender, other] = new Set(changedBy.values());
      return { ...message, changedBy, sender: other === undefined ? sender : '' };
    });
  }

  // Returns the latest changes of some accounts, or null if the KMS refuses the query.
  private async fetchLatest(accounts: readonly string[]): Promise<Changes | null> {
    const latest: Changes = new Map();
    for (let i = 0; i < accounts.length; i += maxSubjects) {
      const authIds = accounts.slice(i, i + maxSubjects);
      const answer = await retry(async () => this.kms.queryMembers?.(this.resource, { authIds })).catch((e: unknown) => {
        if (!hasCode(e, 'bad_request') && !hasCode(e, 'forbidden')) throw e;
      });
      if (!answer) return null;
      for (const account of authIds) latest.set(account, answer.changes.filter(({ authId }) => authId === account));
    }
    return latest;
  }

  private fetchPage(after: number): Promise<readonly MemberChange[]> {
    return retry(() => this.kms.listChanges(this.resource, after)).catch((e: unknown) => {
      if (hasCode(e, 'forbidden')) return []; // no longer a member
      throw e;
    });
  }

  // A notice reports the last change before it or, if that is of the other kind or a suspension, the next one.
  private findActor(account: string, { kind, created, sender }: Message, byAccount: Changes): string {
    if (account === sender && kind === 'left') return sender; // a foreign account leaves by itself, though a member then tells the KMS
    const changes = byAccount.get(account) ?? [];
    const measureLead = ({ date }: MemberChange): number => Date.parse(date) - created.getTime();
    const last = changes.findLastIndex((change) => measureLead(change) <= 0);
    const found = changes.slice(Math.max(last, 0), last + 2).findLast((change) => Boolean(change.removed) === (kind === 'left') && measureLead(change) <= maxClockSkewMs);
    if (found) return found.actorId ?? account;
    return sender.startsWith('unknown@') ? account : sender; // the notice of a repair names no member
  }
}
