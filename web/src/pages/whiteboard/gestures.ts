// What a drag does with each tool. Points are in client coordinates.

import { createId, limits } from '../../lib/whiteboard/element';
import type { BoardElement, Box, Point } from '../../lib/whiteboard/element';
import { moveBox, resizeBox } from './editor';
import type { Editor } from './editor';
import { measureToSegment, touchesElement } from './hittest';
import { containsBox, hasText, locateHandle, measureElement, normalizeBox, spanBox, uniteBoxes } from './layout';

const hitRadius = 8;
const pointsPerUnit = 4;

export interface Gesture {
  move?(to: Point, isConstrained: boolean): void;
  /** `isTap` means that the pointer has hardly moved. */
  finish?(isTap: boolean): void;
}

function findElement({ session, camera }: Editor, at: Point): BoardElement | undefined {
  const point = camera.locatePoint(at);
  return session.replica.elements.filter((element) => touchesElement(element, point, hitRadius / camera.get().zoom)).at(-1);
}

function touchesHandle({ selected, camera }: Editor, point: Point): boolean {
  const { zoom } = camera.get();
  const handle = locateHandle(selected, zoom);
  return handle !== null && measureToSegment(point, handle) <= 2 * hitRadius / zoom;
}

export function startPan({ camera }: Editor, start: Point): Gesture {
  let last = start;
  return {
    move(to) {
      camera.panBy(to[0] - last[0], to[1] - last[1]);
      last = to;
    },
  };
}

function startStroke(editor: Editor, start: Point): Gesture {
  let path: Point[] = [];
  let draft = editor.createDraft('pen', [0, 0, 0, 0]);
  const group = draft.id;
  const move = (to: Point): void => {
    if (path.length === limits.points) { // the stroke continues as another element
      editor.addElement(draft, group);
      [path, draft] = [path.slice(-1), editor.createDraft('pen', draft.box)];
    }
    path.push(editor.camera.locatePoint(to));
    const box = uniteBoxes(path.map((point) => spanBox(point, point)));
    draft = { ...draft, box, points: path.flatMap(([x, y]) => [Math.round((x - box[0]) * pointsPerUnit), Math.round((y - box[1]) * pointsPerUnit)]) };
    editor.store.dispatch({ draft });
  };
  move(start);
  return { move, finish: () => editor.addElement(draft, group) };
}

/** Makes a square or a circle, or turns a line to a multiple of 45°. */
function constrainBox([x, y, width, height]: Box, isLine: boolean): Box {
  const side = Math.max(Math.abs(width), Math.abs(height));
  const snap = (length: number): number => (isLine && Math.abs(length) < 0.4 * side ? 0 : Math.sign(length || 1) * side);
  return [x, y, snap(width), snap(height)];
}

function startShape(editor: Editor, kind: 'line' | 'arrow' | 'rectangle' | 'ellipse', origin: Point): Gesture {
  let draft = editor.createDraft(kind, spanBox(origin, origin));
  return {
    move(to, isConstrained) {
      const box = spanBox(origin, editor.camera.locatePoint(to));
      draft = { ...draft, box: isConstrained ? constrainBox(box, kind === 'line' || kind === 'arrow') : box };
      editor.store.dispatch({ draft });
    },
    finish: (isTap) => (isTap ? editor.placeElement(kind, origin) : editor.addElement(draft)),
  };
}

/** It spares images and notes, so that marks on them can be erased. */
function startErasing(editor: Editor, start: Point): Gesture {
  const group = createId();
  let last = start;
  const move = (to: Point): void => {
    const [x, y, dx, dy] = spanBox(last, to);
    for (let i = 1, steps = Math.ceil(Math.hypot(dx, dy) / hitRadius) || 1; i <= steps; i++) {
      const element = findElement(editor, [x + dx * i / steps, y + dy * i / steps]);
      if (element && element.kind !== 'image' && element.kind !== 'note') editor.deleteElements([element], group);
    }
    last = to;
  };
  return { move, finish: () => move(last) };
}

function startDrag(editor: Editor, origin: Point, transform: typeof moveBox, onTap?: () => void): Gesture {
  let [dx, dy] = [0, 0];
  return {
    move(to) {
      [, , dx, dy] = spanBox(origin, editor.camera.locatePoint(to));
      editor.store.dispatch({ dragged: new Map(editor.selected.map((element) => [element.id, transform(element, dx, dy)])) });
    },
    finish: (isTap) => (isTap ? onTap?.() : editor.changeSelected((element) => ({ box: transform(element, dx, dy) }))),
  };
}

function startSelection(editor: Editor, start: Point, isAdding: boolean): Gesture {
  const [origin, { selected }] = [editor.camera.locatePoint(start), editor];
  const hit = findElement(editor, start) ?? selected.find((element) => containsBox(measureElement(element), spanBox(origin, origin)));
  const kept = isAdding ? selected : [];
  if (hit && selected.includes(hit)) {
    return startDrag(editor, origin, moveBox, () => (isAdding ? editor.selectElements(selected.filter((other) => other !== hit)) : editor.editElement(hit)));
  }
  editor.selectElements(hit ? [...kept, hit] : kept);
  return hit ? startDrag(editor, origin, moveBox) : {
    move(to) {
      const marquee = normalizeBox(spanBox(origin, editor.camera.locatePoint(to)));
      editor.selectElements(editor.session.replica.elements.filter((element) => kept.includes(element) || containsBox(marquee, measureElement(element))));
      editor.store.dispatch({ marquee });
    },
  };
}

export function startGesture(editor: Editor, { clientX, clientY, shiftKey }: PointerEvent): Gesture {
  const start: Point = [clientX, clientY];
  const [{ tool }, origin] = [editor, editor.camera.locatePoint(start)];
  switch (tool) {
    case 'hand': return startPan(editor, start);
    case 'pen': return startStroke(editor, start);
    case 'eraser': return startErasing(editor, start);
    case 'select': return touchesHandle(editor, origin) ? startDrag(editor, origin, resizeBox) : startSelection(editor, start, shiftKey);
    case 'text':
    case 'note': {
      const hit = findElement(editor, start);
      return { finish: () => (hit && hasText(hit) ? editor.editElement(hit) : editor.placeElement(tool, origin)) };
    }
    default: return startShape(editor, tool, origin);
  }
}
