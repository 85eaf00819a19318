// A quote is a reference. Each reader decrypts the original, so a quote cannot be forged, and it
// follows edits, deletion and expiry.

import './quote.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Message } from '../../../lib/messaging/message';
import type { Quote } from '../../../lib/messaging/quote';
import type { Space } from '../../../lib/messaging/space';
import { historyText } from '../../../ui/text/history';
import { m } from '../../../ui/text/messaging';
import { Link } from '../../account/link';
import { useMessaging, useSelector } from '../context';
import { BotTag, ExternalTag } from '../people/labels';
import { isExternal, nameOf } from '../people/names';
import { pathOfSpace } from '../route';
import { toPlainText } from './body';

const maxExcerptLength = 400;

export function QuotedMessage({ space, quote }: { space: Space; quote: Quote }): VNode {
  const { app, client } = useMessaging();
  const message = useOriginal(space, quote);
  const { name, text } = useSelector(() => ({
    name: message && nameOf(client, message.sender),
    text: message?.content && toPlainText(client, message.content).slice(0, maxExcerptLength),
  }));
  if (!message?.content) {
    return <p class="msg-quote">{message === undefined ? m('loading') : historyText(message?.deleted ? 'quote.deleted' : 'quote.unavailable')}</p>;
  }
  return (
    <Link app={app} class="msg-quote" href={pathOfSpace(space.id, quote.thread, quote.sequence)}>
      <span class="msg-tagged">
        <strong><span class="said">{historyText('quote.label')}</span>{name}</strong>
        <BotTag account={message.sender} />
        {isExternal(client, message.sender) && <ExternalTag account={message.sender} />}
        {message.revision > 0 && <span class="msg-edited">{m('edited')}</span>}
      </span>
      <span class="msg-quote-text" dir="auto">{text || m('meetingStarted')}</span>
    </Link>
  );
}

/** Returns undefined while the original loads, and null if it cannot be had. */
function useOriginal(space: Space, { thread, sequence, sender, id }: Quote): Message | null | undefined {
  const message = useSelector(() => space.timeline(thread).find(sequence));
  const connected = useSelector((client) => client.connected);
  const [settled, setSettled] = useState(0);
  useLayoutEffect(() => {
    if (!message) void space.fetchMessage(sequence).catch(() => undefined).then(() => setSettled(sequence));
  }, [sequence, !message, connected]);
  if (!message) return settled === sequence ? null : undefined;
  return message.deleted || (message.sender === sender && message.id === id) ? message : null;
}
