// The telephone line of the signed-in account: places, answers and declines its calls.

import { activityIntervalMs } from '../../../lib/account/idle';
import { keepAwake } from '../../../lib/meeting/wake';
import type { MessagingClient } from '../../../lib/messaging/client';
import { closeDialog } from '../../../ui/components/dialog';
import { Signal } from '../../../ui/signal';
import { d } from '../../../ui/text/dialpad';
import { confirmLeaving } from '../../meeting/leave/confirmleaving';
import { openRecords } from '../../offline/records';
import type { Shell } from '../shell';
import { TelephoneCall } from './call';
import type { CallOptions } from './call';
import { classifyEmergency } from './emergencynumber';
import { CallHistory } from './history';
import type { CallRecord } from './history';
import { parseDialString } from './number';

export interface LineInfo {
  readonly extension?: string;
  readonly number?: string;
  readonly emergency?: boolean;
  readonly emergencyPattern?: string;
  readonly emergencyPass?: string;
}

/** How long a call stays on the screen after a normal end. A failure stays until it is dismissed. */
const lingerMs = 2000;
const passRenewalMs = 3_600_000;
const recordName = 'line';

const lines = new WeakMap<MessagingClient, Line>();

export function getLine(client: MessagingClient): Line {
  const line = lines.get(client);
  if (!line) throw new Error('telephone: the service has not been started');
  return line;
}

export class Line {
  readonly history: CallHistory;
  readonly info = new Signal<LineInfo>({});
  /** The calls of this tab. All but one are held or over. */
  readonly calls = new Signal<readonly TelephoneCall[]>([]);
  private readonly app: Shell;
  private readonly client: MessagingClient;
  private readonly dismissed = new Set<string>();

  constructor(app: Shell, client: MessagingClient, signal: AbortSignal) {
    this.app = app;
    this.client = client;
    this.history = new CallHistory(client, signal);
    lines.set(client, this);
    signal.addEventListener('abort', app.store.subscribe(({ screen }) => screen === 'meeting' && this.holdCalls()));
    signal.addEventListener('abort', () => this.calls.get().forEach((call) => call.end()));
    const renewal = setInterval(() => void this.refreshInfo(), passRenewalMs);
    signal.addEventListener('abort', () => clearInterval(renewal));
    void this.restoreInfo().then(() => this.refreshInfo());
  }

  /** The call that rings in this tab. Further ones follow it. */
  get incoming(): CallRecord | undefined {
    const ringing = this.history.records.filter(({ id, state }) => state === 'ringing' && !this.dismissed.has(id)).at(-1);
    return ringing && !this.client.statuses.isSilenced() ? ringing : undefined;
  }

  get isBusy(): boolean {
    return this.calls.get().some((call) => !call.isOver);
  }

  get hasActiveCall(): boolean {
    return this.calls.get().some((call) => !call.isOver && !call.state.get().held);
  }

  async refreshInfo(): Promise<void> {
    if (!this.app.account.allows('telephone') || !this.app.account.allows('meetings')) return this.info.set({});
    const info = await this.client.services.transport.call<LineInfo>('GET', '/phone').catch(() => undefined);
    if (!info) return this.restoreInfo();
    this.info.set(info);
    // The line is also empty while its gateway restarts, which must not cost the pass.
    if (info.extension) await openRecords(this.app.account).write(recordName, JSON.stringify(info)).catch(() => undefined);
  }

  async dial(text: string, consultsFor?: TelephoneCall): Promise<void> {
    const { number, keys } = parseDialString(text);
    if (!number || !await this.mayLeaveMeeting()) return;
    const request = { number, beside: consultsFor?.id };
    const emergency = classifyEmergency(number, this.info.get().emergencyPattern, navigator.languages);
    this.addCall({ party: { number }, keys, consultsFor, emergency, emergencyPass: emergency && this.info.get().emergencyPass })
      .connect(async () => (await this.client.services.transport.call<CallRecord>('POST', '/phone/calls', request)).id);
  }

  /** The prompt has said that answering leaves the current meeting. */
  answer(record: CallRecord): void {
    this.silence(record);
    this.addCall({ party: record, isIncoming: true }).connect(async () => record.id);
  }

  /** Answers a call whose prompt is not shown. */
  async pickUp(record: CallRecord): Promise<void> {
    if (await this.mayLeaveMeeting()) this.answer(record);
  }

  decline(record: CallRecord): void {
    this.silence(record);
    this.history.change(record.id, 'decline');
  }

  /** Stops the ringing in this tab, and does not tell the caller. */
  silence({ id }: CallRecord): void {
    this.dismissed.add(id);
    this.client.services.changed();
  }

  async resume(call: TelephoneCall): Promise<void> {
    const unsubscribe = call.state.subscribe(() => call.isOver && closeDialog());
    if (!await this.mayLeaveMeeting().finally(unsubscribe)) return;
    this.releaseMicrophone();
    call.setHeld(false);
  }

  removeCall(call: TelephoneCall): void {
    this.calls.set(this.calls.get().filter((other) => other !== call));
  }

  /** Keeps the dial pad, and so emergency calls, in a page that is loaded during an outage. */
  private async restoreInfo(): Promise<void> {
    const saved = await openRecords(this.app.account).read(recordName).then((text) => JSON.parse(text || '{}') as LineInfo).catch((): LineInfo => ({}));
    if (saved.emergencyPass && !this.info.get().extension) this.info.set(saved);
  }

  private async mayLeaveMeeting(): Promise<boolean> {
    return this.app.state.screen !== 'meeting' || confirmLeaving('switch', d('leavesMeeting'));
  }

  private holdCalls(): void {
    for (const call of this.calls.get()) if (!call.isOver) call.holdOrCancel();
  }

  private releaseMicrophone(): void {
    if (this.app.state.screen === 'meeting') this.app.leave();
    this.holdCalls();
  }

  private addCall(options: CallOptions): TelephoneCall {
    this.releaseMicrophone();
    const call = new TelephoneCall(this.app, options);
    const activity = setInterval(() => this.app.account.active(), activityIntervalMs); // defers the application lock
    call.state.subscribe(() => {
      keepAwake(this.isBusy, 'call');
      this.client.services.changed();
      if (!call.isOver) return;
      clearInterval(activity);
      const { connectedAt } = call.state.get();
      if (connectedAt && call.hasRoom) this.history.change(call.id, 'end', Math.max(1, Math.round((Date.now() - connectedAt) / 1000)), call.transferredNumber);
      if (call.hasFailed) void this.refreshInfo();
      else setTimeout(() => this.removeCall(call), lingerMs);
    });
    this.calls.set([...this.calls.get().filter((other) => !other.isOver), call]);
    this.client.services.changed();
    return call;
  }
}
