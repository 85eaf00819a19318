// The drawing area.

import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { BoardElement } from '../../lib/whiteboard/element';
import { findImageUrl } from '../../lib/whiteboard/images';
import type { Replica } from '../../lib/whiteboard/replica';
import { useStore } from '../../ui/hooks';
import { w } from '../../ui/text/whiteboard';
import type { Editor, EditorState } from './editor';
import { isLinear, locateHandle, measureFrame, toAttributes } from './layout';
import { Pointers } from './pointers';
import { drawShape } from './shapes';
import { TextEditor } from './texteditor';

const gridSpacing = 24;
const cursorColors = ['#c2343a', '#a85a00', '#0c7a47', '#2563d4', '#8445c9', '#0b7285'];

// Preact skips a node that it has rendered before.
const shapes = new WeakMap<BoardElement, VNode>();

function findShape(replica: Replica, element: BoardElement): VNode {
  if (element.kind === 'image') return drawShape(element, findImageUrl(replica, element));
  const hasEdge = element.color === 0 && (isLinear(element) || element.kind === 'rectangle' || element.kind === 'ellipse');
  if (!shapes.has(element)) shapes.set(element, <>{hasEdge && <g class={`wb-edge-${element.size}`}>{drawShape(element)}</g>}{drawShape(element)}</>);
  return shapes.get(element)!;
}

function applyDrag(element: BoardElement, dragged: EditorState['dragged']): BoardElement {
  const box = dragged?.get(element.id);
  return box ? { ...element, box } : element;
}

function Selection({ editor, zoom }: { editor: Editor; zoom: number }): VNode {
  const { dragged, marquee, editing } = editor.store.get();
  const selected = editing ? [] : editor.selected.map((element) => applyDrag(element, dragged));
  const handle = !editor.readOnly && locateHandle(selected, zoom);
  return (
    <g class="wb-selection" stroke-width={1.5 / zoom}>
      {selected.map((element) => <rect key={element.id} {...toAttributes(measureFrame(element, zoom))} rx={4 / zoom} />)}
      {marquee && <rect class="wb-marquee" {...toAttributes(marquee)} />}
      {handle && <circle class="wb-handle" cx={handle[0]} cy={handle[1]} r={6 / zoom} stroke-width={20 / zoom} />}
    </g>
  );
}

export function Surface({ editor, takesFocus, findName }: { editor: Editor; takesFocus: boolean; findName(sender: string): string }): VNode {
  const { camera, session: { replica, cursors, isLoaded } } = editor;
  const { x, y, zoom } = useStore(camera);
  const { draft, dragged, editing } = editor.store.get();
  const surface = useRef<HTMLDivElement>(null);
  const pointers = useMemo(() => new Pointers(editor), [editor]);
  useLayoutEffect(() => {
    camera.surface = surface.current;
    if (takesFocus) camera.surface?.focus();
    return () => pointers.shareCursor(null);
  }, [camera]);
  useLayoutEffect(() => camera.revealBox(editor.measureBoard()), [camera, isLoaded]);

  const content = useMemo(() => (
    <g class="wb-elements">
      {replica.elements.map((element) => (
        <g key={element.id} data-element={element.id} data-kind={element.kind} class={element.id === editing?.id ? 'editing' : undefined}>{findShape(replica, applyDrag(element, dragged))}</g>
      ))}
    </g>
  ), [replica.elements, dragged, editing]);
  const drafts = [draft, ...Array.from(cursors.others.values(), (cursor) => cursor.draft)];
  const spacing = gridSpacing * zoom / 2 ** Math.round(Math.log2(zoom));
  const grid = { backgroundSize: `${spacing}px ${spacing}px`, backgroundPosition: `calc(50% - ${x * zoom}px) calc(50% - ${y * zoom}px)` };
  return (
    <div ref={surface} class="wb-surface" style={grid} data-tool={editor.tool} role="application" tabIndex={0} aria-label={w('surface')}
      onPointerDown={(e) => pointers.handleDown(e)} onPointerMove={(e) => pointers.handleMove(e)} onPointerUp={(e) => pointers.handleUp(e)}
      onPointerCancel={(e) => pointers.handleUp(e)} onPointerLeave={() => pointers.shareCursor(null)} onWheel={(e) => pointers.handleWheel(e)}
      onMouseDown={(e) => e.target instanceof HTMLTextAreaElement || e.preventDefault() /* after a tap, it would take the focus from a new text */}>
      <div class="wb-world" style={{ transform: `scale(${zoom}) translate(${-x}px, ${-y}px)` }}>
        <svg>{content}</svg>
        <svg class="wb-overlay" aria-hidden="true">
          <g class="wb-drafts">{drafts.map((element) => element && !replica.getElement(element.id) && findShape(replica, element))}</g>
          <Selection editor={editor} zoom={zoom} />
        </svg>
        {editing && !editor.readOnly && <TextEditor key={editing.id} editor={editor} initial={editing} />}
        {Array.from(cursors.others, ([key, { at, sender }]) => (
          <div key={key} class="wb-cursor" aria-hidden="true" style={{ translate: `${at[0]}px ${at[1]}px`, scale: `${1 / zoom}`, '--color': pickColor(sender) }}><bdi>{findName(sender)}</bdi></div>
        ))}
      </div>
    </div>
  );
}

function pickColor(sender: string): string {
  return cursorColors[Array.from(sender).reduce((sum, character) => sum + character.charCodeAt(0), 0) % cursorColors.length]!;
}
