// Safari changes an element's speaker only during a gesture. Each gesture therefore directs the
// playing elements to the selected speaker, and prepares elements for audio that starts later.

import { listenForGestures } from '../pageevents';
import { preference } from '../settings';
import { browser, canChooseSpeaker } from './media';

const spareCount = 8;
const spares: HTMLAudioElement[] = [];

export const activeElements = new Set<HTMLAudioElement>();

export const takeAudioElement = (): HTMLAudioElement => spares.shift() ?? document.createElement('audio');

/** Call it from a gesture, before anything is awaited. */
export function routeDuringGesture(speaker: string): void {
  if (browser() !== 'safari' || !canChooseSpeaker()) return;
  while (speaker && spares.length < spareCount) spares.push(document.createElement('audio'));
  for (const element of [...activeElements, ...spares]) {
    if (element.sinkId !== speaker) element.setSinkId(speaker).catch(() => undefined); // unplugged
  }
}

listenForGestures(() => routeDuringGesture(preference('speaker')));
