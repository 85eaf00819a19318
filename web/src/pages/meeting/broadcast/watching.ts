// The state of the viewer page. It opens the WHEP session, monitors the media, restarts ICE or the
// session after a failure, and attaches the keys of an encrypted viewer link.

import { failureOf } from '../../../lib/api';
import { AudioSinks } from '../../../lib/meeting/audio';
import type { FrameCrypto } from '../../../lib/e2ee/frames';
import { frameCryptoConfiguration } from '../../../lib/e2ee/transform';
import type { ViewerAccess } from '../../../lib/e2ee/viewersecret';
import { language as getLanguage, switchLanguage } from '../../../ui/i18n';
import type { Language } from '../../../ui/i18n';
import { Recovery } from '../../../lib/meeting/recovery';
import { hostToken, loadHostTokens } from '../../../lib/hosttokens';
import { createStore } from '../../../lib/store';
import type { Store } from '../../../lib/store';
import { trace } from '../../../lib/trace';
import { ViewerFeed } from '../../../lib/meeting/viewerfeed';
import { ViewerKeys, isViewerFragment } from '../../../lib/meeting/viewerkeys';
import type { ViewerAlarm } from '../../../lib/meeting/viewerkeys';
import { readViewerRejoin, storeViewerRejoin } from '../../../lib/meeting/viewerrejoin';
import { showTrack } from '../../../lib/meeting/picture';
import { keepAwake } from '../../../lib/meeting/wake';
import { Whep } from '../../../lib/meeting/whep';
import { CaptionReader } from './captionreader';
import { SlowLinkDetector } from './slowlink';

/**
 * How the connection fares: on its way; still so, for no path leads there; there;
 * looking for another path; made anew because the old one is gone; resting before
 * the next try; over, because somebody ended it; not to be had.
 */
export type Phase = 'connecting' | 'blocked' | 'open' | 'restarting' | 'renewing' | 'resting' | 'ended' | 'failed';

export interface WatchState {
  readonly room: string;
  readonly phase: Phase;
  readonly problem: string; // why it rests or failed
  readonly seconds: number; // until the rest is over
  readonly picture: boolean; // comes
  readonly sound: boolean;
  readonly slow: boolean; // the link does not carry the video
  readonly blocked: boolean; // the browser keeps the sound off until the person touches the page
  readonly muted: boolean; // by the person
  readonly language: string;
  readonly encrypted: boolean; // only frames that the link's keys authenticate are played
  readonly sender: string; // the name of the video's sender, in an encrypted broadcast
  readonly alarm: ViewerAlarm | ''; // the latest
  readonly alarms: number; // how many were raised
}

/** What is to be seen and heard is there. */
export const isLive = (s: WatchState) => s.phase === 'open' && (s.picture || s.sound);

const quietMs = 4000; // without a frame while sound comes, or the other way round: there is none
const stillMs = 9000; // without either: longer than ICE takes to see that the path is lost, which is another matter
const lookMs = 500;
const soonMs = 3000; // for a session to end after it began
const restsMs = [1000, 2000, 4000, 8000, 15_000];

/** What passes by itself. All else needs somebody to do something. */
const passing = new Set(['network', 'internal', 'rate_limited', 'room_full', 'too_many', 'unavailable', 'room_locked']);

/** How long to rest before another try: what the server asked for, or longer each time. */
function restMs(tries: number, asked: number): number {
  return asked || restsMs[Math.min(tries, restsMs.length - 1)]!;
}

/** Resolves when every frame that a viewer's connection receives must pass the frame worker. */
function attachReceivers(frames: FrameCrypto, pc: RTCPeerConnection, answer: string): Promise<void> {
  const transceivers = pc.getTransceivers();
  void frames.setAnswer(answer);
  frames.setVideoOwners(new Map(transceivers.map(({ mid }) => [mid ?? '', 'any'])));
  for (const { mid, receiver } of transceivers) frames.attachReceiver(receiver, mid ?? '');
  return frames.confirmTransforms();
}

export class Watching {
  readonly store: Store<WatchState, Partial<WatchState>>;
  readonly video: HTMLVideoElement;
  /** Open while there is a session. A new session is a new viewer to the node. */
  readonly feed = new ViewerFeed();
  readonly captions = new CaptionReader(this.feed, () => this.keys?.captions ?? null);
  private readonly sinks: AudioSinks;
  private session: Whep | null = null;
  private recovery: Recovery | null = null;
  private keys: ViewerKeys | null = null; // of an encrypted link
  private tries = 0;
  private startedAt = -Infinity;
  private timer: ReturnType<typeof setInterval> | undefined; // of a rest
  private counts = new Map<string, { n: number; at: number }>();
  private slowLink = new SlowLinkDetector();

  constructor(room: string, language: Language, soundHolder: HTMLElement) {
    this.store = createStore<WatchState, Partial<WatchState>>({
      room, phase: 'connecting', problem: '', seconds: 0, picture: false, sound: false, slow: false, blocked: false, muted: false, language,
      encrypted: false, sender: '', alarm: '', alarms: 0,
    }, (s, change) => ({ ...s, ...change }));
    this.sinks = new AudioSinks(soundHolder, (blocked) => this.set({ blocked }));
    this.video = document.createElement('video');
    this.video.muted = true; // the sound has elements of its own: a video element plays one track of sound
    this.video.autoplay = true;
    this.video.playsInline = true;
    setInterval(() => void this.look(), lookMs);
    this.feed.subscribe((event) => event.type === 'rejoin' && storeViewerRejoin(room, event.token));
    this.store.subscribe((s) => keepAwake(isLive(s)));
  }

  get state(): WatchState {
    return this.store.get();
  }

  /** The keys of an encrypted link, from before the feed opens. Null for an unencrypted broadcast. */
  get link(): ViewerAccess | null {
    return this.keys?.access?.link ?? null;
  }

  get pc(): RTCPeerConnection | null {
    return this.session?.pc ?? null;
  }

  /** Opens a session in place of the one there is. */
  async start(phase: 'connecting' | 'renewing' = 'connecting'): Promise<void> {
    if (!globalThis.RTCPeerConnection) return this.set({ phase: 'failed', problem: 'no_webrtc' });
    if (!location.hash) await loadHostTokens();
    this.leave();
    const access = this.followLink(location.hash.slice(1))?.access;
    if (access === null) return this.set({ phase: 'connecting', problem: '' }); // the first key starts the session
    const now = performance.now();
    if (phase === 'renewing' && now - this.startedAt < soonMs) { // whatever ended it may do so again
      this.rest('interrupted', restMs(this.tries++, 0));
      return;
    }
    this.startedAt = now;
    const { room, phase: before } = this.state;
    const still = phase === 'renewing' && before === 'blocked'; // what is said about that stays until there is a connection
    this.set({ phase: still ? before : phase, problem: '', seconds: 0 });
    const session: Whep = new Whep(access?.token ?? (decodeURIComponent(location.hash.slice(1)) || hostToken(room) || ''), {
      iceState: (state) => this.session === session && this.recovery?.ice(state),
      closed: () => this.session === session && void this.start('renewing'),
      prepareReceivers: async (answer) => access && attachReceivers(access.frames, session.pc, answer),
    }, access && frameCryptoConfiguration);
    this.session = session;
    this.recovery = new Recovery({
      restart: () => this.restart(session),
      rejoin: () => void this.start('renewing'),
      media: (media) => {
        if (media === 'connected') {
          this.tries = 0;
          if (this.state.phase === 'restarting') this.feed.reconnect();
          this.set({ phase: 'open', problem: '' });
        } else if (media === 'interrupted') {
          this.set({ phase: 'restarting' });
        } else {
          this.set({ phase: 'blocked' });
        }
      },
    });
    session.pc.ontrack = () => this.play(session);
    try {
      await session.open(`/whep/${encodeURIComponent(room)}`, readViewerRejoin(room));
      if (this.session === session) this.feed.open({ url: session.url, token: session.token });
    } catch (e) {
      if (this.session !== session) return;
      const { code, cause, retryAfterMs } = failureOf(e);
      trace('watch refused', code);
      this.leave();
      if (code === 'room_closed') this.set({ phase: 'ended' });
      else if (access && code === 'not_found') this.rest('interrupted', restMs(this.tries++, 0)); // until the keys say why
      else if (passing.has(code)) this.rest(cause === 'link-closed' ? 'link_closed' : code, restMs(this.tries++, retryAfterMs));
      else this.set({ phase: 'failed', problem: code });
    }
  }

  /** Asks for new ICE credentials; a session that is not there any more is made anew. */
  async restart(session = this.session): Promise<void> {
    if (!session) return;
    try {
      await session.restart();
      if (this.session === session) this.set({ problem: '' });
    } catch (e) {
      if (this.session === session) {
        const { code } = failureOf(e);
        if (code === 'not_found') void this.start('renewing');
        else this.set({ problem: code });
      }
      throw e;
    }
  }

  /** Ends the session. */
  leave(): void {
    clearInterval(this.timer);
    this.recovery?.stop();
    this.recovery = null;
    this.feed.close();
    this.session?.end();
    this.session = null;
    this.counts.clear();
    this.slowLink = new SlowLinkDetector();
    this.set({ picture: false, sound: false, slow: false });
  }

  networkChanged(): void {
    if (this.state.phase === 'resting') void this.start();
    else this.recovery?.networkChanged();
  }

  /** To be called from a gesture: plays what the browser held back. */
  soundOn(): void {
    this.sinks.resume();
  }

  toggleSound(): void {
    const muted = !this.state.muted;
    this.sinks.mute(muted);
    this.set({ muted });
  }

  setLanguage(language: Language): Promise<void> {
    return switchLanguage(language).then(() => this.set({ language: getLanguage() }), () => this.set({})); // a failure resets the selector
  }

  goHome(): void {
    location.assign('/');
  }

  // Returns the keys of the fragment's link, or null if it is not an encrypted one.
  private followLink(fragment: string): ViewerKeys | null {
    if (this.keys?.fragment === fragment) return this.keys;
    this.keys?.close();
    this.set({ encrypted: false, sender: '', alarm: '' });
    return this.keys = !isViewerFragment(fragment) ? null : new ViewerKeys(this.state.room, fragment, {
      ready: () => {
        this.set({ encrypted: true });
        void this.start();
      },
      sender: (sender) => this.set({ sender }),
      alarm: (alarm) => this.set({ alarm, alarms: this.state.alarms + 1 }),
      recovered: () => this.state.alarm === 'undecryptable' && this.set({ alarm: '' }),
      ended: (why) => {
        this.keys = null;
        this.leave();
        this.set(why === 'ended' ? { phase: 'ended' } : { phase: 'failed', problem: `link_${why}` });
      },
    });
  }

  private set(change: Partial<WatchState>): void {
    const now = this.state;
    if ((Object.keys(change) as (keyof WatchState)[]).some((key) => now[key] !== change[key])) this.store.dispatch(change);
  }

  private play(session: Whep): void {
    const tracks = new Map<string, MediaStreamTrack>();
    for (const { mid, receiver } of session.pc.getTransceivers()) {
      if (receiver.track.kind === 'audio' && mid !== null) tracks.set(mid, receiver.track);
      if (receiver.track.kind === 'video') showTrack(this.video, receiver.track);
    }
    this.sinks.sync(tracks);
  }

  private rest(problem: string, ms: number): void {
    const end = performance.now() + ms;
    this.set({ phase: 'resting', problem, seconds: Math.ceil(ms / 1000) });
    this.timer = setInterval(() => {
      const left = end - performance.now();
      if (left <= 0) void this.start();
      else this.set({ seconds: Math.ceil(left / 1000) });
    }, 250);
  }

  // Whether picture and sound come. A track says so once at best: it stays live when nothing comes any more.
  private async look(): Promise<void> {
    const session = this.session;
    if (!session) return;
    const stats = await session.pc.getStats().catch(() => null);
    if (!stats || this.session !== session) return;
    const now = performance.now();
    const last = { video: -Infinity, audio: -Infinity };
    const video = { packetsReceived: 0, packetsLost: 0, framesDecoded: 0 };
    for (const s of stats.values() as Iterable<RTCInboundRtpStreamStats>) {
      if (s.type !== 'inbound-rtp') continue;
      const kind = s.kind === 'video' ? 'video' : 'audio';
      last[kind] = Math.max(last[kind], this.findLastChange(s.id, (kind === 'video' ? s.framesDecoded : s.packetsReceived) ?? 0, now));
      if (kind === 'video') for (const name of ['packetsReceived', 'packetsLost', 'framesDecoded'] as const) video[name] += s[name] ?? 0;
    }
    const lastPacket = this.findLastChange('video packets', video.packetsReceived, now);
    const slow = this.slowLink.update(video, now) && !this.state.alarm; // frames that cannot be decrypted are not decoded either
    if (slow && this.state.picture) last.video = Math.max(last.video, lastPacket); // the last frame stays while the next one arrives
    const patience = now - Math.max(last.video, last.audio) < quietMs / 2 ? quietMs : stillMs;
    this.set({ picture: now - last.video < patience && this.video.videoWidth > 0, sound: now - last.audio < patience, slow });
  }

  private findLastChange(counter: string, n: number, now: number): number {
    const before = this.counts.get(counter);
    const at = before && before.n === n ? before.at : n > 0 ? now : -Infinity;
    this.counts.set(counter, { n, at });
    return at;
  }
}
