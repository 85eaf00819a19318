// Starts the captions connector for a host, and starts another when it is lost. No node can do that,
// because only a host's client can give a connector the meeting's keys.

import { base64url } from '../../../lib/account/bytes';
import { failureOf } from '../../../lib/api';
import type { Room } from '../../../lib/meeting/room';
import type { State } from '../../../lib/meeting/state';
import type { Participant } from '../../../lib/wire';

const checkIntervalMs = 1000;
/** How long a connector may be disconnected, and how long a new one may take to join. */
const absenceMs = 3000;
const joinMs = 20_000;
/** How long captions may be absent before a new start would surprise the meeting. */
const giveUpMs = 120_000;

export interface KeeperContext {
  readonly state: Pick<State, 'people' | 'screen' | 'room' | 'role' | 'link' | 'breakout'>;
  readonly room: Pick<Room, 'ask'>;
}

export const findConnector = ({ people }: Pick<State, 'people'>): Participant | undefined => people.find((p) => p.connector === 'captions');

export class ConnectorKeeper {
  private readonly app: KeeperContext;
  private readonly reportLoss: () => void;
  private timer: ReturnType<typeof setInterval> | undefined;
  private seenAt = 0;
  private restartAt = 0;

  constructor(app: KeeperContext, reportLoss: () => void) {
    this.app = app;
    this.reportLoss = reportLoss;
  }

  async startConnector(language: string): Promise<void> {
    const { room } = this.app.state;
    await this.requestConnector(language, false);
    this.seenAt = Date.now();
    clearInterval(this.timer);
    this.timer = setInterval(() => this.checkConnector(room, language), checkIntervalMs);
  }

  async stopConnector(participant: string): Promise<void> {
    clearInterval(this.timer);
    await this.app.room.ask('moderate', { action: 'remove', participant });
  }

  private async requestConnector(language: string, resume: boolean): Promise<void> {
    this.restartAt = Date.now() + joinMs;
    await this.app.room.ask('captioner.start', { language, resume, admission: base64url(crypto.getRandomValues(new Uint8Array(12))) });
  }

  private checkConnector(room: string, language: string): void {
    const { app: { state }, timer } = this;
    const now = Date.now();
    if (state.screen !== 'meeting' || state.room !== room || state.role !== 'host') {
      clearInterval(timer);
    } else if (findConnector(state)?.connected || state.breakout !== '') { // a breakout room's roster does not list it
      this.seenAt = now;
      this.restartAt = now + absenceMs;
    } else if (now - this.seenAt > giveUpMs) {
      clearInterval(timer);
      this.reportLoss();
    } else if (state.link === 'open' && now >= this.restartAt) {
      this.requestConnector(language, true).catch((e: unknown) => {
        this.restartAt = Date.now() + Math.max(absenceMs, (now - this.seenAt) / 4);
        if (failureOf(e).code === 'conflict') clearInterval(timer); // a host has stopped it
      });
    }
  }
}
