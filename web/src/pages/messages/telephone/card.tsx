// One telephone call with its controls.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useInterval, useStore } from '../../../ui/hooks';
import { t } from '../../../ui/i18n';
import { d } from '../../../ui/text/dialpad';
import { t as outageText } from '../../../ui/text/offline';
import { ConsentDialog } from '../../meeting/encryption/consentdialog';
import { PhoneAvatar } from '../../meeting/participants/phoneavatar';
import type { TelephoneCall } from './call';
import { CallIcon } from './icons';
import { Keypad } from './keypad';
import { VerificationBadge, describeOutcome, nameParty } from './labels';
import type { Line } from './line';
import { parseDialString } from './number';

interface Props { readonly line: Line; readonly call: TelephoneCall }

function useInitialFocus<T extends HTMLElement>() {
  const element = useRef<T>(null);
  useLayoutEffect(() => {
    const timer = setTimeout(() => element.current?.focus()); // after a closing dialog has returned the focus
    return () => clearTimeout(timer);
  }, []);
  return element;
}

export function CallCard({ line, call }: Props): VNode {
  const { phase, party, connectedAt, muted, held, transferring, offersFallback, streamInterrupted, outcome } = useStore(call.state);
  const session = useStore(call.connection.store);
  const [isCollapsed, setCollapsed] = useState(false);
  const element = useInitialFocus<HTMLElement>();
  const isOver = phase === 'ended';
  const isInterrupted = phase === 'connected' && call.hasRoom && (session.media !== 'connected' || session.people.some((p) => !p.connected));
  const isCapturePaused = !muted && !held && (call.hasRoom ? session.own.microphone.interrupted : streamInterrupted);
  const status = isOver ? describeOutcome(outcome) : d(transferring ? 'transferring' : held && connectedAt ? 'held' : isInterrupted ? 'phase.connecting' : `phase.${phase}`);
  return (
    <section class="telephone-call" data-phase={phase} data-held={held || undefined} aria-label={nameParty(party)} tabIndex={-1} ref={element}>
      <div class="telephone-party">
        <PhoneAvatar />
        <div class="call-lines">
          <strong><bdi>{nameParty(party)}</bdi></strong>
          <span class={call.hasFailed ? 'help warn' : 'help'}><span role="status">{status}</span>{connectedAt > 0 && !isOver && <Duration since={connectedAt} />}</span>
        </div>
        {isOver
          ? <IconButton icon="close" label={t('control.close')} action="dismiss-call" onClick={() => line.removeCall(call)} />
          : <IconButton icon="down" label={d('controls')} action="collapse-call" aria-expanded={!isCollapsed} onClick={() => setCollapsed(!isCollapsed)} />}
      </div>
      {!isOver && offersFallback && <FallbackOffer call={call} />}
      {!isOver && !call.hasRoom && <p class="help warn" role="alert">{outageText('emergencyFallback')}</p>}
      {!isOver && !isCollapsed && <CallControls line={line} call={call} />}
      {!isOver && session.own.microphone.problem && <p class="help warn" role="alert">{d('cause.microphone')}</p>}
      {!isOver && isCapturePaused && <ResumeOffer call={call} />}
      {!isOver && session.soundBlocked && <p class="help warn" role="alert">{d('soundBlocked')}</p>}
      {!isOver && call.hasRoom && !offersFallback && <ConsentDialog app={{ room: call.connection.room, leave: () => call.end() }} state={session} />}
    </section>
  );
}

function FallbackOffer({ call }: Pick<Props, 'call'>): VNode {
  return (
    <>
      <p class="help warn" role="alert">{outageText('offerFallback')}</p>
      <Button variant="primary" action="confirm-emergency" onClick={() => call.openStream()}>{outageText('confirmEmergency')}</Button>
    </>
  );
}

function ResumeOffer({ call }: Pick<Props, 'call'>): VNode {
  return (
    <>
      <p class="help warn" role="alert">{t('device.interrupted.microphone')}</p>
      <Button variant="primary" action="resume-capture" onClick={() => call.setMuted(false)}>{t('device.resume')}</Button>
    </>
  );
}

function Duration({ since }: { since: number }): VNode {
  const [now, setNow] = useState(Date.now);
  useInterval(() => setNow(Date.now()), 1000);
  return <span role="timer">{new Date(Math.max(0, now - since)).toISOString().slice(11, 19).replace(/^00:/, '')}</span>;
}

function CallControls({ line, call }: Props): VNode {
  const { phase, party, muted, held, transferring, outcome } = useStore(call.state);
  const [drawer, setDrawer] = useState<'' | 'keypad' | 'transfer'>('');
  const { consultsFor, isIncoming } = call.options;
  const isIdle = phase !== 'connected' || transferring;
  const drawerButton = (name: 'keypad' | 'transfer', disabled: boolean): VNode => (
    <button type="button" data-action={`call-${name}`} aria-expanded={drawer === name} disabled={disabled} onClick={() => setDrawer(drawer === name ? '' : name)}>
      <CallIcon name={name} />{d(name)}
    </button>
  );
  return (
    <>
      {!held && (
        <p class="telephone-facts help">
          {party.name && party.number && <bdi>{party.number}</bdi>}
          {isIncoming && <VerificationBadge party={party} />}
          <span>{d('protection')}</span>
        </p>
      )}
      {outcome.reason && <p class="help warn" role="alert">{d('transferFailed', { reason: describeOutcome(outcome) })}</p>}
      <div class="telephone-controls">
        <button type="button" data-action="call-mute" aria-pressed={muted} onClick={() => call.setMuted(!muted)}><Icon name={muted ? 'micOff' : 'mic'} />{d('mute')}</button>
        {drawerButton('keypad', isIdle || held)}
        <button type="button" data-action="call-hold" aria-pressed={held} disabled={isIdle && !held} onClick={() => (held ? void line.resume(call) : call.setHeld(true))}>
          <CallIcon name="hold" />{d('hold')}
        </button>
        {drawerButton('transfer', isIdle || !call.hasRoom)}
        <button type="button" data-action="hang-up" onClick={() => call.end()}><Icon name="leave" />{d('hangUp')}</button>
      </div>
      {drawer === 'keypad' && !held && <ToneKeypad call={call} />}
      {drawer === 'transfer' && <TransferForm line={line} call={call} onDone={() => setDrawer('')} />}
      {consultsFor && call.hasRoom && (phase === 'ringing' || phase === 'connected') && <CompleteButton held={consultsFor} consultation={call} />}
    </>
  );
}

function ToneKeypad({ call }: Pick<Props, 'call'>): VNode {
  const [sent, setSent] = useState('');
  const send = (text: string): void => {
    const keys = parseDialString(`,${text}`).keys.slice(1);
    if (keys) call.sendKeys(keys);
    setSent((earlier) => (earlier + keys).slice(-16));
  };
  const handlePaste = (event: ClipboardEvent): void => send(event.clipboardData?.getData('text') ?? '');
  const handleKey = ({ key, repeat, ctrlKey, metaKey }: KeyboardEvent): void => send(key.length > 1 || repeat || ctrlKey || metaKey ? '' : key);
  return (
    <>
      <input class="input dial-display" readOnly aria-label={d('sentKeys')} value={sent} ref={useInitialFocus<HTMLInputElement>()} onKeyDown={handleKey} onPaste={handlePaste} />
      <Keypad onKey={send} />
    </>
  );
}

function TransferForm({ line, call, onDone }: Props & { onDone(): void }): VNode {
  const [text, setText] = useState('');
  const { number } = parseDialString(text);
  const consult = (event: Event): void => {
    event.preventDefault();
    void line.dial(text, call);
    onDone();
  };
  const transferNow = (): void => {
    call.transfer(number);
    onDone();
  };
  return (
    <form class="telephone-transfer" onSubmit={consult}>
      <input class="input" name="target" type="tel" autocomplete="off" maxLength={128} aria-label={d('transferTo')} placeholder={d('number')}
        value={text} ref={useInitialFocus<HTMLInputElement>()} onInput={(event) => setText(event.currentTarget.value)} />
      <Button type="submit" variant="primary" action="consult" disabled={!number}>{d('consult')}</Button>
      <Button action="transfer-now" disabled={!number} onClick={transferNow}>{d('transferNow')}</Button>
    </form>
  );
}

function CompleteButton({ held, consultation }: { held: TelephoneCall; consultation: TelephoneCall }): VNode | null {
  const { phase, transferring } = useStore(held.state);
  if (phase !== 'connected') return null;
  return <Button variant="primary" action="complete-transfer" busy={transferring} onClick={() => held.transfer(consultation)}>{d('completeTransfer')}</Button>;
}
