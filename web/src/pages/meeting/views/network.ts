// The connection in figures and in words: one click away for whoever has to say
// what is wrong with it.

import type { App } from '../app';
import { amount, raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { lineOf, verdictOf } from '../../../lib/meeting/network';
import type { Line, Stats, Stream } from '../../../lib/meeting/network';
import { trace } from '../../../lib/trace';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { View } from '../../../ui/view';

const everyMs = 2000;
const looks = { good: ['check', ''], slow: ['signalFair', 'fair'], lossUp: ['signalFair', 'fair'], lossDown: ['signalFair', 'fair'], none: ['warning', 'poor'] } as const;

export function networkView(app: App): View {
  const verdict = h('div', { class: 'verdict', role: 'status' });
  const figures = h('dl', { class: 'figures' });
  const path = h('p', { class: 'help' });
  const rows = h('tbody');
  const table = h('table', {},
    h('thead', {}, h('tr', {}, ...(['network.stream', 'network.codec', 'network.picture', 'network.rate', 'network.loss'] as const).map((key) => h('th', { scope: 'col' }, t(key))))),
    rows);
  const streams = h('div', { class: 'streams', role: 'region', label: t('network.streams'), tabIndex: 0 }, table);
  const frame = dialog('network', t('network.title'), () => app.dialog(''), verdict, figures, path, streams);
  let before: Stats = [];
  let timer: ReturnType<typeof setInterval> | undefined;
  let said = '';

  const look = async () => {
    const pc = app.room.peer?.pc;
    const now: Stats = pc ? [...(await pc.getStats()).values()] : [];
    const line = lineOf(now, before);
    before = now;
    const what = verdictOf(line);
    if (said !== what) {
      said = what;
      const [glyph, look] = looks[what];
      verdict.className = `verdict ${look}`;
      verdict.replaceChildren(icon(glyph), h('span', {}, t(`network.verdict.${what}`)));
    }
    draw(line);
  };

  const figure = (label: Text, value: Text) => h('div', { class: 'figure' }, h('dt', {}, label), h('dd', {}, value));
  const draw = (line: Line) => {
    figures.replaceChildren(
      figure(t('network.rtt'), Number.isNaN(line.rttMs) ? raw('–') : t('network.ms', { count: Math.round(line.rttMs) })),
      figure(t('network.down'), rate(line.receivedKbps)), figure(t('network.up'), rate(line.sentKbps)),
      figure(t('network.loss.down'), percent(line.lossDown)), figure(t('network.loss.up'), percent(line.lossUp)));
    path.hidden = !line.connected;
    setText(path, t(`network.path.${line.path}`, { local: line.local || '–', remote: line.remote || '–' }));
    streams.hidden = line.streams.length === 0;
    rows.replaceChildren(...line.streams.map((s) => h('tr', {},
      h('th', { scope: 'row' }, name(s)),
      h('td', {}, raw(s.codec)),
      h('td', {}, s.width ? raw(`${s.width}×${s.height} · ${s.fps}`) : raw('–')),
      h('td', {}, rate(s.kbps)), h('td', {}, percent(s.loss)))));
  };

  const name = (s: Stream): Text => {
    const { people, slots, me } = app.state;
    const slot = slots.find((one) => one.mid === s.mid);
    const who = s.out ? people.find((p) => p.id === me) : people.find((p) => p.id === slot?.participant);
    const what = t(s.audio ? 'network.sound' : 'network.image');
    return who ? t('network.whose', { name: who.name, what }) : what;
  };

  return {
    element: frame.element,
    update(s) {
      const open = s.dialog === 'network';
      frame.show(open);
      if (!open) {
        clearInterval(timer);
        timer = undefined;
      } else if (!timer) {
        before = [];
        const again = () => void look().catch((e: unknown) => trace('no statistics', String(e)));
        timer = setInterval(again, everyMs);
        again();
      }
    },
    close: () => clearInterval(timer),
  };
}

function rate(kbps: number): Text {
  return kbps >= 1000 ? t('network.mbps', { count: amount(kbps / 1000, 1) }) : t('network.kbps', { count: amount(kbps, 0) });
}

function percent(share: number): Text {
  return raw(`${amount(share * 100, share > 0 && share < 0.1 ? 1 : 0)} %`);
}
