// The calls that a host places.

import { failureOf } from '../../../lib/api';
import { isPending } from '../../../lib/calls';
import type { OutgoingCall } from '../../../lib/calls';
import type { Room } from '../../../lib/meeting/room';
import type { Action, State } from '../../../lib/meeting/state';
import type { Store } from '../../../lib/store';
import { trace } from '../../../lib/trace';
import { EarlyMedia } from './earlymedia';

/** The server gives up after 2 minutes, but cannot say so if the meeting has moved to another node. */
const callTimeoutMs = 130_000;
const pollMs = 200;

/** Calls a telephone into the meeting. `State.calls` shows the progress. Rejects with a Failure. */
export async function dialOut(room: Room, store: Store<State, Action>, number: string): Promise<void> {
  const call = crypto.randomUUID().replaceAll('-', '');
  const media = await EarlyMedia.create();
  store.dispatch({ type: 'dialing', call, number });
  try {
    await room.ask('dial', { call, number, listenerKey: media.listenerKey });
  } catch (e) {
    store.dispatch({ type: 'callDismissed', call });
    throw e;
  }
  setTimeout(() => store.dispatch({ type: 'event', event: { type: 'call', call, state: 'no-answer' } }), callTimeoutMs);
  void followCall(room, store, call, media);
}

const isUnanswered = (outgoing: OutgoingCall): boolean => isPending(outgoing) && !outgoing.cause;

/** Plays a call until it is answered or over. Of several calls, only the newest is audible. */
async function followCall(room: Room, store: Store<State, Action>, call: string, media: EarlyMedia): Promise<void> {
  let failed = false;
  try {
    for (let round = 1; !failed; round++) {
      await new Promise((resolve) => setTimeout(resolve, pollMs));
      const { calls } = store.get();
      const outgoing = calls.find((c) => c.call === call);
      if (!outgoing) return;
      failed = !isPending(outgoing); // one more request fetches the end of an announcement
      const audible = !calls.slice(calls.indexOf(outgoing) + 1).some(isUnanswered);
      if (!audible && round % 5 !== 0) continue; // ten calls must stay within the session's request rate
      for (const chunk of (await room.ask('dial.listen', { call })).chunks ?? []) {
        const pcmu = await media.decryptChunk(chunk);
        if (pcmu.length === 0) return store.dispatch({ type: 'event', event: { type: 'call', call, state: 'ringing', cause: 'answered' } });
        if (audible) media.playAudio(pcmu);
      }
    }
  } catch (e) {
    trace('no early media', failureOf(e).code); // the call goes on without it
  } finally {
    media.closeOutput(failed);
  }
}
