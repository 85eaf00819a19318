// What a member's side of the questions needs of its session, and the steps that hosts and other members share.

import { parseMember } from '../e2ee/format';
import type { MlsEpoch } from '../e2ee/mls';
import type { ViewerAccess } from '../e2ee/viewersecret';
import type { Signaling } from '../meeting/signaling';
import type { State } from '../meeting/state';
import type { QuestionHost } from '../wire';
import { verifyAnnouncement } from './format';
import type { Announcement, HostAddress } from './format';

export interface MemberContext {
  readonly room: string;
  /** The ID of the link in the MLS tree. */
  readonly link: string;
  readonly request: Signaling['request'];
  getState(): Pick<State, 'me' | 'people' | 'encryption'>;
  /** Null if this client lacks the link's secret. */
  findAccess(): ViewerAccess | null;
  /** Runs while the epoch's secrets exist. Rejects outside the group. */
  withEpoch<T>(work: (epoch: { readonly mls: Pick<MlsEpoch, 'leaves' | 'sign'> }) => Promise<T>): Promise<T>;
}

export interface VerifiedHost extends Announcement, HostAddress {
  /** The signature key of its leaf. */
  readonly leafKey: Uint8Array;
}

const maxHosts = 16;
const retryMs = 1000;
const maxRetryMs = 30_000;

/** Reports whether the roster lists a participant as a host, and the tree has it as a person who is here. */
export function isPresentHost({ people, encryption }: ReturnType<MemberContext['getState']>, participant: string): boolean {
  return people.some(({ id, role }) => id === participant && role === 'host')
    && encryption.keyHolders.some((holder) => holder.participant === participant && holder.presence === 'here' && !holder.connector);
}

/** Returns the present hosts whose announcements are signed by their leaves in this client's own tree. */
export async function verifyHosts(context: MemberContext, hosts: readonly QuestionHost[]): Promise<VerifiedHost[]> {
  const present = hosts.slice(0, maxHosts).filter(({ participant }) => isPresentHost(context.getState(), participant));
  if (present.length === 0) return [];
  const leaves = await context.withEpoch(async ({ mls }) => mls.leaves);
  const leafKeys = new Map(leaves.map((leaf) => [parseMember(leaf).participant, leaf.signatureKey]));
  const verified = await Promise.all(present.map(({ participant, announcement }) => {
    const [address, leafKey] = [{ link: context.link, room: context.room, participant }, leafKeys.get(participant)];
    return leafKey ? verifyAnnouncement(address, leafKey, announcement).then((keys) => [{ ...address, ...keys, leafKey }], () => []) : [];
  }));
  return verified.flat();
}

/** Runs one pass of some work at a time. Requests during a pass cause one more, and so does a failure that may pass. */
export class Refresher {
  private readonly work: () => Promise<void>;
  private readonly intervalMs: number;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private dueAt = Infinity;
  private restsUntil = 0;
  private failures = 0;
  private state: 'idle' | 'running' | 'closed' = 'idle';

  /** `intervalMs` is the least time between two passes. */
  constructor(intervalMs: number, work: () => Promise<void>) {
    this.intervalMs = intervalMs;
    this.work = work;
  }

  get isClosed(): boolean {
    return this.state === 'closed';
  }

  schedule(delayMs = 0): void {
    this.dueAt = Math.min(this.dueAt, Date.now() + delayMs);
    if (this.state !== 'idle' || this.dueAt === Infinity) return;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => void this.run(), Math.max(0, this.dueAt - Date.now(), this.restsUntil - Date.now()));
  }

  close(): void {
    this.state = 'closed';
    clearTimeout(this.timer);
  }

  private async run(): Promise<void> {
    [this.state, this.dueAt] = ['running', Infinity];
    let delayMs = Infinity;
    try {
      await this.work();
      this.failures = 0;
    } catch {
      delayMs = Math.min(retryMs * 2 ** this.failures++, maxRetryMs);
    }
    if (this.isClosed) return;
    [this.state, this.restsUntil] = ['idle', Date.now() + this.intervalMs];
    this.schedule(delayMs);
  }
}
