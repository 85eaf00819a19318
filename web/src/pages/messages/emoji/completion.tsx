// Completes `:codes:` in the composer. They are replaced while typing, never on sending, so that the
// user sees what is sent.

import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { useOptions } from '../options';
import { findTypedCode } from './codes';

const maxSuggestions = 5;

interface EmojiOption {
  readonly text: string;
  readonly name: string;
  readonly code: string | undefined;
  insert(): void;
}

let loading: Promise<typeof import('./catalog') | null> | null = null;

/** Callers share one promise, and so resume in typing order. Separate imports settle in any order. */
function loadCatalog() {
  loading ??= import('./catalog').catch(() => {
    loading = null;
    return null;
  });
  return loading;
}

export function useEmojiCompletion(text: string, setText: (text: string) => void) {
  const [found, setFound] = useState<{ text: string; items: EmojiOption[] } | null>(null);
  const totalShift = useRef(0);
  const onDismiss = (): void => setFound(null);
  const completeAtCaret = async (field: HTMLTextAreaElement): Promise<void> => {
    const { value, selectionStart: caret } = field;
    const typed = findTypedCode(value, caret);
    const earlierShift = totalShift.current;
    const catalog = typed && await loadCatalog();
    if (!typed || !catalog) return onDismiss();
    // While the catalog loads, typing continues, and codes before this one may be replaced.
    const shift = totalShift.current - earlierShift;
    const [start, end] = [typed.start + shift, caret + shift];
    if (!field.value.startsWith(value.slice(typed.start, caret), start)) return;
    const replaceCode = (emoji: string): void => {
      totalShift.current += emoji.length - (end - start);
      field.setRangeText(emoji, start, end, field.selectionStart === end ? 'end' : 'preserve');
      setText(field.value);
    };
    if (typed.isClosed) {
      const emoji = catalog.findByCode(typed.query);
      return emoji && replaceCode(catalog.chooseEmoji(emoji));
    }
    if (field.selectionStart !== end) return;
    const items = catalog.searchEmoji(typed.query).slice(0, maxSuggestions).map((emoji) => ({
      text: catalog.applyTone(emoji), name: catalog.describeEmoji(emoji), code: emoji.codes[0], insert: () => replaceCode(catalog.chooseEmoji(emoji)),
    }));
    setFound({ text: field.value, items });
  };
  const items = found?.text === text ? found.items : [];
  return { completeAtCaret, options: useOptions({ items, keyOf: (item) => item.text, acceptsTab: true, onChoose: (item) => item.insert(), onDismiss }) };
}

export function renderEmojiOption({ text, name, code }: EmojiOption): VNode {
  return <><span class="emoji-glyph" aria-hidden="true">{text}</span><span class="msg-lines"><span>{name}</span>{code && <span class="help">:{code}:</span>}</span></>;
}
