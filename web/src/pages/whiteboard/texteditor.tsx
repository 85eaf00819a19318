// Edits a text or a note in place. During an IME composition the field is neither read nor written.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { limits } from '../../lib/whiteboard/element';
import type { BoardElement } from '../../lib/whiteboard/element';
import { diffText, mergeTexts } from '../../lib/whiteboard/textedit';
import { w } from '../../ui/text/whiteboard';
import { isComposing } from '../messages/keyboard';
import type { Editor } from './editor';
import { fontFamily, getFontSize, getPadding, lineHeight, measureElement } from './layout';
import { getTextColor } from './shapes';

export function TextEditor({ editor, initial }: { editor: Editor; initial: BoardElement }): VNode {
  const { replica, history } = editor.session;
  const field = useRef<HTMLTextAreaElement>(null);
  const state = useRef({ base: '', isComposing: false }).current;
  const element = replica.getElement(initial.id) ?? initial;

  const synchronizeText = (): void => {
    const [input, stored] = [field.current, replica.getElement(initial.id)];
    if (!input) return;
    if (!state.isComposing) {
      const text = mergeTexts(state.base, input.value, stored?.text.replaceAll('\r', '') ?? state.base);
      if (input.value !== state.base) {
        if (stored) history.applyChanges([[stored.id, { text }]], stored.id);
        else editor.addElement({ ...initial, text });
      }
      const { start, end, inserted } = diffText(input.value, text);
      if (input.value !== text) input.setRangeText(inserted, start, end, state.base ? 'preserve' : 'end');
      state.base = text;
    }
    input.style.height = '0';
    input.style.height = `${input.scrollHeight}px`;
  };
  const setComposing = (value: boolean): void => {
    state.isComposing = value;
    synchronizeText();
  };
  const finishEditing = (): void => {
    setComposing(false);
    const stored = replica.getElement(initial.id);
    if (stored?.kind === 'text' && !stored.text.trim()) editor.deleteElements([stored], stored.id);
    editor.store.dispatch({ editing: null });
  };
  const handleKey = (e: KeyboardEvent): void => {
    if (isComposing(e) || !(e.key === 'Escape' || (e.key === 'Enter' && (e.ctrlKey || e.metaKey)))) return;
    e.preventDefault();
    e.stopPropagation();
    editor.camera.surface!.focus();
  };
  useLayoutEffect(synchronizeText, [element]);
  useLayoutEffect(() => {
    const input = field.current!;
    input.addEventListener('compositionstart', () => setComposing(true));
    input.addEventListener('compositionend', () => setComposing(false));
    input.focus({ preventScroll: true });
  }, []);

  const [x, y, , height] = measureElement(element);
  const style = {
    left: `${x}px`, top: `${y}px`, width: `${Math.abs(element.box[2])}px`, minHeight: `${height}px`, padding: `${getPadding(element)}px`,
    font: `${getFontSize(element)}px/${lineHeight} ${fontFamily}`, color: getTextColor(element),
  };
  return <textarea ref={field} class="wb-text" style={style} aria-label={w(`tool.${element.kind}`)} maxLength={limits.textLength} spellcheck={false} onInput={synchronizeText} onBlur={finishEditing} onKeyDown={handleKey} />;
}
