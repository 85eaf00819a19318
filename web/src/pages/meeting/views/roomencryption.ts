// The state of the room's encryption on the page before the meeting. Joining counts as consent to
// plaintext only if the user has had the words "not encrypted" on the screen.

import { failureOf, fetchRoomEncryption } from '../../../lib/api';
import type { App } from '../app';
import { wasEncrypted } from '../../../lib/e2ee/roommemory';
import { isWeaker, pinOfPolicy } from '../../../lib/e2ee/status';
import { findCapability } from '../../../lib/e2ee/support';
import { raw, t } from '../../../ui/i18n';
import type { Key } from '../../../ui/i18n';
import { trace } from '../../../lib/trace';
import type { FallbackKind, RoomEncryption } from '../../../lib/wire';
import { h, setText } from '../../../ui/dom';
import { icon } from '../../../ui/icons';
import type { Icon } from '../../../ui/icons';

const refreshMs = 5000;
/** How long the state must have been in view for a join to count as consent. */
const seenAfterMs = 1000;

const causes: Record<FallbackKind, Key> = {
  policy: 'e2ee.cause.policy', recording: 'e2ee.cause.recording', whep: 'e2ee.cause.whep',
  client: 'consent.pre.client', whip: 'consent.pre.whip', telephone: 'consent.pre.telephone',
};

/** `changed` is unencrypted although this browser has known the room as encrypted. */
type Verdict = 'checking' | 'encrypted' | 'unencrypted' | 'changed' | 'refused' | 'unknown';

const looks: Record<Verdict, { tone: string; glyph: Icon; title: Key }> = {
  checking: { tone: 'neutral', glyph: 'clock', title: 'consent.pre.checking' },
  encrypted: { tone: '', glyph: 'lock', title: 'e2ee.state.encrypted' },
  unencrypted: { tone: 'fair', glyph: 'unlock', title: 'e2ee.state.fallback' },
  changed: { tone: 'poor', glyph: 'unlock', title: 'e2ee.state.fallback' },
  refused: { tone: 'poor', glyph: 'warning', title: 'e2ee.state.alarm' },
  unknown: { tone: 'neutral', glyph: 'warning', title: 'consent.pre.unknown' },
};

function classify(app: App, offered: RoomEncryption | null, capable: boolean): [Verdict, Key[]] {
  const { linkedRoom, encryption: { pin } } = app.state;
  if (!capable && (pin || offered?.policy === 'required')) return ['refused', ['error.e2ee_unsupported']];
  if (capable && !offered) return ['unknown', ['consent.pre.unknown.help']];
  const kinds = offered?.fallback ?? [];
  if (pin && offered && (kinds.length > 0 || isWeaker(pinOfPolicy(offered), pin))) return ['refused', ['error.e2ee_downgrade']];
  if (capable && kinds.length === 0) return ['encrypted', []];
  const [first] = kinds;
  const cause = first === undefined ? 'consent.pre.browser' : causes[Object.hasOwn(causes, first) ? first : 'policy'];
  // Before a join, the node does not say whether the meeting has a viewer link or a recorder.
  const caveat: Key[] = first === undefined ? ['consent.pre.browser.refused'] : [];
  if (wasEncrypted(linkedRoom)) return ['changed', [cause, 'consent.remembered', 'consent.pre.asks', ...caveat]];
  return ['unencrypted', [cause, 'consent.pre.price', ...caveat]];
}

export interface RoomEncryptionView {
  readonly element: HTMLElement;
  /** Reports whether the room is shown as unencrypted, and was not known as encrypted. */
  isUnencrypted(): boolean;
  /** Reports whether that has also been in view for long enough. */
  wasSeenUnencrypted(): boolean;
  close(): void;
}

/** `changed` is called when `isUnencrypted` may have changed. */
export function roomEncryptionView(app: App, changed: () => void): RoomEncryptionView {
  const title = h('strong');
  const words = h('span');
  const element = h('div', { role: 'status' });
  let verdict: Verdict | null = null;
  let inView = false;
  let shownAt = Infinity;
  let seen = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let closed = false;

  const noteVisibility = () => {
    const visible = verdict === 'unencrypted' && inView && document.visibilityState === 'visible';
    seen = verdict === 'unencrypted' && (seen || performance.now() - shownAt >= seenAfterMs);
    shownAt = visible ? Math.min(shownAt, performance.now()) : Infinity;
  };
  const draw = (now: Verdict, details: Key[]) => {
    setText(words, raw(details.map((key) => t(key)).join(' ')));
    if (now === verdict) return;
    verdict = now;
    const look = looks[now];
    element.className = `verdict room-encryption ${look.tone}`;
    element.dataset['encryption'] = now;
    setText(title, t(look.title));
    element.replaceChildren(icon(look.glyph), h('span', {}, title, words));
    noteVisibility();
    // The state can change while the user waits in the lobby.
    if (now !== 'unencrypted') app.room.sendConsent.setAgreedAtJoin(false);
  };
  const refresh = async () => {
    if (document.visibilityState === 'visible' || verdict === 'checking') {
      const [offered, capability] = await Promise.all([fetchRoomEncryption(app.state.room).catch((e: unknown) => {
        trace('no encryption state', failureOf(e).code);
        return null;
      }), findCapability()]);
      if (closed) return;
      draw(...classify(app, Array.isArray(offered?.fallback) ? offered : null, capability !== null));
      changed();
    }
    timer = setTimeout(() => void refresh(), refreshMs);
  };

  const observer = new IntersectionObserver((entries) => {
    inView = (entries.at(-1)?.intersectionRatio ?? 0) >= 0.9;
    noteVisibility();
  }, { threshold: 0.9 });
  observer.observe(element);
  document.addEventListener('visibilitychange', noteVisibility);
  draw('checking', []);
  void refresh();

  return {
    element,
    isUnencrypted: () => verdict === 'unencrypted',
    wasSeenUnencrypted() {
      noteVisibility();
      return seen && !wasEncrypted(app.state.linkedRoom);
    },
    close() {
      closed = true;
      clearTimeout(timer);
      observer.disconnect();
      document.removeEventListener('visibilitychange', noteVisibility);
    },
  };
}
