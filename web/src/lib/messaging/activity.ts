// Typing and presence, which are never stored.

import type { EventSocket } from './socket';
import { maxWatched } from './wire';
import type { Presence, PresenceActivity } from './wire';

const typingIntervalMs = 3000;
const typingLifetimeMs = 5000;

const keyOf = (space: string, thread: number): string => `${space}/${thread}`;

/** Announces and reports typing and presence. */
export class Activity {
  private readonly socket: EventSocket;
  private readonly changed: () => void;
  private readonly states = new Map<string, { state: Presence; activity: PresenceActivity }>();
  /** The expiry timers of typing accounts, by space and thread. */
  private readonly typists = new Map<string, Map<string, ReturnType<typeof setTimeout>>>();
  private announced = { key: '', at: 0 };
  private watch = { type: 'watch' as const, accounts: [] as string[], details: false };

  /** @internal */
  constructor(socket: EventSocket, changed: () => void) {
    this.socket = socket;
    this.changed = changed;
    this.setAway(false);
  }

  /** Tells the other members that the user is typing. Call it on every keystroke; it limits its rate. */
  announceTyping(space: string, thread = 0): void {
    const now = { key: keyOf(space, thread), at: Date.now() };
    if (now.key === this.announced.key && now.at - this.announced.at < typingIntervalMs) return;
    this.announced = now;
    this.socket.send({ type: 'typing', space, thread });
  }

  /** Returns the accounts that are typing. */
  listTyping(space: string, thread = 0): string[] {
    return [...this.typists.get(keyOf(space, thread))?.keys() ?? []];
  }

  /** Sets the presence of this client, which starts as active. */
  setAway(away: boolean): void {
    this.socket.sendStanding({ type: 'presence', state: away ? 'away' : 'active' });
  }

  /** Replaces the accounts whose presence is reported. Only the first 200 count. */
  followPresence(accounts: readonly string[]): void {
    const followed = new Set([...new Set(accounts)].slice(0, maxWatched));
    for (const account of this.states.keys()) if (!followed.has(account)) this.states.delete(account);
    this.watch = { ...this.watch, accounts: [...followed].sort() };
    this.socket.sendStanding(this.watch);
  }

  /** Returns the presence of a followed account, once it is known. */
  getPresence(account: string): Presence | undefined {
    return this.states.get(account)?.state;
  }

  /** @internal Like `setAway`, with an activity. */
  setPresence(away: boolean, activity: PresenceActivity): void {
    this.socket.sendStanding({ type: 'presence', state: away ? 'away' : 'active', activity });
  }

  /** @internal Also follows meetings and statuses, including the own status. */
  followDetails(): void {
    this.watch = { ...this.watch, details: true };
    this.socket.sendStanding(this.watch);
  }

  /** @internal Asks for the statuses again, after events may have been lost. */
  refreshDetails(): void {
    if (this.watch.details) this.socket.send(this.watch);
  }

  /** @internal */
  isInMeeting(account: string): boolean {
    return this.states.get(account)?.activity === 'meeting';
  }

  /** @internal */
  notePresence(account: string, state: Presence, activity: PresenceActivity = ''): void {
    this.states.set(account, { state, activity });
    this.changed();
  }

  /** @internal */
  noteTyping(space: string, thread: number, account: string, typing: boolean): void {
    const key = keyOf(space, thread);
    const timers = this.typists.get(key) ?? new Map<string, ReturnType<typeof setTimeout>>();
    clearTimeout(timers.get(account));
    if (typing) timers.set(account, setTimeout(() => this.noteTyping(space, thread, account, false), typingLifetimeMs));
    else timers.delete(account);
    if (timers.size > 0) this.typists.set(key, timers);
    else this.typists.delete(key);
    this.changed();
  }

  /** @internal Forgets the presence states, which a new connection reports again. */
  reset(): void {
    this.states.clear();
  }
}
