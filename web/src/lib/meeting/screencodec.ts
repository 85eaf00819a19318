// Decides whether a screen is shared in AV1, which needs a fraction of VP8's bitrate for text. An SDP answer
// does not show that a browser decodes AV1 under encryption, so each client declares the result of a test.

import { readTab } from '../settings';
import type { State } from './state';

const minEncoderCores = 4;

/** Whether the preview has passed encrypted AV1 through this browser's encoder and decoder. */
export const hasPassedAV1Test = (): boolean => readTab('av1Test') === 'passed';

export const canEncodeAV1 = (): boolean => hasPassedAV1Test() && navigator.hardwareConcurrency >= minEncoderCores;

/** Connectors and the audience declare nothing, and a recording may be played anywhere. */
export const isAV1DecodedByAll = ({ people, recording }: State): boolean => !recording.active && people.every((p) => p.decodesAv1);
