// Small parts that several screens use.

import type { App } from '../pages/meeting/app';
import { errorText, language, languages, raw, t } from './i18n';
import type { Language, Text } from './i18n';
import type { Devices } from '../lib/meeting/media';
import { preference } from '../lib/settings';
import type { State } from '../lib/meeting/state';
import { h, setText } from './dom';
import { icon, logo } from './icons';
import type { Icon } from './icons';

/** What the head of a page does. */
type Head = Pick<App, 'goHome' | 'setLanguage'>;

/** The head of the pages outside a meeting, with what belongs in its corner. */
export function pageHead(app: Head, corner: HTMLElement | null = null): HTMLElement {
  return h('header', { class: 'head' },
    h('a', { class: 'brand', href: '/', label: t('app.name'), on: { click: (e) => { e.preventDefault(); app.goHome(); } } },
      logo(), h('span', { class: 'brand-name' }, t('app.name'))),
    h('div', { class: 'head-end' }, languageChoice(app), corner));
}

export function languageChoice(app: Head): HTMLElement {
  const choice = h('select', {
    class: 'select quiet', label: t('app.language'), data: { action: 'language' },
    on: { change: () => app.setLanguage(choice.value as Language) },
  }, ...(Object.keys(languages) as Language[]).map((l) => h('option', { value: l }, raw(languages[l]))));
  choice.value = language();
  return h('span', { class: 'select-box' }, icon('globe'), choice);
}

/** The head of a panel beside the stage. */
export function panelHead(title: Text, close: () => void): HTMLElement {
  return h('header', {}, h('h2', {}, title),
    h('button', { class: 'plain', type: 'button', label: t('control.close'), title: t('control.close'), on: { click: close } }, icon('close')));
}

/** One of a few, all of them seen. */
export function choice<T extends string>(name: string, label: Text, options: readonly [value: T, label: Text][], chosen: T, choose: (value: T) => void): HTMLElement {
  const group = h('div', { class: 'choice', role: 'radiogroup', label }, ...options.map(([value, text]) =>
    h('label', {}, h('input', { type: 'radio', name, value, checked: value === chosen, on: { change: () => choose(value) } }), text)));
  return h('div', { class: 'field' }, h('span', { class: 'label' }, label), group);
}

/** Plays a chime through the chosen speaker. */
export function speakerTest(app: App): HTMLElement {
  const words = h('span', {}, t('device.test'));
  const button = h('button', {
    class: 'button small', type: 'button', data: { action: 'test-speaker' },
    on: {
      click: () => {
        button.disabled = true;
        setText(words, t('device.testing'));
        void app.testSpeaker().then(() => {
          button.disabled = false;
          setText(words, t('device.test'));
        });
      },
    },
  }, icon('play'), words);
  return button;
}

export function initials(name: string): Text {
  const words = name.trim().split(/\s+/).filter(Boolean);
  const first = [...(words[0] ?? '')][0] ?? '';
  const last = words.length > 1 ? ([...(words[words.length - 1] ?? '')][0] ?? '') : '';
  // Two letters of an alphabet are initials; one Chinese character already says more than two would.
  const alphabet = /\p{Script=Latin}|\p{Script=Cyrillic}|\p{Script=Greek}/u;
  return raw((alphabet.test(first) && alphabet.test(last) ? first + last : first).toUpperCase());
}

/** A hue that stays with a name. */
export function hue(name: string): number {
  let sum = 0x811c9dc5;
  for (const c of name) sum = Math.imul(sum ^ (c.codePointAt(0) ?? 0), 0x01000193);
  sum ^= sum >>> 15; // alike names differ in the low bits only
  return ((sum >>> 0) % 12) * 30;
}

export function avatar(name: string): HTMLElement {
  const element = h('span', { class: 'avatar' }, initials(name));
  element.setAttribute('aria-hidden', 'true');
  element.style.setProperty('--hue', String(hue(name)));
  return element;
}

/** An error with its hint, or nothing. With again, there is a button to try it. */
export function problemBox(again?: () => void): { element: HTMLElement; show(code: string): void; say(message: Text | null, hint?: Text): void } {
  const message = h('strong');
  const hint = h('span');
  const element = h('div', { class: 'problem', role: 'alert', hidden: true }, icon('warning'), h('div', {}, message, hint),
    again !== undefined && h('button', { class: 'button small', type: 'button', data: { action: 'retry' }, on: { click: again } }, t('over.retry')));
  const say = (text: Text | null, more?: Text) => {
    element.hidden = text === null;
    setText(message, text ?? raw(''));
    setText(hint, more ?? raw(''));
    hint.hidden = !more;
  };
  return {
    element,
    say,
    show(code) {
      if (!code) return say(null);
      const text = errorText(code);
      say(text.message, text.hint);
    },
  };
}

/** Asks for the owner's token, where the server lets nobody else open meetings. */
export function ownerField(place: string): { element: HTMLElement; value(): string; update(s: State): void } {
  const id = `${place}-owner`;
  const input = h('input', { class: 'input', id, type: 'password', autocomplete: 'off' });
  const element = h('div', { class: 'field', hidden: true }, h('label', { for: id }, t('start.owner')), input, h('p', { class: 'help' }, t('start.owner.help')));
  return { element, value: () => input.value.trim(), update: (s) => { element.hidden = !s.needsOwner; } };
}

/** A choice among the devices of one kind. */
export function deviceChoice(app: App, kind: keyof Devices, glyph: Icon, place: string): { element: HTMLElement; update(s: State): void } {
  const id = `${place}-${kind}`;
  const name = t(`device.${kind}`);
  const select = h('select', { class: 'select', id, data: { device: kind }, on: { change: () => void app.chooseDevice(kind, select.value) } });
  const element = h('div', { class: 'field' },
    h('label', { for: id }, name),
    h('span', { class: 'select-box' }, icon(glyph), select));
  let shown: unknown = null;
  return {
    element,
    update(s) {
      if (shown === s.devices) return;
      shown = s.devices;
      const list = s.devices[kind];
      // What is open counts, then what was wished.
      const open = kind === 'speaker' ? '' : app.media.device(kind);
      const wish = open || preference(kind);
      const options = list.map((d, i) =>
        h('option', { value: d.id }, d.label ? raw(d.label) : t('device.unnamed', { kind: name, number: i + 1 })));
      if (list.length === 0) options.push(h('option', { value: '' }, t('device.none')));
      else if (!open && !list.some((d) => d.id === 'default')) options.unshift(h('option', { value: '' }, t('device.default')));
      select.replaceChildren(...options);
      select.disabled = list.length === 0;
      select.value = list.some((d) => d.id === wish) ? wish : (options[0]?.value ?? '');
    },
  };
}
