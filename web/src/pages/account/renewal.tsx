// Takes a session of single sign-on back to its identity provider once a day. An idle page goes by
// itself. One that would lose something shows a banner, which renews the session in another tab.

import './renewal.css';
import { render } from 'preact';
import type { VNode } from 'preact';
import type { Account } from '../../lib/account/account';
import { isCovered } from '../../lib/account/applock';
import { SingleSignOn } from '../../lib/account/sso';
import { findResponsePurpose } from '../../lib/account/ssocapture';
import { Button } from '../../ui/components/button';
import { ErrorNotice } from '../../ui/components/feedback';
import { t } from '../../ui/text/account';
import { confirmSignOut } from './signout';

/** A page that has just loaded has nothing to lose, so it renews early. */
const leadAtLoadMs = 12 * 3600_000;
const leadMs = 15 * 60_000;
const checkIntervalMs = 30_000;
/** Between the automatic attempts of all tabs, so that a provider's refusal or outage causes no loop. */
const attemptIntervalMs = 3600_000;
const attemptKey = 'sotto.sso.renewal';

function claimAttempt(): boolean {
  try {
    if (Math.abs(Date.now() - Number(localStorage.getItem(attemptKey))) < attemptIntervalMs) return false;
    localStorage.setItem(attemptKey, String(Date.now()));
    return true;
  } catch {
    return false;
  }
}

class Renewal {
  private readonly account: Account;
  private readonly sso: SingleSignOn;
  private readonly banner = document.createElement('div');
  private readonly editedFields = new Set<HTMLInputElement>();
  private isBusy = false;
  private error: unknown;

  constructor(account: Account) {
    this.account = account;
    this.sso = new SingleSignOn(account);
  }

  async start(): Promise<void> {
    addEventListener('input', ({ target }) => this.editedFields.add(target as HTMLInputElement), { capture: true });
    const purpose = findResponsePurpose();
    if (purpose === 'renew' || purpose === 'renewInTab') {
      await this.run(() => this.sso.resume());
      if (purpose === 'renewInTab' && !this.error) close();
    } else if (!purpose && this.isDueWithin(leadAtLoadMs)) {
      await this.redirectIfIdle();
    }
    this.account.store.subscribe(() => void this.update());
    setInterval(() => void this.update(), checkIntervalMs);
    await this.update();
  }

  private isDueWithin(ms: number): boolean {
    const { providerDueAt = Infinity, lock } = this.account.state;
    return providerDueAt - Date.now() < ms && !isCovered(lock);
  }

  /** Reports whether leaving the page loses nothing. Meetings, calls and uploads cancel `beforeunload`. */
  private isIdle(): boolean {
    return window.parent === window && !document.querySelector('dialog[open]') && ![...this.editedFields].some((field) => field.value !== '' && field.isConnected)
      && dispatchEvent(new Event('beforeunload', { cancelable: true }));
  }

  private async redirectIfIdle(): Promise<void> {
    if (!navigator.onLine || !this.isIdle() || !claimAttempt()) return;
    await this.run(async () => {
      const visit = await this.sso.beginRenewal();
      if (this.isIdle()) visit(window); // a meeting may have begun meanwhile
    });
  }

  private renewNow(): void {
    const target = this.isIdle() ? window : open();
    if (!target) return;
    void this.run(() => this.sso.beginRenewal().then((visit) => visit(target))).then(() => {
      if (this.error && target !== window) target.close();
      this.draw();
    });
  }

  private async signOut(): Promise<void> {
    if (await confirmSignOut(this.account)) await this.account.do.signOut();
  }

  private async run(work: () => Promise<unknown>): Promise<void> {
    this.isBusy = true;
    this.error = await work().then(() => undefined, (error: unknown) => error);
    this.isBusy = false;
  }

  private async update(): Promise<void> {
    for (const field of this.editedFields) if (!field.isConnected) this.editedFields.delete(field);
    if (this.isBusy) return;
    if (this.isDueWithin(leadMs)) await this.redirectIfIdle();
    else this.error = undefined;
    this.draw();
  }

  private draw(): void {
    if (!this.isDueWithin(leadMs)) return this.banner.remove();
    if (!this.banner.isConnected) document.body.append(this.banner);
    render(<Banner error={this.error} onRenew={() => this.renewNow()} onSignOut={() => void this.signOut()} />, this.banner);
  }
}

function Banner({ error, onRenew, onSignOut }: { error: unknown; onRenew: () => void; onSignOut: () => void }): VNode {
  return (
    <div class="renewal stack" role="alert">
      <p><strong>{t('sso.renew.title')}</strong><br />{t('sso.renew.text')}</p>
      <ErrorNotice error={error} />
      <div class="row end">
        {error !== undefined && <Button small action="renewal-sign-out" onClick={onSignOut}>{t('account.signOut')}</Button>}
        <Button small variant="primary" action="renew" onClick={onRenew}>{t('sso.renew')}</Button>
      </div>
    </div>
  );
}

/** Call once, when the page knows that its session is one of single sign-on. */
export function followRenewal(account: Account): Promise<void> {
  return new Renewal(account).start();
}
