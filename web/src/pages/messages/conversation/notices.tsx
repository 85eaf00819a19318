// The banners and live regions of an open space.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Space } from '../../../lib/messaging/space';
import { Icon } from '../../../ui/components/icon';
import { m } from '../../../ui/text/messaging';
import { useMessaging, useSelector } from '../context';
import { toPlainText } from '../history/body';
import { nameOf } from '../people/names';
import { isReadOnly } from '../permissions';
import { XmppBanners, isBridged } from '../xmpp/contact';

/** A screen reader can revisit an announcement, so it must not outlast a message that expires. */
const announcementMs = 300_000;
const maxAnnouncedLength = 200;

export function ExternalBanner({ space }: { space: Space }): VNode | null {
  const { external, host, unreachable } = useSelector(() => space.info);
  if (useSelector(() => isBridged(space))) return <XmppBanners contact={space.info.peer} />;
  if (!external) return null;
  return <p class="msg-banner"><Icon name="globe" /><span>{host ? m(unreachable ? 'hostUnreachable' : 'hostedNotice', { domain: host }) : m('externalNotice')}</span></p>;
}

/** Replaces the composer of a space in which nothing can be sent. */
export function ReadOnlyNotice({ space }: { space: Space }): VNode {
  const text = useSelector(() => isReadOnly(space) && m(space.info.archived ? 'error_archived' : 'peerGone'));
  return <p class="msg-read-only" role="status" hidden={!text}>{text}</p>;
}

/** Announces new messages to screen readers. */
export function Announcer({ space }: { space: Space }): VNode {
  const { client } = useMessaging();
  const [announcement, setAnnouncement] = useState<{ sequence: number; revision: number; text: string } | null>(null);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setAnnouncement(null), announcementMs);
    return () => clearTimeout(timer);
  }, [announcement]);
  useLayoutEffect(() => client.on('message', (source, { sequence, revision, sender, content }, isNew) => {
    if (source === space && !isNew) setAnnouncement((shown) => (shown?.sequence === sequence && (!content || shown.revision !== revision) ? null : shown));
    if (source !== space || !isNew || !content || sender === client.account) return;
    const text = toPlainText(client, content).slice(0, maxAnnouncedLength) || m('meetingStarted');
    setAnnouncement({ sequence, revision, text: m('announcement', { name: nameOf(client, sender), text }) });
  }), [client, space]);
  return <p class="said" aria-live="polite">{announcement?.text}</p>;
}
