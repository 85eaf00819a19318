// Who is offered the deletion of a message, and what they are told about it.

import { listTitledMeetings } from '../../../lib/messaging/calendar';
import type { MessagingClient } from '../../../lib/messaging/client';
import type { Message } from '../../../lib/messaging/message';
import type { Space } from '../../../lib/messaging/space';
import { m } from '../../../ui/text/messaging';
import { getPhone } from '../calls/phone';
import type { Shell } from '../shell';

export function canDelete(client: MessagingClient, space: Space, { sender, sequence, content }: Message): boolean {
  if (content?.call?.kind === 'card' && sender === client.account && getPhone(client).log.getCall(space.id, sequence).state?.active) return false;
  return (sender === client.account || space.info.moderator) && !space.info.archived;
}

export async function describeDeletion(client: MessagingClient, space: Space, { sequence, content, replies }: Message): Promise<string> {
  const kind = content?.call?.kind;
  const meetings = !kind && content?.text.includes('/m/') ? await listTitledMeetings(client.services).catch(() => []) : []; // an announcement has the link
  const meeting = meetings.find((announced) => announced.space === space.id && announced.sequence === sequence);
  return [
    m('deleteText'),
    content?.files && m('deleteFiles'),
    content?.whiteboard && m('deleteBoard'),
    meeting && m('deleteAnnouncement', { title: meeting.title }),
    kind === 'card' && m('deleteCall'),
    kind === 'recording' ? m('deleteRecording') : replies > 0 && m('deleteReplies'),
  ].filter(Boolean).join(' ');
}

export const isOwnRuleDeletion = (client: MessagingClient, { sender, deletedByRule }: Message): boolean => deletedByRule === true && sender === client.account;

/** Tells the sender of a removed message, who may have moved on to another conversation. */
export function announceRuleDeletions(app: Shell, client: MessagingClient): void {
  const announced = new Set<string>();
  client.on('message', (_space, message) => {
    if (!isOwnRuleDeletion(client, message) || announced.has(message.id)) return;
    announced.add(message.id);
    app.notice(m('deletedByRule'), 'warn');
  });
}
