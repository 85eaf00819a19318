// The messages that a call leaves in its space: its card, its chat, its recordings and their transcripts.

import './calls.css';
import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { localizeLink } from '../../../lib/appliance';
import { pieces } from '../../../lib/links';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { c } from '../../../ui/text/calls';
import { useMessaging, useSelector } from '../context';
import { isReadOnly } from '../permissions';
import { parseCopy } from './chatcopy';
import { parseLink } from './link';
import { getPhone } from './phone';
import { RecordingCard } from './recordingcard';
import { summarizeCall } from './summary';

interface Props { readonly space: Space; readonly message: Message }

export function CallMessageBody({ space, message }: Props): VNode {
  const { call, text = '' } = message.content ?? {};
  return (
    <div class="msg-body">
      {call?.kind === 'card' && <CallCard space={space} message={message} />}
      {call?.kind === 'chat' && <TextCopy kind="chat" copy={text} />}
      {call?.kind === 'transcript' && <TextCopy kind="transcript" copy={text} />}
      {call?.kind === 'recording' && <RecordingCard space={space} message={message} id={call.id} fileKey={call.key} />}
    </div>
  );
}

function CallCard({ space, message }: Props): VNode {
  const phone = getPhone(useMessaging().client);
  const call = phone.log.getCall(space.id, message.sequence);
  useLayoutEffect(() => {
    call.card ??= message;
    return call.watch();
  }, [call]);
  const { kind, names, length, active, failed, isHere, link } = useSelector((client) => ({
    ...summarizeCall(client, call), failed: call.failed && client.connected, isHere: phone.attendance?.call === call, link: parseLink(message),
  }));
  return (
    <div class="call-card" data-call={kind}>
      <span class="call-icon"><Icon name="telephone" /></span>
      <span class="call-lines">
        <strong>{c(kind)}</strong>
        <span class="help">{[length, names, link?.foreignHost].filter(Boolean).join(' · ')}</span>
      </span>
      {link && active && <Button small variant="primary" action="join-call" onClick={() => phone.join(call)}>{c(isHere ? 'return' : 'join')}</Button>}
      {link && failed && kind === 'unknown' && <a class="button small" href={link.href} target="_blank" rel="noopener noreferrer">{c('join')}</a>}
      {kind === 'missed' && !isReadOnly(space) && <Button small action="call-back" onClick={() => phone.start(space)}>{c('callBack')}</Button>}
    </div>
  );
}

function TextCopy({ kind, copy }: { kind: 'chat' | 'transcript'; copy: string }): VNode {
  return (
    <div class="call-chat">
      <strong><Icon name={kind === 'chat' ? 'chat' : 'captions'} />{c(`${kind}Title`)}</strong>
      <ol>
        {parseCopy(copy).map((line) => (
          <li>
            <bdi>{line.name}</bdi>
            <p dir="auto">{pieces(line.text).map(({ text, href }) => (href ? <a href={localizeLink(href)} target="_blank" rel="noopener noreferrer">{text}</a> : text))}</p>
          </li>
        ))}
      </ol>
    </div>
  );
}
