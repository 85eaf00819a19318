// What is in the air above the stage for a moment: reactions, and what is said, in writing.

import { raw, t } from '../../../ui/i18n';
import type { Caption, State } from '../../../lib/meeting/state';
import { h, setChildren, setText } from '../../../ui/dom';
import type { View } from '../../../ui/view';

const lines = 2; // of captions; who reads more than that does not see the speaker

export function airView(): View {
  const faces = h('div', { class: 'reactions' });
  faces.setAttribute('aria-hidden', 'true'); // one does not hear others nod
  const captions = h('div', { class: 'captions', role: 'region', label: t('captions.title'), hidden: true });
  const known = new Map<number | string, HTMLElement>();

  const name = (s: State, id: string) => s.people.find((p) => p.id === id)?.name ?? '';
  const row = (s: State, c: Caption): HTMLElement => {
    const key = `${c.from} ${c.passage}`;
    const element = known.get(key) ?? h('p', {}, h('b', {}), h('bdi', {}));
    known.set(key, element);
    element.lang = c.language;
    setText(element.firstElementChild!, raw(name(s, c.speaker)));
    setText(element.lastElementChild!, raw(c.text));
    return element;
  };

  return {
    element: h('div', { class: 'air' }, faces, captions),
    update(s) {
      const shown = new Set<number | string>([...s.reactions.map((r) => r.id), ...s.captions.map((c) => `${c.from} ${c.passage}`)]);
      for (const key of known.keys()) if (!shown.has(key)) known.delete(key);
      setChildren(faces, s.reactions.map(({ id, participant, emoji }) => {
        const face = known.get(id) ?? h('div', { class: 'reaction' }, h('span', {}, raw(emoji)), h('bdi', {}, participant === s.me ? t('chat.you') : raw(name(s, participant))));
        known.set(id, face);
        return face;
      }));
      captions.hidden = s.captionsIn === '' || s.captions.length === 0;
      setChildren(captions, s.captions.slice(-lines).map((c) => row(s, c)));
    },
  };
}
