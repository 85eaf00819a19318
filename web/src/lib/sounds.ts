// Synthesized alert sounds. Of the tabs that may play audio, only one plays a sound at a time.

import { browser } from './meeting/media';
import { listenForGestures } from './pageevents';
import { preference, remember } from './settings';

type Note = readonly [hz: number, startSeconds: number, seconds: number];

/** `seconds` includes the pause before the sound can repeat. */
interface Score { readonly notes: readonly Note[]; readonly gain: number; readonly seconds: number }

const scores = {
  ring: { notes: [[659, 0, 0.5], [831, 0.15, 0.5], [988, 0.3, 0.6], [659, 0.8, 0.5], [831, 0.95, 0.5], [988, 1.1, 0.9]], gain: 0.25, seconds: 3 },
  /** An incoming call during a meeting. */
  waiting: { notes: [[659, 0, 0.3], [659, 0.25, 0.3]], gain: 0.1, seconds: 8 },
  ringback: { notes: [[440, 0, 1.4], [480, 0, 1.4]], gain: 0.08, seconds: 3.5 },
  message: { notes: [[784, 0, 0.25], [1047, 0.09, 0.4]], gain: 0.12, seconds: 2 },
  knock: { notes: [[659, 0, 0.6], [523, 0.3, 0.9]], gain: 0.15, seconds: 5 },
} satisfies Record<string, Score>;

export type Sound = keyof typeof scores;

/** A context that has not started by then is blocked by the autoplay policy. */
const startTimeoutMs = 1000;
const retryMs = 1000;

const playing = new Set<Sound>();

/** Safari lets a context start only during a gesture, and resume at any time after that. */
let unlocked: AudioContext | undefined;
let hasStarted = false;

function suspendIfIdle(): void {
  if (playing.size === 0) unlocked?.suspend().catch(() => undefined);
}

listenForGestures(() => {
  if (browser() !== 'safari' || !areSoundsOn() || hasStarted) return;
  unlocked ??= new AudioContext();
  unlocked.resume().then(() => {
    hasStarted = true;
    suspendIfIdle();
  }, () => undefined);
});

export const areSoundsOn = (): boolean => preference('sounds') !== 'off';
export const setSoundsOn = (on: boolean): void => remember('sounds', on ? '' : 'off');

/** Resolves to whether this tab has played the sound. */
export async function playSound(sound: Sound, signal?: AbortSignal): Promise<boolean> {
  if (!areSoundsOn() || playing.has(sound)) return false;
  playing.add(sound);
  let context: (AudioContext & { setSinkId?(id: string): Promise<void> }) | undefined;
  try {
    const output = context = unlocked ?? new AudioContext();
    if (preference('speaker')) await context.setSinkId?.(preference('speaker')).catch(() => undefined);
    await Promise.race([output.resume(), sleep(startTimeoutMs, signal)]);
    return output.state === 'running' && await navigator.locks.request(`sotto.sound.${sound}`, { ifAvailable: true }, async (lock) => {
      if (!lock || signal?.aborted) return false;
      const notes = scheduleNotes(output, scores[sound]);
      await sleep(scores[sound].seconds * 1000, signal);
      for (const note of notes) note.disconnect();
      return true;
    });
  } catch {
    return false; // there is no audio output
  } finally {
    playing.delete(sound);
    suspendIfIdle();
    if (context !== unlocked) context?.close().catch(() => undefined);
  }
}

/** Repeats a sound until the signal aborts. */
export async function repeatSound(sound: Sound, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) if (!await playSound(sound, signal)) await sleep(retryMs, signal);
}

function scheduleNotes(context: AudioContext, score: Score): AudioNode[] {
  return score.notes.map(([frequency, offset, seconds]) => {
    const start = context.currentTime + 0.02 + offset;
    const oscillator = new OscillatorNode(context, { frequency });
    const envelope = new GainNode(context, { gain: 0 });
    envelope.gain.setValueAtTime(0, start).linearRampToValueAtTime(score.gain, start + 0.02).exponentialRampToValueAtTime(0.001, start + seconds);
    oscillator.connect(envelope).connect(context.destination);
    oscillator.start(start);
    oscillator.stop(start + seconds);
    return envelope;
  });
}

function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
    signal?.addEventListener('abort', () => resolve(), { once: true });
  });
}
