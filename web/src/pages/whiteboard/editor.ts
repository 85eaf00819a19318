// The user's tool and selection, and the commands that change a whiteboard.

import { createStore } from '../../lib/store';
import { createId, listPartIds } from '../../lib/whiteboard/element';
import type { BoardElement, Box, Fields, Kind, Point } from '../../lib/whiteboard/element';
import type { Change } from '../../lib/whiteboard/history';
import { encodeImage } from '../../lib/whiteboard/images';
import type { BoardSession } from '../../lib/whiteboard/session';
import { showToast } from '../../ui/components/toast';
import { w } from '../../ui/text/whiteboard';
import { Camera } from './camera';
import { hasText, isLinear, measureElement, uniteBoxes } from './layout';

/** In the order of their keys, 1 to 0. */
export const tools = ['select', 'hand', 'pen', 'eraser', 'rectangle', 'ellipse', 'arrow', 'line', 'text', 'note'] as const;
export type Tool = typeof tools[number];

const minSide = 16;
const imageSide = 400;

export interface EditorState {
  readonly tool: Tool;
  readonly color: number;
  readonly size: number;
  readonly selection: readonly string[];
  /** The element that is being drawn. */
  readonly draft: BoardElement | null;
  /** Where elements are during a drag. */
  readonly dragged: ReadonlyMap<string, Box> | null;
  readonly marquee: Box | null;
  /** The element whose text is being edited. A new text is stored with its first character. */
  readonly editing: BoardElement | null;
}

export const moveBox = ({ box: [x, y, width, height] }: BoardElement, dx: number, dy: number): Box => [x + dx, y + dy, width, height];

export function resizeBox(element: BoardElement, dx: number, dy: number): Box {
  const [x, y, width, height] = isLinear(element) ? element.box : measureElement(element);
  if (isLinear(element)) return [x, y, width + dx, height + dy];
  const newWidth = Math.max(minSide, width + dx);
  return [x, y, newWidth, element.kind === 'image' ? height * newWidth / (width || 1) : Math.max(minSide, height + dy)];
}

export class Editor {
  readonly store = createStore<EditorState, Partial<EditorState>>(
    { tool: 'pen', color: 0, size: 1, selection: [], draft: null, dragged: null, marquee: null, editing: null }, (state, change) => ({ ...state, ...change }),
  );
  readonly camera = new Camera();
  readonly session: BoardSession;
  readOnly = false;

  constructor(session: BoardSession) {
    this.session = session;
  }

  get tool(): Tool {
    return this.readOnly ? 'hand' : this.store.get().tool;
  }

  get selected(): BoardElement[] {
    return this.store.get().selection.flatMap((id) => this.session.replica.getElement(id) ?? []);
  }

  measureBoard(): Box {
    return uniteBoxes(this.session.replica.elements.map(measureElement));
  }

  chooseTool(tool: Tool): void {
    this.store.dispatch({ tool, selection: [] });
  }

  chooseStyle(style: { color: number } | { size: number }): void {
    this.store.dispatch(style);
    this.changeSelected(() => style);
  }

  selectElements(elements: readonly BoardElement[]): void {
    this.store.dispatch({ tool: 'select', selection: elements.map(({ id }) => id) });
  }

  createDraft(kind: Kind, box: Box): BoardElement {
    const { color, size } = this.store.get();
    return { id: createId(), kind, box, color, size, order: this.findTopOrder(), text: '', points: [], parts: 0 };
  }

  addElement({ id, ...fields }: BoardElement, group = id): void {
    this.session.history.applyChanges([[id, fields]], group);
  }

  /** Adds an element of the usual size. */
  placeElement(kind: Exclude<Kind, 'pen' | 'image'>, [x, y]: Point): void {
    const line: Box = [x - 80, y, 160, 0];
    const boxes: Partial<Record<Kind, Box>> = { text: [x, y - 15, 480, 0], note: [x - 100, y - 80, 200, 160], line, arrow: line };
    const element = this.createDraft(kind, boxes[kind] ?? [x - 80, y - 50, 160, 100]);
    if (kind !== 'text') this.addElement(element);
    this.editElement(element);
  }

  editElement(element: BoardElement): void {
    this.selectElements([element]);
    if (hasText(element)) this.store.dispatch({ editing: element });
  }

  async insertImages(files: readonly File[], [x, y] = this.camera.center): Promise<void> {
    for (const [i, file] of files.entries()) {
      const image = await encodeImage(file).catch(() => showToast(w('badImage', { name: file.name }), 'danger'));
      if (!image) continue;
      const scale = Math.min(1, imageSide / Math.max(image.width, image.height));
      const [width, height] = [image.width * scale, image.height * scale];
      const element = { ...this.createDraft('image', [x - width / 2 + 24 * i, y - height / 2 + 24 * i, width, height]), parts: image.parts.length };
      this.addElement(element);
      this.session.history.applyChanges(listPartIds(element).map((id, part) => [id, { kind: 'part', data: image.parts[part] }]), element.id);
      this.selectElements([element]);
    }
  }

  changeSelected(change: (element: BoardElement) => Fields, group = ''): void {
    this.session.history.applyChanges(this.selected.map((element) => [element.id, change(element)]), group);
  }

  raiseSelected(): void {
    const lift = this.findTopOrder() - Math.min(...this.selected.map(({ order }) => order));
    this.changeSelected(({ order }) => ({ order: order + lift }));
  }

  deleteElements(elements: readonly BoardElement[], group = ''): void {
    const { restrictions, replica } = this.session;
    const isWithheld = (id: string): boolean => !!restrictions.noDownloads && !replica.getFields(id); // its data would stay behind
    const deletable = elements.filter((element) => !listPartIds(element).some(isWithheld));
    this.session.history.applyChanges(deletable.flatMap((element) => [element.id, ...listPartIds(element)]).map((id): Change => [id, null]), group);
  }

  private findTopOrder(): number {
    return (this.session.replica.elements.at(-1)?.order ?? 0) + 1;
  }
}
