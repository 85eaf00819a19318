// The prompt of an incoming call, and the caller's strip in the meeting.

import './calls.css';
import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { MessagingClient } from '../../../lib/messaging/client';
import { Button } from '../../../ui/components/button';
import { useStore } from '../../../ui/hooks';
import { c } from '../../../ui/text/calls';
import { callProgress } from '../../meeting/screen/call';
import { useMessaging, useSelector } from '../context';
import { ExternalTag } from '../people/labels';
import { isExternal, nameOf, titleOf } from '../people/names';
import { AccountAvatar } from '../people/photo';
import { listParties } from './call';
import { parseLink } from './link';
import { getPhone } from './phone';
import { CallPrompt } from './prompt';
import { formatNames } from './summary';

function describeIncoming(client: MessagingClient) {
  const { card, space } = getPhone(client).incoming ?? {};
  if (!card || !space) return null;
  const { sender, sequence } = card;
  return { space: space.id, sequence, sender, name: nameOf(client, sender), group: space.info.peer ? '' : titleOf(client, space), host: parseLink(card)?.foreignHost };
}

export function IncomingCall(): VNode | null {
  const { app, client } = useMessaging();
  const incoming = useSelector(describeIncoming);
  const isInMeeting = useStore(app.store, (state) => state.screen === 'meeting');
  if (!incoming) return null;
  const { space, sequence, sender, name, group, host } = incoming;
  const phone = getPhone(client);
  const call = phone.log.getCall(space, sequence);
  return (
    <CallPrompt key={`${space}/${sequence}`} title={c('incoming')} onSilence={() => phone.dismiss(call)}>
      <div class="call-caller">
        <AccountAvatar name={name} account={sender} />
        <strong dir="auto">{name}</strong>
        {isExternal(client, sender) && <ExternalTag account={sender} />}
        {group !== '' && <span>{c('inSpace', { title: group })}</span>}
        {host && <span class="help">{c('opensElsewhere', { host })}</span>}
        {isInMeeting && <span class="help">{c('leavesMeeting')}</span>}
      </div>
      <div class="call-choices">
        <Button variant="danger" icon="leave" action="decline-call" onClick={() => phone.decline(call)}>{c('decline')}</Button>
        <Button variant="primary" icon="telephone" action="answer-call" accessKey="a" onClick={() => phone.answer(call, false)}>{c('answer')}</Button>
        {!host && <Button icon="camera" action="answer-with-video" onClick={() => phone.answer(call, true)}>{c('answerWithVideo')}</Button>}
      </div>
    </CallPrompt>
  );
}

function describeProgress(client: MessagingClient, isAlone: boolean): string {
  const state = getPhone(client).attendance?.call.state ?? null;
  const ringing = listParties(state, 'ringing');
  if (!isAlone && ringing.length === 0) return '';
  const groups = [
    ['waitingFor', isAlone ? listParties(state, 'joined').filter((account) => account !== client.account) : []],
    ['calling', ringing.filter((account) => !client.statuses.isSilenced(account))],
    ['silenced', ringing.filter((account) => client.statuses.isSilenced(account))],
    ['declinedBy', listParties(state, 'declined')],
    ['noAnswerFrom', listParties(state, 'missed')],
  ] as const;
  return groups.filter(([, accounts]) => accounts.length > 0).map(([key, accounts]) => c(key, { names: formatNames(client, accounts) })).join(' · ');
}

/** Feeds the meeting's strip, which is outside the messaging context. */
export function CallProgress(): null {
  const { app, client } = useMessaging();
  const isAlone = useStore(app.store, () => getPhone(client).attendance?.isAlone === true);
  const text = useSelector(() => describeProgress(client, isAlone));
  useLayoutEffect(() => {
    callProgress.set(text);
    return () => callProgress.set('');
  }, [text]);
  return null;
}
