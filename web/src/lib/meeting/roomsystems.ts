// Adapts the published video to the SIP room systems in the meeting, whose gateway does not transcode.

import type { Store } from '../store';
import { trace } from '../trace';
import type { Participant } from '../wire';
import { bitrateLimits } from './encodings';
import type { Publishing } from './publishing';
import type { Action, State } from './state';

// A limited screen has one layer, so everybody gets these limits. A room system below them sees the speaker instead.
const screenSizes = [{ width: 1920, height: 1080 }, { width: 1280, height: 720 }] as const;
const minScreenBitrate = 300_000;
/** The part of an endpoint's rate that the encoder gets, so that its overshoot does not pause the track. */
const bitrateShare = 0.75;
/** Outlasts a gateway's failover, during which the room system is not listed. */
const releaseDelayMs = 10_000;

export interface Adaptation {
  /** The codecs that suit all room systems and this browser; empty if there is nothing to adapt to. */
  codecs: string[];
  screen?: { width: number; height: number; bitrate: number };
}

export function planAdaptation(people: readonly Participant[], encodable: readonly string[]): Adaptation {
  const endpoints = people.flatMap(({ video }) => (Array.isArray(video?.codecs) ? [{ maxPixels: 0, maxBitrate: 0, ...video, codecs: video.codecs }] : []));
  const countDecoders = (codec: string) => endpoints.filter((e) => e.codecs.includes(codec)).length;
  const candidates = ['vp8', 'h264'].filter((codec) => encodable.includes(codec));
  const most = Math.max(1, ...candidates.map(countDecoders));
  const codecs = candidates.filter((codec) => countDecoders(codec) === most);
  const viewers = endpoints.filter((e) => e.maxBitrate >= minScreenBitrate && screenSizes.some((size) => size.width * size.height <= e.maxPixels));
  const size = screenSizes.find(({ width, height }) => viewers.every((e) => width * height <= e.maxPixels));
  if (!size || viewers.length === 0 || codecs.length === 0) return { codecs };
  return { codecs, screen: { ...size, bitrate: Math.round(bitrateShare * Math.min(...viewers.map((e) => e.maxBitrate))) } };
}

function listEncodableCodecs(): string[] {
  return RTCRtpSender.getCapabilities('video')?.codecs.map(({ mimeType }) => mimeType.toLowerCase().replace('video/', '')) ?? [];
}

async function limitScreen(track: MediaStreamTrack, limit: Adaptation['screen']): Promise<void> {
  bitrateLimits.set(track, limit?.bitrate ?? Infinity);
  const constraints = { ...track.getConstraints(), width: limit ? { max: limit.width } : {}, height: limit ? { max: limit.height } : {} };
  await track.applyConstraints(constraints).catch((e: unknown) => trace('screen limit refused', String(e)));
}

/** Follows the roster for the life of the store. */
export function adaptToRoomSystems(store: Store<State, Action>, publishing: Publishing): void {
  let people: State['people'] | undefined;
  let applied = '';
  let release: ReturnType<typeof setTimeout> | undefined;
  const apply = ({ codecs, screen }: Adaptation) => {
    const track = publishing.trackFor('screen');
    if (track) void limitScreen(track, screen);
    publishing.restrictCodec(codecs);
  };
  const follow = (s: State) => {
    if (s.people === people) return;
    people = s.people;
    const plan = people.some((p) => p.video?.codecs) && planAdaptation(people, listEncodableCodecs());
    const wanted = plan ? JSON.stringify([plan, publishing.trackFor('screen')?.id]) : '';
    if (wanted === applied) return;
    applied = wanted;
    clearTimeout(release);
    if (plan) apply(plan);
    else release = setTimeout(() => apply({ codecs: [] }), releaseDelayMs);
  };
  store.subscribe(follow);
  follow(store.get());
}
