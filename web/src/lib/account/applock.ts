// The state of the application lock (docs/administer/policy.md), in the account worker. The key of the vault's
// protected records exists only in the memory of workers, which pass it to new tabs while unlocked.

import type { LockRecord, Vault } from './vaultrecords';

/** `setup`: the organization requires a lock, and the user has yet to choose a PIN or a passkey. */
export type LockStatus = 'off' | 'setup' | 'locked' | 'unlocked';

export const isCovered = (status?: LockStatus): boolean => status === 'setup' || status === 'locked';

interface SessionKey { readonly session: string; readonly key: CryptoKey }
type TabMessage = 'ask' | 'lock' | 'active' | SessionKey;

export class AppLock {
  status: LockStatus = 'off';
  private readonly vault: Vault;
  private readonly onChange: () => void;
  private readonly tabs = new BroadcastChannel('sotto-lock');
  private waiters: (() => void)[] = [];
  private record: LockRecord | undefined;
  /** Kept after locking, for the tokens of a running meeting. The page reloads to drop it. */
  private held: SessionKey | undefined;
  private unlocked = false;
  private timeoutSeconds: number | undefined; // undefined without a readable session
  private lastActivity = 0;
  private timer: ReturnType<typeof setInterval> | undefined;

  constructor(vault: Vault, onChange: () => void) {
    this.vault = vault;
    this.onChange = onChange;
    this.tabs.onmessage = ({ data }: MessageEvent<TabMessage>) => this.receive(data);
    this.tabs.postMessage('ask');
  }

  /** Returns the key of the protected records if there is a lock, and waits until this worker has it. */
  async findKey(): Promise<CryptoKey | undefined> {
    await this.reload();
    await this.waitUntil(() => !this.record || this.record.session === this.held?.session);
    return this.record && this.held?.key;
  }

  waitUntilOpen(): Promise<void> {
    return this.waitUntil(() => !isCovered(this.status));
  }

  /** Reads the lock's record, which any tab may have changed. */
  async reload(): Promise<void> {
    const record = this.record = await this.vault.get('lock');
    if (record?.key) this.receive({ session: record.session, key: record.key });
    this.update();
  }

  /** Follows the policy of the session. While that requires no lock, the key is stored with the record. */
  applyPolicy(timeoutSeconds: number | undefined): void {
    if (timeoutSeconds === this.timeoutSeconds) return;
    this.timeoutSeconds = timeoutSeconds;
    this.update();
    void navigator.locks.request('sotto-account', async () => {
      const record = await this.vault.get('lock');
      if (record && record.session === this.held?.session && timeoutSeconds !== undefined && !timeoutSeconds === !record.key) {
        await this.vault.put('lock', { ...record, key: timeoutSeconds ? undefined : this.held.key });
      }
      await this.reload();
    });
  }

  /** Locks, unlocks or reports activity, in all tabs. */
  announce(message: Exclude<TabMessage, 'ask'>): void {
    this.tabs.postMessage(message);
    this.receive(message);
  }

  private receive(message: TabMessage): void {
    this.lockIfIdle(); // timers stop while the computer sleeps
    if (message === 'ask') return this.status === 'unlocked' ? this.tabs.postMessage(this.held) : undefined;
    if (message !== 'active') this.unlocked = message !== 'lock';
    if (typeof message === 'object') this.held = message;
    this.lastActivity = Date.now();
    this.update();
  }

  private lockIfIdle(): void {
    if (this.status !== 'unlocked' || Math.abs(Date.now() - this.lastActivity) < 1000 * (this.timeoutSeconds || Infinity)) return;
    this.unlocked = false;
    this.update();
  }

  private findStatus(): LockStatus {
    const { record, timeoutSeconds } = this;
    if (record?.key) return 'off';
    if (record) return this.unlocked && record.session === this.held?.session ? 'unlocked' : 'locked';
    if (!timeoutSeconds) return 'off';
    return this.status === 'off' ? 'setup' : this.status; // otherwise a sign-out has removed the record
  }

  private update(): void {
    for (const wake of this.waiters.splice(0)) wake();
    const status = this.findStatus();
    if (status === this.status) return;
    this.status = status;
    clearInterval(this.timer);
    if (status === 'unlocked') this.timer = setInterval(() => this.lockIfIdle(), 1000);
    this.onChange();
  }

  private async waitUntil(isMet: () => boolean): Promise<void> {
    while (!isMet()) await new Promise<void>((resolve) => this.waiters.push(resolve));
  }
}
