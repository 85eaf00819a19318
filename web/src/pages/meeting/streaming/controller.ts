// Connects a LiveStream to the current meeting. It runs whether or not the stream dialog is open.

import { failureOf } from '../../../lib/api';
import { hostToken } from '../../../lib/hosttokens';
import { sendWithHostToken } from '../../../lib/meeting/entry';
import type { State } from '../../../lib/meeting/state';
import { createStore } from '../../../lib/store';
import { showToast } from '../../../ui/components/toast';
import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { TranslatedError } from '../../../ui/translatederror';
import type { ControllerContext } from '../context';
import { refuseUnencrypted } from '../guard';
import type { Destination, Layout, LiveStream, StreamHooks, StreamStatus } from './livestream';
import { findProtection } from './protection';

interface StreamingState {
  /** The latest list that was not empty, so that the form survives a connector's restart. */
  readonly destinations: readonly Destination[];
  /** A stream that is looking for a connector counts as starting. */
  readonly stream: StreamStatus['stream'];
  /** The form's values, which are kept until the user leaves the meeting. */
  readonly destinationName: string;
  readonly key: string;
  readonly layout: Layout;
  readonly busy: boolean;
  /** An error code or a message. */
  readonly error: string | TranslatedError;
}

const initialState: StreamingState = { destinations: [], stream: undefined, destinationName: '', key: '', layout: 'grid', busy: false, error: '' };

const mayControlStream = ({ screen, role, room }: State): boolean => screen === 'meeting' && role === 'host' && !!hostToken(room);

export class StreamController {
  readonly store = createStore<StreamingState, Partial<StreamingState>>(initialState, (state, change) => ({ ...state, ...change }));
  private readonly app: ControllerContext;
  private live: LiveStream | null = null; // from when the user is a host until the user leaves
  /** Loads with the LiveStream, before there is a stream to describe. */
  private t!: typeof import('../../../ui/text/dialogs').t;
  private watchTimer: ReturnType<typeof setInterval> | undefined;
  private participant = ''; // the session for which the status has been loaded
  private allowedViewers = false; // in a guarded room, for this stream

  constructor(app: ControllerContext) {
    this.app = app;
    app.store.subscribe((state) => void this.followMeeting(state));
  }

  /** Whether the server has listed a destination. */
  get available(): boolean {
    return (this.live?.status.destinations.length ?? 0) > 0;
  }

  /** Whether a stream is starting or live. */
  get active(): boolean {
    const { stream } = this.store.get();
    return stream !== undefined && stream.state !== 'failed';
  }

  /** The selected destination. */
  get destination(): Destination | undefined {
    const { destinations, destinationName } = this.store.get();
    return destinations.find(({ name }) => name === destinationName) ?? destinations[0];
  }

  describeStream(): Text | undefined {
    const { stream } = this.store.get();
    if (!stream) return undefined;
    const { state, reason, destination: name } = stream;
    if (state === 'failed' && reason === 'destination' && this.live?.wasLive) return this.t('stream.notResumed', { name });
    return this.t(state === 'failed' ? `stream.reason.${reason ?? 'error'}` : `stream.${state}`, { name });
  }

  async refreshStatus(): Promise<void> {
    if (!this.store.get().busy) await this.live?.refresh().catch(() => undefined); // the next poll may succeed
  }

  /** Stops the active stream, or starts one with the form's values. */
  async toggleStream(): Promise<void> {
    const { live } = this;
    if (!live) return;
    this.store.dispatch({ busy: true, error: '' });
    try {
      await (this.active ? live.stop() : this.startStream(live));
    } catch (e) {
      const { code } = failureOf(e);
      if (live === this.live) this.store.dispatch({ error: code === 'conflict' || code === 'unavailable' ? new TranslatedError(this.t(`stream.${code}`)) : code });
    }
    if (live === this.live) this.store.dispatch({ busy: false });
  }

  private async startStream(live: LiveStream): Promise<void> {
    const { app, destination } = this;
    if (!destination) return;
    const { key, layout } = this.store.get();
    const protection = findProtection(app.state, destination);
    const choice = { destination, key: destination.needsKey ? key.trim() : '', layout, encrypted: protection === 'encrypted' };
    if (choice.encrypted) return live.start(choice);
    const { sendConsent } = app.room;
    if (!await sendConsent.confirmFallback('whep', undefined, protection === 'fallback' ? this.t('stream.unapproved') : '')) return;
    try {
      const { guard } = app.state;
      if (guard && !guard.viewers) {
        await app.room.ask('guard', { guard: { ...guard, viewers: true } });
        this.allowedViewers = true;
      }
      await live.start(choice);
    } catch (e) {
      sendConsent.cancelFallback('whep');
      this.restoreGuard();
      throw e;
    }
  }

  private async followMeeting(state: State): Promise<void> {
    if (state.screen !== 'meeting') return this.detachStream();
    if (this.participant === state.me || !mayControlStream(state)) return;
    this.participant = state.me;
    const modules = await Promise.all([import('./livestream'), import('../../../ui/text/dialogs')]).catch(() => null); // a guest's first load needs neither
    if (this.participant !== state.me) return;
    if (!modules) return showToast(t('stream.notLoaded'), 'danger');
    this.t = modules[1].t;
    this.live ??= this.attachStream(modules[0]);
    void this.live.restore();
    void this.refreshStatus();
  }

  private attachStream({ LiveStream, isStreamPresent, watchMs }: typeof import('./livestream')): LiveStream {
    const { app } = this;
    const live: LiveStream = new LiveStream({
      state: () => app.state,
      sendAsHost: (send) => sendWithHostToken(app.state.room, send),
      consent: (granted) => app.room.consentToStreaming(granted),
      seal: (participant, purpose, secret) => app.room.sealForConnector(participant, purpose, secret),
      changed: () => {
        if (live !== this.live) return;
        const { awaited, status: { destinations } } = live;
        const stream = live.status.stream ?? (awaited ? { destination: awaited, state: 'starting' } : undefined);
        this.store.dispatch({ stream, ...(destinations.length > 0 && { destinations }) });
        this.reportInterruption(live);
      },
      ended: () => this.restoreGuard(),
      failed: (why) => this.reportFailure(why),
    });
    // Every host monitors the stream, not only the one who has started it.
    this.watchTimer = setInterval(() => {
      const running = isStreamPresent(app.state) || live.awaited !== '';
      if (running && mayControlStream(app.state)) void this.refreshStatus();
      this.reportInterruption(live);
    }, watchMs);
    return live;
  }

  private detachStream(): void {
    this.participant = '';
    if (!this.live) return;
    clearInterval(this.watchTimer);
    this.live.close();
    this.live = null;
    this.allowedViewers = false;
    this.store.dispatch(initialState);
  }

  private restoreGuard(): void {
    if (this.allowedViewers) refuseUnencrypted(this.app.room, this.app.store, 'viewers').catch(() => undefined); // the session has ended
    this.allowedViewers = false;
  }

  private reportInterruption(live: LiveStream): void {
    this.app.store.dispatch({ type: 'interruptedStream', destination: this.app.state.role === 'host' ? live.interrupted : '' });
  }

  private reportFailure(why: Parameters<StreamHooks['failed']>[0]): void {
    const text = why === 'failed' ? this.describeStream() : this.t(`stream.${why}`);
    if (!text) return;
    if (this.app.state.dialog !== 'stream') this.app.notice(text, 'warn');
    else if (why !== 'failed') this.store.dispatch({ error: new TranslatedError(text) }); // the dialog shows a failed status already
  }
}
