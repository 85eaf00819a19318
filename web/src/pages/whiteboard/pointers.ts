// Turns the events of a mouse, a stylus and fingers into gestures. Two fingers pan and zoom.

import type { Point } from '../../lib/whiteboard/element';
import type { Editor } from './editor';
import { startGesture, startPan } from './gestures';
import type { Gesture } from './gestures';

const tapRadius = 5;
const pixelsPerLine = 16;

const locateEvent = ({ clientX, clientY }: MouseEvent): Point => [clientX, clientY];
const measureDistance = (a: Point, b: Point): number => Math.hypot(a[0] - b[0], a[1] - b[1]);

export class Pointers {
  private readonly editor: Editor;
  private readonly pressed = new Map<number, Point>();
  private active: { gesture: Gesture; start: Point; type: string; isTap: boolean } | null = null;

  constructor(editor: Editor) {
    this.editor = editor;
  }

  handleDown(e: PointerEvent): void {
    if (e.target instanceof HTMLTextAreaElement || e.button > 1 || this.active?.type === 'pen') return; // a palm may rest beside a stylus
    const [{ editor }, start] = [this, locateEvent(e)];
    editor.camera.surface!.focus();
    editor.camera.surface!.setPointerCapture(e.pointerId);
    if (e.isPrimary) this.pressed.clear();
    this.pressed.set(e.pointerId, start);
    this.endGesture();
    if (this.pressed.size > 1) return;
    this.active = { gesture: e.button === 1 ? startPan(editor, start) : startGesture(editor, e), start, type: e.pointerType, isTap: true };
  }

  handleMove(e: PointerEvent): void {
    const [from, to] = [this.pressed.get(e.pointerId), locateEvent(e)];
    if (from) this.pressed.set(e.pointerId, to);
    if (from && this.active) {
      this.active.isTap &&= measureDistance(this.active.start, to) < tapRadius;
      const samples = this.editor.tool === 'pen' ? e.getCoalescedEvents?.() ?? [] : [];
      for (const sample of samples.length > 0 ? samples : [e]) this.active.gesture.move?.(locateEvent(sample), e.shiftKey);
    } else if (from) {
      this.pinchCamera(from, to);
    }
    this.shareCursor(to);
  }

  handleUp(e: PointerEvent): void {
    if (!this.pressed.delete(e.pointerId)) return;
    if (e.type === 'pointerup') this.active?.gesture.finish?.(this.active.isTap);
    this.endGesture();
    this.shareCursor(locateEvent(e));
  }

  /** Browsers report a pinch on a touchpad as the wheel with Ctrl. */
  handleWheel(e: WheelEvent): void {
    e.preventDefault();
    const [{ camera }, unit] = [this.editor, e.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 1 : pixelsPerLine];
    const [dx, dy] = [-e.deltaX * unit, -e.deltaY * unit];
    if (e.ctrlKey || e.metaKey) camera.zoomBy(Math.exp(Math.max(-25, Math.min(25, dy)) / 100), camera.locatePoint(locateEvent(e)));
    else if (e.shiftKey) camera.panBy(dx || dy, 0);
    else camera.panBy(dx, dy);
  }

  shareCursor(at: Point | null): void {
    const { session, camera, store, readOnly } = this.editor;
    if (!readOnly && !session.problem) session.cursors.moveOwn(at && { at: camera.locatePoint(at), draft: store.get().draft });
  }

  private pinchCamera(from: Point, to: Point): void {
    const [{ camera }, other] = [this.editor, [...this.pressed.values()].find((point) => point !== to)];
    if (!other) return;
    camera.panBy((to[0] - from[0]) / 2, (to[1] - from[1]) / 2);
    camera.zoomBy((measureDistance(to, other) || 1) / (measureDistance(from, other) || 1), camera.locatePoint([(to[0] + other[0]) / 2, (to[1] + other[1]) / 2]));
  }

  private endGesture(): void {
    this.active = null;
    this.editor.store.dispatch({ draft: null, dragged: null, marquee: null });
  }
}
