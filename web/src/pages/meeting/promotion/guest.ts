// A viewer's stay on the stage: the meeting's page under the address of the viewer link. The page knows the
// room by its reference, so the room ID reaches neither the address bar nor the history.

import { failureOf } from '../../../lib/api';
import { pageEntry } from '../../../lib/meeting/entry';
import type { Entry } from '../../../lib/meeting/entry';
import type { State } from '../../../lib/meeting/state';
import { storeViewerRejoin } from '../../../lib/meeting/viewerrejoin';
import type { Options } from '../../../lib/route';
import { forceReload } from '../../../lib/unload';
import type { App } from '../../app';
import { answerInvitation, endTicket, storeTicket } from './ticket';
import type { ReturnReason, Ticket } from './ticket';

export type StartMeeting = (entry: Entry, options: Partial<Options>) => App;

const farewellMs = 1500; // for the server to learn that the guest has gone
const leaveMs = 200; // for the request leave to get out

export function enterStage(reference: string, ticket: Ticket, startMeeting: StartMeeting): void {
  let isReturning = false;
  let hasJoined = false;

  const returnToAudience = async (reason: ReturnReason, declines: boolean): Promise<void> => {
    if (isReturning) return;
    isReturning = true;
    endTicket(reference, reason);
    document.body.style.visibility = 'hidden'; // the page after a meeting offers what a guest cannot do
    app.room.leave();
    const wait = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
    await (declines ? Promise.race([answerInvitation(reference, ticket, true).catch(() => undefined), wait(farewellMs)]) : wait(leaveMs));
    forceReload();
  };

  const keepPass = (pass: string): void => {
    ticket = { ...ticket, pass };
    if (!isReturning) storeTicket(reference, ticket);
  };

  const fetchToken = async (): Promise<string> => {
    try {
      const { token = '', pass = '' } = await answerInvitation(reference, ticket);
      if (!ticket.pass) keepPass(pass); // a join may have brought its successor
      return token;
    } catch (e) {
      if (failureOf(e).cause === 'invitation-ended') void returnToAudience(hasJoined ? 'ended' : 'expired', false);
      throw e;
    }
  };

  const app = startMeeting({
    ...pageEntry(), token: fetchToken, pass: () => ticket.pass, keep: (_room, pass) => keepPass(pass),
    // The preview polls this, and so notices a withdrawal. A meeting with a viewer link is encrypted.
    fetchEncryption: () => fetchToken().catch(() => '').then(() => ({ policy: 'required', fallback: [] })),
  }, { microphone: false, camera: false });

  const followState = ({ screen, over, problem, encryption }: State): void => {
    hasJoined ||= screen === 'meeting';
    if (encryption.mode === 'fallback') void returnToAudience('failed', true); // a viewer was promised encryption
    else if (problem === 'removed') void returnToAudience('ended', false);
    else if (screen !== 'over') return;
    else if (over === 'left') void returnToAudience('left', !hasJoined);
    else void returnToAudience(over === 'failed' ? 'failed' : 'ended', over === 'failed');
  };
  app.store.subscribe(followState);
  app.room.eventListeners.add((event) => event.type === 'viewerRejoin' && storeViewerRejoin(reference, event.token));
  // This page can enter no other meeting, so any other address needs a new one.
  app.navigation.route.subscribe(() => app.navigation.route.get().watch || void returnToAudience('left', true));
}
