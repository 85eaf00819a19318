// Turns a recognizer's results into caption requests of limited size and rate.

import { sanitize } from '../e2ee/format';

const interimIntervalMs = 330;

export interface PassageUpdate { readonly passage: string; readonly text: string; readonly final: boolean; readonly ageMs: number }

/** Cuts a text into pieces of at most 200 code points, after a space or an ideographic mark if there is one. */
function splitText(text: string): string[] {
  const pieces = sanitize(text).replace(/\s+/g, ' ').trim().match(/.{1,200}$|.{100,199}[ \u3001\u3002]|.{200}/gu) ?? [];
  return pieces.map((piece) => piece.trim());
}

export class PassageWriter {
  private readonly send: (update: PassageUpdate) => void;
  private utterance = crypto.randomUUID();
  private pieces: string[] = [];
  private startTimes: number[] = [];
  private sent: string[] = [];
  private throttle: ReturnType<typeof setTimeout> | undefined;

  constructor(send: (update: PassageUpdate) => void) {
    this.send = send;
  }

  /** Takes the whole text of the current utterance. */
  write(text: string, final: boolean): void {
    this.pieces = splitText(text);
    this.startTimes = this.pieces.map((_, i) => this.startTimes[i] ?? performance.now());
    if (final) this.finish();
    else if (this.throttle === undefined) this.sendInterim();
  }

  /** Makes the text so far final. */
  finish(): void {
    clearTimeout(this.throttle);
    this.pieces.forEach((_, i) => this.sendPiece(i, true));
    this.throttle = undefined;
    this.utterance = crypto.randomUUID();
    [this.pieces, this.startTimes, this.sent] = [[], [], []];
  }

  private sendInterim(): void {
    const changed = [...this.pieces.keys()].slice(-2).filter((i) => this.pieces[i] !== this.sent[i]);
    for (const i of changed) this.sendPiece(i, false);
    this.sent = this.pieces;
    this.throttle = changed.length > 0 ? setTimeout(() => this.sendInterim(), interimIntervalMs) : undefined;
  }

  private sendPiece(i: number, final: boolean): void {
    this.send({ passage: `${this.utterance}.${i}`, text: this.pieces[i]!, final, ageMs: Math.round(performance.now() - this.startTimes[i]!) });
  }
}
