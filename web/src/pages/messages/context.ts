// What the views of the messages page share.

import { failureOf } from '../../lib/api';
import type { App } from '../meeting/app';
import type { Text } from '../../ui/i18n';
import { describeError } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import { icon } from '../../ui/icons';
import type { Icon } from '../../ui/icons';
import type { MessagingClient } from '../../lib/messaging/client';

export interface Context {
  readonly app: App;
  readonly client: MessagingClient;
  /** Schedules an `update` of all views. */
  redraw(): void;
}

/** An element that follows the client's state. `update` runs on every change, so it must be cheap. */
export interface Part {
  readonly element: HTMLElement;
  update(): void;
  close?(): void;
}

/** `message` is the sequence number to open the space or the thread at. */
export function pathOfSpace(space: string, thread = 0, message = 0): string {
  const query = [thread && `thread=${thread}`, message && `message=${message}`].filter(Boolean).join('&');
  return `/messages/${space}${query && `?${query}`}`;
}

/** Waits for a user's action, shows a notice if it fails, and reports whether it succeeded. */
export function perform({ app }: Context, action: Promise<unknown>): Promise<boolean> {
  return action.then(() => true, (e: unknown) => {
    app.notice(describeError(failureOf(e).code), 'warn');
    return false;
  });
}

/** Returns a function that calls `draw` only when its arguments differ from the previous ones. */
export function onChange<A extends unknown[]>(draw: (...values: A) => void): (...values: A) => void {
  let drawn: A | null = null;
  return (...values) => {
    if (drawn?.every((value, i) => value === values[i])) return;
    drawn = values;
    draw(...values);
  };
}

/** Keeps one part for each key of a list, and closes those that have left it. */
export class PartCache<P extends Part> {
  private parts = new Map<string, P>();

  sync<T>(items: readonly T[], keyOf: (item: T) => string, create: (item: T) => P): P[] {
    const before = this.parts;
    this.parts = new Map(items.map((item) => [keyOf(item), before.get(keyOf(item)) ?? create(item)]));
    for (const [key, part] of before) if (!this.parts.has(key)) part.close?.();
    for (const part of this.parts.values()) part.update();
    return [...this.parts.values()];
  }
}

export function iconButton(glyph: Icon, label: Text, action: string, click?: () => void): HTMLButtonElement {
  return h('button', { class: 'plain', type: 'button', label, title: label, data: { action }, on: click ? { click } : {} }, icon(glyph));
}

export function textButton(label: Text, action: string, click: () => void, style = 'small'): HTMLButtonElement {
  return h('button', { class: `button ${style}`, type: 'button', data: { action }, on: { click } }, label);
}

/** Safari ends a composition before the keydown that confirms it, and marks that key only by 229. */
export const isComposing = (e: KeyboardEvent): boolean => e.isComposing || e.keyCode === 229;

export const hasTouchKeyboard = (): boolean => matchMedia('(hover: none) and (pointer: coarse)').matches;
