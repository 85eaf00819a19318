// The status texts and do-not-disturb periods of the own account and of those whose presence is followed.

import type { Services } from './services';
import type * as wire from './wire';

const maxTimerMs = 60_000; // timers stop while a device sleeps

export const maxStatusLength = 100;

export interface Status {
  readonly text: string;
  /** The end of do not disturb in milliseconds since 1970, or 0 if it is off. */
  readonly silencedUntil: number;
}

export class Statuses {
  private readonly services: Services;
  private readonly known = new Map<string, Status & { revision: number }>();
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(services: Services) {
    this.services = services;
  }

  get(account = this.services.backend.account): Status {
    const { text = '', silencedUntil = 0 } = this.known.get(account) ?? {};
    return { text, silencedUntil: silencedUntil > Date.now() ? silencedUntil : 0 };
  }

  /** Reports whether an account, by default the own, has do not disturb turned on. */
  isSilenced(account?: string): boolean {
    return this.get(account).silencedUntil > 0;
  }

  /** Changes the own status on all devices. */
  async update(changes: Partial<Status>): Promise<void> {
    const { text, silencedUntil } = { ...this.get(), ...changes };
    const body = { text, silencedUntil: silencedUntil ? new Date(silencedUntil) : undefined };
    this.noteStatuses([await this.services.transport.call<wire.AccountStatus>('PUT', '/status', body)]);
  }

  noteStatuses(statuses: readonly wire.AccountStatus[]): void {
    for (const { account, revision, text = '', silencedUntil } of statuses) {
      if (revision === 0) this.known.delete(account);
      else if (revision > (this.known.get(account)?.revision ?? 0)) this.known.set(account, { revision, text, silencedUntil: Date.parse(silencedUntil ?? '') || 0 });
    }
    this.reportChange();
  }

  close(): void {
    clearTimeout(this.timer);
  }

  /** Reports a change now, and again when a period ends. */
  private reportChange(): void {
    clearTimeout(this.timer);
    const delays = [...this.known.values()].map(({ silencedUntil }) => silencedUntil - Date.now()).filter((ms) => ms > 0);
    if (delays.length > 0) this.timer = setTimeout(() => this.reportChange(), Math.min(maxTimerMs, ...delays));
    this.services.changed();
  }
}
