// The tasks that run for as long as the messaging client does, on every page.

import type { MessagingClient } from '../../lib/messaging/client';
import { refreshScheduleOnConnect } from '../offline/reconnection';
import { startCalls } from './calls/alerts';
import { announceRuleDeletions } from './history/deletion';
import { followInvitations } from './invitations';
import { notifyOfMessage } from './notifications';
import { reportPresence } from './presence/reporter';
import { followPush } from './pushsetup';
import type { Shell } from './shell';
import { noteLastMessage } from './sidebar/lastmessages';
import { resumeWhiteboards } from './whiteboard/resume';

/** `signal` aborts when the client closes, as at sign-out. */
export type Service = (app: Shell, client: MessagingClient, signal: AbortSignal) => void;

export const services: readonly Service[] = [
  startCalls,
  announceRuleDeletions,
  followInvitations,
  followPush,
  refreshScheduleOnConnect,
  reportPresence,
  resumeWhiteboards,
  (_app, client) => client.on('message', noteLastMessage),
  (app, client) => client.on('message', (space, message, isNew) => { if (isNew) void notifyOfMessage(app, client, space, message); }),
];
