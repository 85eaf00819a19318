// An application's recording of an encrypted meeting: the host gives the recorder the key of the video.

import { Failure, failureOf } from '../../src/lib/api';
import { isRecorder } from '../../src/lib/e2ee/status';
import type { Room } from '../../src/lib/meeting/room';
import type { Action, State } from '../../src/lib/meeting/state';
import type { Store } from '../../src/lib/store';

const startTimeoutMs = 60_000;
const retryMs = 2000;
/** Failures of `record.key` that a repetition does not mend. */
const finalFailures: ReadonlySet<string> = new Set(['bad_request', 'forbidden', 'not_found', 'connector_uncertified']);

const absences: Readonly<Record<string, string>> = {
  off: 'the server has no recording connector; it needs the program sotto with recording.enabled',
  unapproved: 'the recording connector has not been approved; see `sotto kms approve`',
  unencrypted: 'the meeting is not end-to-end encrypted',
};

interface Attempt {
  readonly id: string;
  readonly fileKey: Uint8Array;
  /** The recorder that has the key, or is being given it. */
  connector: string;
  hasKey: boolean;
  hasStarted: boolean;
  resolve(): void;
  reject(error: unknown): void;
}

function parseRecordingKey(key: string): Pick<Attempt, 'id' | 'fileKey'> {
  const [, id, encoded] = /^rk_([0-9a-f-]{36})\.([\w-]{43})$/.exec(key) ?? [];
  if (!id || !encoded) throw new TypeError('the key must be one from createRecordingKey of the server entry');
  return { id, fileKey: Uint8Array.from(atob(encoded.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0)) };
}

export class Recording {
  private readonly store: Store<State, Action>;
  private readonly room: Room;
  private attempt: Attempt | null = null;

  constructor(store: Store<State, Action>, room: Room) {
    this.store = store;
    this.room = room;
    store.subscribe(() => this.followRecorder());
  }

  async start(key: string): Promise<void> {
    const parsed = parseRecordingKey(key);
    if (this.attempt) throw new Failure('conflict', 'this client is already recording');
    let timer: ReturnType<typeof setTimeout> | undefined;
    await new Promise<void>((resolve, reject) => {
      const attempt = this.attempt = { ...parsed, connector: '', hasKey: false, hasStarted: false, resolve, reject };
      timer = setTimeout(() => this.abandon(attempt, new Failure('unavailable', 'the recording did not start within a minute')), startTimeoutMs);
      this.room.startRecording(true).then((absence) => {
        if (absence) this.finish(attempt, new Failure('unavailable', absences[absence] ?? 'the recording connector does not respond'));
      }, (e: unknown) => this.finish(attempt, e));
    }).finally(() => clearTimeout(timer));
  }

  async stop(): Promise<void> {
    const attempt = this.attempt;
    await this.room.stopRecording();
    if (attempt) this.finish(attempt, new Failure('interrupted', 'the recording was stopped'));
  }

  // Each leaf of a recorder gets the key, because it may be another connector or a restarted one.
  private followRecorder(): void {
    const { me, screen, encryption, recording } = this.store.get();
    const kept = screen === 'meeting' && recording.active ? this.room.recordingKey : null; // from before a reload
    if (kept) this.attempt ??= { id: kept.id, fileKey: new Uint8Array(kept.fileKey), connector: '', hasKey: false, hasStarted: true, resolve() {}, reject() {} };
    const { attempt } = this;
    if (!attempt) return;
    if (screen !== 'meeting' || (attempt.hasStarted && !recording.active)) return this.finish(attempt, new Failure('interrupted', 'the recording has ended'));
    attempt.hasStarted = recording.active;
    if (attempt.hasStarted && attempt.hasKey) attempt.resolve();
    const connector = encryption.members.find((m) => isRecorder(m) && m.connector?.admittedBy === me)?.participant ?? '';
    if (connector === attempt.connector) return;
    attempt.connector = connector;
    if (connector) void this.deliverKey(attempt, connector);
  }

  private async deliverKey(attempt: Attempt, connector: string): Promise<void> {
    while (this.attempt === attempt && attempt.connector === connector) {
      try {
        await this.room.sendFileKey(connector, attempt.id, attempt.fileKey);
        attempt.hasKey = true;
        return this.followRecorder();
      } catch (e) {
        if (finalFailures.has(failureOf(e).code)) return this.abandon(attempt, e);
        await new Promise((resolve) => setTimeout(resolve, retryMs));
      }
    }
  }

  /** Stops a recording that would have no video. */
  private abandon(attempt: Attempt, error: unknown): void {
    if (this.attempt === attempt) this.room.stopRecording().catch(() => undefined); // it may not have started
    this.finish(attempt, error);
  }

  /** The error matters only if `start` has not resolved. */
  private finish(attempt: Attempt, error: unknown): void {
    if (this.attempt === attempt) this.attempt = this.room.recordingKey = null;
    attempt.fileKey.fill(0);
    attempt.reject(error);
  }
}
