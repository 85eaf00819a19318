// The cards of a sign-in that awaits confirmation, and of a device that can confirm one.

import './confirmation.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ConfirmationService, Unconfirmed } from '../../lib/account/confirmationservice';
import { confirmationText as c } from '../../ui/text/confirmation';
import { RequiredField, SectionForm } from './form';
import type { AccountHost, HostProps } from './host';

export const confirmationPollMs = 3000;
// The search for another device's sign-in slows down, because each one may add to the KMS's audit log.
const maxOfferPollMs = 30_000;

type Host = Pick<AccountHost, 'account'>;

/** This browser's unconfirmed sign-in, or else the address of another one that it can confirm. */
interface Pending { readonly own?: Unconfirmed; readonly address?: string }

const getService = ({ account }: Host): Pick<ConfirmationService, keyof ConfirmationService> => account.remote<ConfirmationService, keyof ConfirmationService>('confirmation');

/** Null if the current sign-in needs no confirmation. */
export const readUnconfirmed = (app: Host): Promise<Unconfirmed | null> => getService(app).readOwn();

async function readPending(app: Host): Promise<Pending> {
  const own = await readUnconfirmed(app);
  return own ? { own } : { address: await getService(app).findWaiting() };
}

/** Polls while the tab is visible, until the returned function is called. */
function watchPending(app: Host, report: (pending: Pending) => void): () => void {
  const lifetime = new AbortController();
  let isWaiting = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const poll = async (previousDelayMs = confirmationPollMs): Promise<void> => {
    const pending = document.hidden ? null : await readPending(app).catch(() => null); // the page works without the KMS
    if (lifetime.signal.aborted) return;
    if (pending) {
      isWaiting = pending.own !== undefined;
      report(pending);
    }
    const delayMs = isWaiting ? confirmationPollMs : Math.min(1.1 * previousDelayMs, maxOfferPollMs);
    clearTimeout(timer);
    timer = setTimeout(() => void poll(delayMs), delayMs);
  };
  for (const type of ['focus', 'visibilitychange']) addEventListener(type, () => void poll(), { signal: lifetime.signal });
  void poll();
  return () => {
    lifetime.abort();
    clearTimeout(timer);
  };
}

export function WaitingCard({ unconfirmed: { code, cause, address } }: { unconfirmed: Unconfirmed }): VNode {
  return (
    <section class="card stack confirmation" data-confirmation="waiting">
      <h2>{c('waitingTitle')}</h2>
      <p>{c(cause === 'provider' ? 'afterProvider' : cause === 'link' ? 'afterLink' : 'afterReset')}</p>
      <p class="confirmation-code">{code}</p>
      <ul><li>{c('byDevice')}</li><li>{c('byOfficer', { address })}</li></ul>
      <p class="help" role="status">{c('meanwhile')}</p>
    </section>
  );
}

function OfferCard({ address, onConfirm }: { address: string; onConfirm: (code: string) => Promise<void> }): VNode {
  const [code, setCode] = useState('');
  return (
    <section class="card stack confirmation" data-confirmation="offer">
      <h2>{c('offerTitle')}</h2>
      <p>{c('offer', { address })}</p>
      <SectionForm submitLabel={c('confirmLabel')} onSubmit={() => onConfirm(code)}>
        <RequiredField name="confirmation-code" label={c('codeLabel')} value={code} onChange={setCode} />
      </SectionForm>
    </section>
  );
}

/** Shows the card that applies, if any. */
export function ConfirmationCard({ app }: HostProps<'account' | 'notice'>): VNode | null {
  const [{ own, address }, setPending] = useState<Pending>({});
  useLayoutEffect(() => watchPending(app, setPending), [app]);
  const confirmSignIn = async (code: string): Promise<void> => {
    await getService(app).confirm(code);
    setPending({});
    app.notice(c('confirmed'));
  };
  if (own) return <WaitingCard unconfirmed={own} />;
  return address ? <OfferCard key={address} address={address} onConfirm={confirmSignIn} /> : null;
}
