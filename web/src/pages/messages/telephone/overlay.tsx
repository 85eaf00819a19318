// The prompt of an incoming telephone call, and the panel of the calls in progress.

import './telephone.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { useStore } from '../../../ui/hooks';
import { c } from '../../../ui/text/calls';
import { d } from '../../../ui/text/dialpad';
import { PhoneAvatar } from '../../meeting/participants/phoneavatar';
import { CallPrompt } from '../calls/prompt';
import { useMessaging, useSelector } from '../context';
import { CallCard } from './card';
import { VerificationBadge, nameParty } from './labels';
import { getLine } from './line';

export function IncomingTelephoneCall(): VNode | null {
  const { app, client } = useMessaging();
  const line = getLine(client);
  const { record, isBusy } = useSelector(() => ({ record: line.incoming, isBusy: line.isBusy }));
  const isInMeeting = useStore(app.store, (state) => state.screen === 'meeting');
  if (!record) return null;
  return (
    <CallPrompt key={record.id} title={d('incoming')} onSilence={() => line.silence(record)}>
      <div class="call-caller">
        <PhoneAvatar />
        <strong dir="auto">{nameParty(record)}</strong>
        {record.name && record.number && <bdi>{record.number}</bdi>}
        <VerificationBadge party={record} />
        {isInMeeting ? <span class="help">{c('leavesMeeting')}</span> : isBusy && <span class="help">{d('holdsCall')}</span>}
      </div>
      <div class="call-choices">
        <Button variant="danger" icon="leave" action="decline-call" onClick={() => line.decline(record)}>{c('decline')}</Button>
        <Button variant="primary" icon="telephone" action="answer-call" accessKey="a" onClick={() => line.answer(record)}>{c('answer')}</Button>
      </div>
    </CallPrompt>
  );
}

/** Lets a narrow page start below the panel. Returns the function that stops it. */
function publishHeight(panel: HTMLElement): () => void {
  const { style } = document.documentElement;
  const observer = new ResizeObserver(() => style.setProperty('--telephone-panel-height', `${panel.offsetHeight}px`));
  observer.observe(panel);
  return () => {
    observer.disconnect();
    style.removeProperty('--telephone-panel-height');
  };
}

export function TelephonePanel(): VNode | null {
  const line = getLine(useMessaging().client);
  const calls = useStore(line.calls);
  const panel = useRef<HTMLElement>(null);
  const isShown = calls.length > 0;
  useLayoutEffect(() => (isShown && panel.current ? publishHeight(panel.current) : undefined), [isShown]);
  if (!isShown) return null;
  return <aside class="telephone-panel" aria-label={d('panel')} ref={panel}>{calls.map((call) => <CallCard key={call} line={line} call={call} />)}</aside>;
}
