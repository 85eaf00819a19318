// The host's Record button (docs/use/recording.md). A recording goes through the connector if it can,
// and ends end-to-end encryption only after the host has been told why and has agreed. A signed-in
// host gives the connector the key with which it encrypts the video.

import type { Bytes } from '../../../lib/account/bytes';
import { failureOf } from '../../../lib/api';
import { Signal } from '../../../ui/signal';
import type { ControllerContext } from '../context';
import { isRecorder } from '../../../lib/e2ee/status';
import { t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import { hostToken } from '../../../lib/hosttokens';
import type { State } from '../../../lib/meeting/state';
import { trace } from '../../../lib/trace';
import { hasViewerLink } from '../viewerlink';
import type { RecorderAbsence, RecordingEnd } from '../../../lib/wire';

const endedNotice: Record<RecordingEnd | 'interrupted', Key> = {
  stopped: 'notice.recording.stopped',
  full: 'notice.recording.full',
  failed: 'notice.recording.failed',
  interrupted: 'notice.recording.interrupted',
};

const retryKeyMs = 3000;
/** Failures of `record.key` that a repetition does not mend. */
const finalFailures: ReadonlySet<string> = new Set(['bad_request', 'forbidden', 'not_found', 'connector_uncertified']);

/** A recording through the connector that this client has started. */
interface OwnRecording {
  /** Its entry in the library; absent until one is requested, and for a host without an account. */
  entry?: Promise<{ id: string; fileKey: Bytes }> | undefined;
  /** A connector has accepted the file key. */
  hasVideo: boolean;
}

/** The running recording that this client has started, once a connector has its file key. */
export const ownRecording = new Signal<{ readonly id: string; readonly fileKey: Bytes } | null>(null);

export class Recorder {
  private readonly app: ControllerContext;
  private own: OwnRecording | null = null;
  private connector = ''; // the recorder that this client has added, while it has a leaf
  private sponsor = ''; // the host that has admitted the connector of the running recording
  private leaves = 0; // counts the changes of `connector`
  private delivery: Promise<void> = Promise.resolve(); // the latest attempt

  constructor(app: ControllerContext) {
    this.app = app;
    app.store.subscribe((s) => this.followConnector(s));
  }

  /** Starts or stops the recording, and tells the user of a failure. */
  async record(on: boolean): Promise<void> {
    const { app } = this;
    if (app.state.recordingBusy) return;
    app.store.dispatch({ type: 'recordingBusy', busy: true });
    await (on ? this.start() : this.delivery.then(() => app.room.stopRecording())).catch((e: unknown) => app.problem(failureOf(e).problem));
    app.store.dispatch({ type: 'recordingBusy', busy: false });
  }

  /** Tells the user that a recording has ended. */
  noteEnded(ended: RecordingEnd | 'interrupted' | '', starterRemoved = false): void {
    let key = endedNotice[ended || 'stopped'];
    if (starterRemoved) key = 'recorder.starterRemoved';
    else if (this.own && ended === 'failed') key = 'recorder.failed';
    else if (ended === 'failed' && this.sponsor) key = this.app.state.people.some((p) => p.id === this.sponsor) ? 'recorder.failed' : 'recorder.sponsorLeft';
    else if (this.own && ended === 'stopped') key = this.own.hasVideo ? 'recorder.saved.video' : 'recorder.saved.escrow';
    else if (ended === 'stopped' && hostToken(this.app.state.room)) key = 'notice.recording.saved';
    this.app.notice(t(key), ended === 'stopped' && !starterRemoved ? 'plain' : 'warn');
    this.sponsor = '';
    this.forget();
  }

  private async start(): Promise<void> {
    if (!this.connector) this.forget(); // one that ended before it started
    const declined = await this.app.room.startRecording(true);
    if (declined) await this.offerPlaintext(declined);
  }

  private async offerPlaintext(absence: RecorderAbsence): Promise<void> {
    const { app } = this;
    const { sendConsent } = app.room;
    const known = absence === 'off' || absence === 'unapproved' || absence === 'unencrypted';
    const reason = t(`recorder.absent.${known ? absence : 'unreachable'}`);
    if (app.state.encryption.pin !== '') return app.notice(t('recorder.required', { reason }), 'warn');
    if (hasViewerLink(app.state)) return app.notice(t('viewerLink.blocks.recording', { reason }), 'warn');
    if (!await sendConsent.confirmFallback('recording', undefined, reason)) return;
    await app.room.startRecording(false).catch((e: unknown) => {
      sendConsent.cancelFallback('recording');
      throw e;
    });
  }

  // Each leaf of a connector gets the key, because it may be another connector or a restarted one.
  private followConnector({ me, screen, encryption, recording }: State): void {
    if (screen !== 'meeting') this.forget();
    const sponsor = recording.active ? encryption.members.find(isRecorder)?.connector?.admittedBy : undefined;
    this.sponsor = screen !== 'meeting' || sponsor === me ? '' : sponsor ?? this.sponsor;
    const connector = encryption.members.find((m) => isRecorder(m) && m.connector?.admittedBy === me)?.participant ?? '';
    if (connector === this.connector) return;
    this.connector = connector;
    this.leaves++;
    if (!connector || screen !== 'meeting') return;
    const signedIn = Boolean(this.app.account.state.user);
    const kept = this.app.room.recordingKey; // from before a reload
    if (kept) this.own ??= { hasVideo: true, entry: Promise.resolve({ id: kept.id, fileKey: new Uint8Array(kept.fileKey) }) };
    if (!this.own && !signedIn) this.app.notice(t('recorder.guest'), 'warn');
    this.own ??= { hasVideo: false };
    if (signedIn || this.own.entry) this.delivery = this.deliverKey(this.own, connector, this.leaves);
  }

  private async deliverKey(own: OwnRecording, connector: string, leaf: number): Promise<void> {
    const { app } = this;
    const isCurrent = () => this.own === own && this.leaves === leaf;
    try {
      const { room } = app.state;
      own.entry ??= import('./register').then(({ registerRecording }) => registerRecording(app.account, room)).catch((e: unknown) => {
        own.entry = undefined;
        throw e;
      });
      const { id, fileKey } = await own.entry;
      if (!isCurrent()) return;
      await app.room.sendFileKey(connector, id, fileKey);
      own.hasVideo = true;
      if (this.own === own) ownRecording.set({ id, fileKey });
      if (isCurrent()) app.store.dispatch({ type: 'recordingLacksKey', lacks: false });
    } catch (e) {
      const { code } = failureOf(e);
      trace('file key not delivered', code);
      if (!isCurrent()) return;
      if (code !== 'conflict') app.store.dispatch({ type: 'recordingLacksKey', lacks: true }); // otherwise the connector is being replaced
      if (!finalFailures.has(code)) setTimeout(() => isCurrent() && void this.deliverKey(own, connector, leaf), retryKeyMs);
    }
  }

  /** Zeroizes the file key. The library has it under the account's KMS resource. */
  private forget(): void {
    if (!this.own) return;
    void this.own.entry?.then(({ fileKey }) => fileKey.fill(0), () => undefined);
    this.own = null;
    ownRecording.set(null);
    this.app.store.dispatch({ type: 'recordingLacksKey', lacks: false });
  }
}
