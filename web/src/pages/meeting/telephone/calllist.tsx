// The outgoing calls that are ringing or have failed, in the participant list.

import type { VNode } from 'preact';
import { failureOf } from '../../../lib/api';
import { isPending } from '../../../lib/calls';
import type { OutgoingCall } from '../../../lib/calls';
import { Button, IconButton } from '../../../ui/components/button';
import { t } from '../../../ui/i18n';
import type { App } from '../app';
import { PhoneAvatar } from '../participants/phoneavatar';
import type { ViewProps } from '../viewprops';

export function CallList({ app, state: { calls } }: ViewProps): VNode | null {
  if (calls.length === 0) return null;
  return (
    <section class="waiting calls">
      <h3>{t('phone.calls')}</h3>
      <ul aria-label={t('phone.calls')}>{calls.map((outgoing) => <CallRow key={outgoing.call} app={app} outgoing={outgoing} />)}</ul>
    </section>
  );
}

function CallRow({ app, outgoing }: { app: App; outgoing: OutgoingCall }): VNode {
  const { call, number, state } = outgoing;
  const pending = isPending(outgoing);
  const cancelCall = (): void => void app.room.ask('dial.cancel', { call }).catch((e: unknown) => app.problem(failureOf(e).code));
  return (
    <li class="person" data-call={state}>
      <PhoneAvatar />
      <div class="person-words">
        <bdi class="person-name">{number}</bdi>
        <span class={pending ? 'person-notes' : 'person-notes failed'} role="status">{t(`phone.call.${state}`)}</span>
      </div>
      {pending
        ? <Button small action="cancel-call" aria-label={t('phone.cancel.one', { number })} onClick={cancelCall}>{t('phone.cancel')}</Button>
        : <IconButton icon="close" label={t('control.close')} action="dismiss-call" onClick={() => app.store.dispatch({ type: 'callDismissed', call })} />}
    </li>
  );
}
