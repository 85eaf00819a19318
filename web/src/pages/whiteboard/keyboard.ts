// The keys of a whiteboard. They leave the meeting's shortcuts free, such as C for the chat.

import type { Point } from '../../lib/whiteboard/element';
import { moveBox, resizeBox, tools } from './editor';
import type { Editor } from './editor';
import { measureElement } from './layout';

export const zoomStep = 1.25;
const arrows: Record<string, Point> = { arrowleft: [-10, 0], arrowright: [10, 0], arrowup: [0, -10], arrowdown: [0, 10] };

type Commands = Record<string, (() => void) | undefined>;

function selectNext(editor: Editor, step: number): void {
  const [{ elements }, [current]] = [editor.session.replica, editor.selected];
  const next = elements.at(current ? (elements.indexOf(current) + step) % elements.length : Math.min(0, step));
  if (!next) return;
  editor.selectElements([next]);
  editor.camera.revealBox(measureElement(next));
}

function applyTool(editor: Editor): void {
  const { tool, selected: [first] } = editor;
  if (first) editor.editElement(first);
  else if (tool !== 'select' && tool !== 'hand' && tool !== 'pen' && tool !== 'eraser') editor.placeElement(tool, editor.camera.center);
}

function applyArrow(editor: Editor, [dx, dy]: Point, resizes: boolean): void {
  if (editor.readOnly || editor.selected.length === 0) editor.camera.panBy(-4 * dx, -4 * dy);
  else editor.changeSelected((element) => ({ box: (resizes ? resizeBox : moveBox)(element, dx, dy) }), `keys/${editor.store.get().selection.join()}`);
}

function listCommands(editor: Editor, { ctrlKey, metaKey, shiftKey }: KeyboardEvent): Commands {
  const { camera, session: { history, replica }, selected, readOnly } = editor;
  if (ctrlKey || metaKey) {
    return readOnly ? {} : { z: () => (shiftKey ? history.redo() : history.undo()), y: () => history.redo(), a: () => editor.selectElements(replica.elements) };
  }
  const [zoomIn, deleteSelected] = [() => camera.zoomBy(zoomStep), () => editor.deleteElements(selected)];
  return {
    '+': zoomIn, '=': zoomIn, '-': () => camera.zoomBy(1 / zoomStep), f: () => camera.fitBox(editor.measureBoard()),
    n: () => selectNext(editor, shiftKey ? -1 : 1), escape: selected.length > 0 ? () => editor.selectElements([]) : undefined,
    ...Object.fromEntries(Object.entries(arrows).map(([key, step]) => [key, () => applyArrow(editor, step, shiftKey)])),
    ...Object.fromEntries(tools.map((tool, i) => [(i + 1) % 10, () => editor.chooseTool(tool)])),
    ...(!readOnly && { enter: () => applyTool(editor), delete: deleteSelected, backspace: deleteSelected }),
  };
}

export function handleKey(editor: Editor, e: KeyboardEvent): void {
  const isForTarget = (e.target as Element).closest(e.key === 'Enter' ? 'button, textarea, .menu' : 'textarea, .menu, [aria-haspopup]');
  const command = !isForTarget && !e.altKey && listCommands(editor, e)[e.key.toLowerCase()];
  if (!command) return;
  e.preventDefault();
  e.stopPropagation();
  command();
}
