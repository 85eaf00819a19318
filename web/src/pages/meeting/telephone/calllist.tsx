// The outgoing calls that are ringing or have failed, in the participant list.

import type { VNode } from 'preact';
import { failureOf } from '../../../lib/api';
import { isPending } from '../../../lib/calls';
import type { OutgoingCall } from '../../../lib/calls';
import { Button, IconButton } from '../../../ui/components/button';
import { t as clientText } from '../../../ui/i18n';
import { telephoneText as t } from '../../../ui/text/telephone';
import type { App } from '../../app';
import { PhoneAvatar } from '../participants/phoneavatar';
import type { ViewProps } from '../../viewprops';

export function CallList({ app, state: { calls } }: ViewProps): VNode {
  return (
    <section class="waiting calls">
      <h3>{t('calls')}</h3>
      <ul aria-label={t('calls')}>{calls.map((outgoing) => <CallRow key={outgoing.call} app={app} outgoing={outgoing} />)}</ul>
    </section>
  );
}

function describeCall({ state, cause = '' }: OutgoingCall): string {
  const text = t.value('cause', cause);
  return text === cause ? t(`call.${state}`) : text;
}

function CallRow({ app, outgoing }: { app: App; outgoing: OutgoingCall }): VNode {
  const { call, state } = outgoing;
  const number = outgoing.number.replace(/[,、].*|;[^=]*$/, ',…'); // the digits may be a PIN, and the screen may be shared
  const pending = isPending(outgoing);
  const cancelCall = (): void => void app.room.ask('dial.cancel', { call }).catch((e: unknown) => app.problem(failureOf(e).code));
  return (
    <li class="person" data-call={state}>
      <PhoneAvatar />
      <div class="person-words">
        <bdi class="person-name">{number}</bdi>
        <span class={pending ? 'person-notes' : 'person-notes failed'} role="status">{describeCall(outgoing)}</span>
      </div>
      {pending
        ? <Button small action="cancel-call" aria-label={t('cancel.one', { number })} onClick={cancelCall}>{t('cancel')}</Button>
        : <IconButton icon="close" label={clientText('control.close')} action="dismiss-call" onClick={() => app.store.dispatch({ type: 'callDismissed', call })} />}
    </li>
  );
}
