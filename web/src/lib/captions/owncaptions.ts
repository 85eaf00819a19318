// Captions the local participant's speech while the others can hear it and someone uses captions.

import { Failure, failureOf } from '../api';
import type { Room } from '../meeting/room';
import type { Action, State } from '../meeting/state';
import type { Store } from '../store';
import { trace } from '../trace';
import { PassageWriter } from './passages';
import type { PassageUpdate } from './passages';
import { checkLanguage, recognizeSpeech } from './recognizer';

const restartMs = 500;
const maxFailures = 3;
const maxAttempts = 20;
const maxDelayMs = 60_000;
const temporaryCodes: ReadonlySet<string> = new Set(['rate_limited', 'unavailable', 'session_gone', 'e2ee_no_key']);

export interface OwnCaptionsContext {
  readonly store: Pick<Store<State, Action>, 'get' | 'subscribe'>;
  readonly room: Pick<Room, 'ask'>;
  readonly publishing: { trackFor(source: 'microphone'): MediaStreamTrack | null };
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

const isInSession = ({ screen, link }: State): boolean => screen === 'meeting' && (link === 'open' || link === 'resuming');

function shouldRecognize({ own, consent, encryption, recording, people }: State): boolean {
  const isAudible = own.microphone.on && consent.pending.length === 0 && !encryption.paused && encryption.mode !== 'starting';
  return isAudible && (recording.active || people.some((p) => p.readsCaptions));
}

export class OwnCaptions {
  private readonly context: OwnCaptionsContext;
  private readonly language: string;
  private readonly onFailure: (failure: Failure) => void;
  private unsubscribe = (): void => {};
  private isStopped = false;
  /** The participant ID and role for which `captions.own` has been sent, and whether it has succeeded. */
  private announcement = { sender: '', isAccepted: false };
  private current: { readonly track: MediaStreamTrack; readonly scope: string; stop(): void } | null = null;

  /** After `onFailure`, with the code `speech_unavailable`, `speech_failed` or that of a refusal, it has stopped. */
  constructor(context: OwnCaptionsContext, language: string, onFailure: (failure: Failure) => void) {
    this.context = context;
    this.language = language;
    this.onFailure = onFailure;
    void checkLanguage(language).then((availability) => {
      if (availability !== 'available') this.fail(new Failure('speech_unavailable'));
      if (this.isStopped) return;
      this.unsubscribe = context.store.subscribe(() => this.update());
      this.update();
    });
  }

  /** Discards the unfinished utterance. A captions connector then takes over. */
  stop(): void {
    if (this.isStopped) return;
    this.isStopped = true;
    this.unsubscribe();
    this.current?.stop();
    if (this.announcement.sender) this.context.room.ask('captions.own', {}).catch(() => undefined); // the session may have ended
  }

  private fail(failure: Failure): void {
    if (this.isStopped) return;
    this.stop();
    this.onFailure(failure);
  }

  private update(): void {
    if (this.isStopped) return;
    const state = this.context.store.get();
    const sender = `${state.me} ${state.role}`;
    if (isInSession(state) && sender !== this.announcement.sender) void this.announce(sender);
    const track = isInSession(state) && this.announcement.isAccepted && shouldRecognize(state) ? this.context.publishing.trackFor('microphone') : null;
    // An utterance ends where a recording begins, which takes no earlier speech.
    const scope = `${state.me} ${state.breakout} ${state.recording.active}`;
    if (this.current?.track === track && this.current.scope === scope) return;
    this.current?.stop();
    this.current = track && { track, scope, stop: this.startRecognition(track, state) };
  }

  private async announce(sender: string): Promise<void> {
    const announcement = this.announcement = { sender, isAccepted: false as boolean };
    try {
      await this.repeatRequest(() => this.announcement === announcement, () => this.context.room.ask('captions.own', { language: this.language }));
      announcement.isAccepted = true;
      this.update();
    } catch (e) {
      if (this.announcement === announcement && isInSession(this.context.store.get())) this.fail(failureOf(e));
    }
  }

  /** Returns the function that stops it. */
  private startRecognition(track: MediaStreamTrack, origin: State): () => void {
    const controller = new AbortController();
    const writer = new PassageWriter((update) => this.sendCaption(update, origin));
    void this.keepRecognizing(track, writer, controller.signal);
    return () => {
      controller.abort();
      writer.finish();
    };
  }

  // Browsers end a recognition after a while, even a continuous one.
  private async keepRecognizing(track: MediaStreamTrack, writer: PassageWriter, signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted;) {
      const pause = sleep(restartMs << failures);
      const error = await recognizeSpeech(track, this.language, signal, (text, final) => {
        failures = 0;
        writer.write(text, final);
      });
      writer.finish();
      failures = error ? failures + 1 : 0;
      if (failures === maxFailures) return this.fail(new Failure('speech_failed', error));
      await pause;
    }
  }

  /** A final caption outlasts a rejoin and a wait for keys, but never reaches another room than that of its speech. */
  private sendCaption(update: PassageUpdate, origin: State): void {
    const { store, room } = this.context;
    const queuedAt = performance.now();
    let attempts = 0;
    const isWanted = (): boolean => {
      const state = store.get();
      const isSameRoom = state.screen === 'meeting' && state.room === origin.room && state.breakout === origin.breakout;
      return isSameRoom && (update.final ? performance.now() - queuedAt < maxDelayMs : attempts++ === 0);
    };
    this.repeatRequest(isWanted, async () => {
      if (!this.announcement.isAccepted) throw new Failure('unavailable');
      const ageMs = update.ageMs + Math.round(performance.now() - queuedAt);
      await room.ask('caption', { ...update, ageMs, speaker: store.get().me, language: this.language });
    }).catch((e: unknown) => {
      const failure = failureOf(e);
      trace('caption dropped', failure.code);
      if (failure.code === 'forbidden' && failure.cause !== 'host-rule') this.fail(failure); // a host's rule ends only this turn to speak
    });
  }

  private async repeatRequest(isWanted: () => boolean, request: () => Promise<unknown>): Promise<void> {
    for (let attempt = 1; !this.isStopped && isWanted(); attempt++) {
      try {
        return void await request();
      } catch (e) {
        const { code, retryAfterMs } = failureOf(e);
        if (attempt === maxAttempts || !temporaryCodes.has(code)) throw e;
        await sleep(Math.max(retryAfterMs, attempt * 1000));
      }
    }
  }
}
