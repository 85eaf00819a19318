// The viewer's prompt to join the stage, and the notice after a stay there.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useStore } from '../../../ui/hooks';
import { Signal } from '../../../ui/signal';
import { t } from '../../../ui/text/promotion';
import type { ViewerProps } from '../broadcast/player';
import type { Watching } from '../broadcast/watching';
import { answerInvitation, createTicket, readTicket, storeTicket, takeReturnReason } from './ticket';
import type { ReturnReason } from './ticket';

const noticeMs = 15_000;

const openInvitation = new Signal('');
const returnReason = new Signal<ReturnReason | undefined>(undefined);

/** Call it before the viewer's feed opens. */
export function followInvitations(viewer: Watching): void {
  returnReason.set(takeReturnReason(viewer.state.room));
  setTimeout(() => returnReason.set(undefined), noticeMs);
  viewer.feed.subscribe((event) => {
    if (event.type === 'snapshot') openInvitation.set('');
    else if (event.type === 'invitation' && viewer.state.encrypted) openInvitation.set(event.invitation);
  });
}

export function StagePanel({ viewer, state }: ViewerProps): VNode | null {
  const invitation = useStore(openInvitation);
  const reason = useStore(returnReason);
  if (invitation) return <Invitation key={invitation} viewer={viewer} invitation={invitation} />;
  return reason && state.phase !== 'resting' ? <section class="watch-panel" role="status" data-returned={reason}>{t(`promotion.returned.${reason}`)}</section> : null;
}

function Invitation({ viewer, invitation }: { viewer: Watching; invitation: string }): VNode {
  const [error, setError] = useState('');
  const panel = useRef<HTMLElement>(null);
  const { room } = viewer.state;
  useLayoutEffect(() => {
    if (document.fullscreenElement) document.exitFullscreen().catch(() => undefined); // the video covers the prompt
    panel.current?.scrollIntoView({ block: 'nearest' });
  }, []);
  const accept = (): void => {
    storeTicket(room, createTicket(invitation));
    if (readTicket(room)) location.reload();
    else setError('stage_storage');
  };
  const decline = (): void => {
    openInvitation.set('');
    answerInvitation(room, createTicket(invitation), true).catch(() => undefined); // it expires in any case
  };
  return (
    <section ref={panel} class="watch-panel" role="alert">
      <h2>{t('promotion.invited')}</h2>
      <p>{t('promotion.invited.text')}</p>
      <ErrorNotice error={error} />
      <div class="row">
        <Button variant="primary" action="accept-stage" onClick={accept}>{t('promotion.accept')}</Button>
        <Button action="decline-stage" onClick={decline}>{t('promotion.decline')}</Button>
      </div>
    </section>
  );
}
