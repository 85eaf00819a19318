// The lock on the stage, and the banners about a fallback and about alarms.

import type { App } from '../app';
import { isRecorder, isTelephone } from '../../../lib/e2ee/status';
import type { EncryptionStatus, GroupMember } from '../../../lib/e2ee/status';
import { raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { h, setAttribute, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { Icon } from '../../../ui/icons';
import type { View } from '../../../ui/view';

type Protection = 'starting' | 'encrypted' | 'connector' | 'fallback' | 'alarm';

const glyphs: Record<Protection, Icon> = { starting: 'clock', encrypted: 'lock', connector: 'lockConnector', fallback: 'unlock', alarm: 'warning' };

const isOtherService = (member: GroupMember) => member.connector !== undefined && !isRecorder(member) && !isTelephone(member);

/** The state in one word, with its icon and its title. */
export function summarize({ mode, alarms, paused, keyHolders }: EncryptionStatus): { protection: Protection; glyph: Icon; title: Text } {
  let protection: Protection = mode === 'unsupported' ? 'fallback' : mode;
  if (mode === 'encrypted' && keyHolders.some((member) => member.connector)) protection = 'connector';
  if (alarms.length > 0 || paused) protection = 'alarm';
  if (protection === 'connector' && keyHolders.some(isOtherService)) return { protection, glyph: glyphs[protection], title: t('holder.state.service') };
  const callers = keyHolders.some(isRecorder) ? 'connectors' : 'telephone';
  return { protection, glyph: glyphs[protection], title: t(`e2ee.state.${protection === 'connector' && keyHolders.some(isTelephone) ? callers : protection}`) };
}

/** What the state means. */
export function explain(status: EncryptionStatus): Text[] {
  const { protection } = summarize(status);
  if (protection !== 'connector') return [t(`e2ee.explain.${protection}`)];
  const explanations = [[isRecorder, 'e2ee.explain.connector'], [isTelephone, 'e2ee.explain.telephone'], [isOtherService, 'holder.explain.service']] as const;
  return explanations.filter(([applies]) => status.keyHolders.some(applies)).map(([, key]) => t(key));
}

/** Why the meeting is not end-to-end encrypted, one sentence a cause. */
export function describeCauses({ mode, causes }: EncryptionStatus): Text[] {
  if (mode === 'unsupported') return [t('e2ee.cause.browser')];
  return causes.map(({ kind, name = '' }) => t(`e2ee.cause.${kind}`, { name }));
}

export function describeAlarms({ alarms, paused, keyHolders }: EncryptionStatus): Text[] {
  const texts = alarms.map(({ kind, name }) => t(`e2ee.alarm.${kind}`, { name: name || t('e2ee.alarm.unknown') }));
  return paused ? [...texts, t(keyHolders.some((holder) => holder.presence === 'unlisted') ? 'e2ee.paused' : 'certificate.paused')] : texts;
}

export function lockButton(app: App): View {
  const element = h('button', { class: 'lock', type: 'button', data: { action: 'encryption' }, on: { click: () => app.dialog('encryption') } });
  let drawn = '';
  return {
    element,
    update({ encryption }) {
      const { protection, glyph, title } = summarize(encryption);
      if (title === drawn) return;
      drawn = title;
      element.dataset['protection'] = protection;
      element.replaceChildren(icon(glyph));
      setAttribute(element, 'title', title);
      setAttribute(element, 'aria-label', title);
    },
  };
}

/** A dismissed fallback is shown again when its causes change. */
export function encryptionStrip(app: App): View {
  const title = h('strong');
  const words = h('bdi');
  let shown = '';
  let dismissed = '';
  const dismiss = () => {
    if (app.state.encryption.alarms.length === 0) dismissed = shown;
    app.store.dispatch({ type: 'encryption', update: { set: { alarms: [] } } });
  };
  const close = h('button', { class: 'plain', type: 'button', label: t('control.close'), title: t('control.close'), data: { action: 'dismiss' }, on: { click: dismiss } }, icon('close'));
  const element = h('div', { class: 'strip encryption', hidden: true }, icon('warning'), h('span', { role: 'alert' }, title, raw(' '), words),
    h('button', { class: 'button small', type: 'button', data: { action: 'encryption-details' }, on: { click: () => app.dialog('encryption') } }, t('e2ee.details')),
    close);
  return {
    element,
    update({ encryption }) {
      const summary = summarize(encryption);
      const texts = summary.protection === 'alarm' ? describeAlarms(encryption).slice(-2) : describeCauses(encryption).slice(0, 2);
      shown = texts.join(' ');
      if (encryption.mode === 'encrypted') dismissed = '';
      element.hidden = shown === '' || shown === dismissed;
      element.dataset['protection'] = summary.protection;
      close.hidden = encryption.paused;
      setText(title, element.hidden ? raw('') : summary.title);
      setText(words, raw(element.hidden ? '' : shown));
    },
  };
}
