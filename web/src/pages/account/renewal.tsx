// Shows the banner that renews a session of single sign-on in another tab. No page leaves for the
// identity provider by itself: that may be down or ask for a password, and the page may have a call.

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

const leadMs = 15 * 60_000;
const checkIntervalMs = 30_000;

class Renewal {
  private readonly account: Account;
  private readonly sso: SingleSignOn;
  private readonly banner = document.createElement('div');
  private error: unknown;

  constructor(account: Account) {
    this.account = account;
    this.sso = new SingleSignOn(account);
  }

  async start(): Promise<void> {
    const purpose = findResponsePurpose();
    if (purpose === 'renew' || purpose === 'renewInTab') {
      await this.run(() => this.sso.resume());
      if (purpose === 'renewInTab' && !this.error) close();
    }
    this.account.store.subscribe(() => this.draw());
    setInterval(() => this.draw(), checkIntervalMs);
    this.draw();
  }

  private isDue(): boolean {
    const { providerDueAt = Infinity, lock } = this.account.state;
    return providerDueAt - Date.now() < leadMs && !isCovered(lock);
  }

  private async renew(): Promise<void> {
    const target = open() ?? window; // if the browser blocks new tabs
    await this.run(async () => (await this.sso.beginRenewal())(target));
    if (this.error && target !== window) target.close();
    this.draw();
  }

  private async signOut(): Promise<void> {
    if (await confirmSignOut(this.account)) await this.account.do.signOut();
  }

  private async run(work: () => Promise<unknown>): Promise<void> {
    this.error = await work().then(() => undefined, (error: unknown) => error);
  }

  private draw(): void {
    if (!this.isDue()) {
      this.error = undefined;
      return this.banner.remove();
    }
    if (!this.banner.isConnected) document.body.append(this.banner);
    render(<Banner error={this.error} onRenew={() => void this.renew()} onSignOut={() => void this.signOut()} />, this.banner);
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
