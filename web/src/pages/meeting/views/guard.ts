// Guarded rooms: why a client without encryption waits, and the streams that a host allows.

import { failureOf } from '../../../lib/api';
import type { App } from '../app';
import { allowUnencrypted, isGuarding, refuseUnencrypted } from '../guard';
import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { State } from '../../../lib/meeting/state';
import { h, setText } from '../../../ui/dom';
import type { View } from '../../../ui/view';

/** Why the user waits; null unless it is for lack of encryption. */
export function describeUnencryptedWait({ lobby, unencryptedWait }: State): Text | null {
  return lobby && unencryptedWait ? t(`guard.wait.${unencryptedWait}`) : null;
}

/** On the preview page: that reason, and for a host the choice to join anyway. */
export function unencryptedWaitView(app: App): View {
  const reason = h('p', { class: 'help', role: 'status' });
  const join = h('button', { class: 'button', type: 'button', data: { action: 'join-unencrypted' }, on: { click: () => app.room.joinUnencrypted() } }, t('guard.join'));
  const element = h('div', { class: 'stack tight unencrypted-wait', hidden: true }, reason, join);
  return {
    element,
    update(s) {
      const text = describeUnencryptedWait(s);
      element.hidden = !text;
      if (text) setText(reason, text);
      join.hidden = s.unencryptedWait !== 'host';
    },
  };
}

/** In the encryption dialog, for hosts: the unencrypted streams that the meeting accepts. */
export function streamPermissions(app: App): View {
  const switches = (['publishers', 'viewers'] as const).map((kind) => {
    const toggle = async () => {
      const change = input.checked ? allowUnencrypted : refuseUnencrypted;
      input.checked = !input.checked; // until the server confirms
      await change(app.room, app.store, kind).catch((e: unknown) => app.problem(failureOf(e).problem));
    };
    const input = h('input', { type: 'checkbox', data: { allow: kind }, on: { change: () => void toggle() } });
    return { kind, input, label: h('label', {}, input, h('span', {}, t(`guard.allow.${kind}`))) };
  });
  const element = h('section', { class: 'stream-permissions', hidden: true },
    h('h3', {}, t('guard.allow')), ...switches.map(({ label }) => label), h('p', { class: 'help' }, t('guard.allow.help')));
  return {
    element,
    update(s) {
      element.hidden = s.role !== 'host' || !isGuarding(s);
      for (const { kind, input } of switches) input.checked = !!s.guard?.[kind];
    },
  };
}
