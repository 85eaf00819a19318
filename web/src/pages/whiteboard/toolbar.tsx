import type { VNode } from 'preact';
import { useRef } from 'preact/hooks';
import { IconButton } from '../../ui/components/button';
import { useStore } from '../../ui/hooks';
import { w } from '../../ui/text/whiteboard';
import { tools } from './editor';
import type { Editor } from './editor';
import { zoomStep } from './keyboard';
import { inks, papers } from './shapes';

const icons = {
  select: 'M5 4l5.5 15.5 2.5-6.5 6.5-2.5z',
  hand: 'M12 3v18M3 12h18M9.5 5.5L12 3l2.5 2.5M9.5 18.5L12 21l2.5-2.5M5.5 9.5L3 12l2.5 2.5M18.5 9.5L21 12l-2.5 2.5',
  pen: 'M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5',
  eraser: 'M20 20H8.5l-5-5L14 4.5l6.5 6.5-9 9M8.5 10l6.5 6.5',
  rectangle: 'M4 5.5h16v13H4z',
  ellipse: 'M4 12a8 8 0 1 0 16 0 8 8 0 1 0-16 0',
  arrow: 'M5 19L19 5M10 5h9v9',
  line: 'M5 19L19 5',
  text: 'M5 7.5V5h14v2.5M12 5v14M9 19h6',
  note: 'M4 4h16v10l-6 6H4zM20 14h-6v6',
  image: 'M4 5h16v14H4zM4 16l5-5 7 8M14 16l2.5-2.5L20 17M15.5 9h.1',
  undo: 'M8 5L4 9l4 4M4 9h10.5a5 5 0 0 1 0 10H10',
  redo: 'M16 5l4 4-4 4M20 9H9.5a5 5 0 0 0 0 10H14',
  raise: 'M9 4h11v11H9zM15 18v2H4V9h2',
  delete: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
};

function ToolButton({ name, shortcut, pressed, disabled, onClick }: { name: keyof typeof icons; shortcut?: string; pressed?: boolean; disabled?: boolean; onClick(): void }): VNode {
  const label = w(`tool.${name}`);
  return (
    <button type="button" class="plain" data-action={`board-${name}`} aria-label={label} title={shortcut ? `${label} (${shortcut})` : label} aria-pressed={pressed} aria-disabled={disabled} onClick={onClick}>
      <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d={icons[name]} /></svg>
    </button>
  );
}

function StyleBar({ editor }: { editor: Editor }): VNode | null {
  const { tool, selected } = editor;
  const { color, size } = selected[0] ?? editor.store.get();
  if (selected.length === 0 && ['select', 'hand', 'eraser'].includes(tool)) return null;
  const deleteSelected = (): void => {
    editor.deleteElements(selected);
    editor.camera.surface?.focus();
  };
  const renderChoice = (name: 'color' | 'size', i: number, style: Record<string, string>): VNode => (
    <button key={i} type="button" class="plain wb-choice" data-action={`board-${name}-${i}`} aria-label={w.value(name, `${i}`)} title={w.value(name, `${i}`)}
      aria-pressed={i === { color, size }[name]} onClick={() => editor.chooseStyle(name === 'color' ? { color: i } : { size: i })}><span style={style} /></button>
  );
  return (
    <div class="wb-bar wb-styles" role="group" aria-label={w('style')}>
      {((selected[0]?.kind ?? tool) === 'note' ? papers : inks).map((background, i) => renderChoice('color', i, { background }))}
      <hr />
      {['2px', '4px', '8px'].map((height, i) => renderChoice('size', i, { height }))}
      {selected.length > 0 && <><hr /><ToolButton name="raise" onClick={() => editor.raiseSelected()} /><ToolButton name="delete" onClick={deleteSelected} /></>}
    </div>
  );
}

export function Toolbar({ editor, allowsImages }: { editor: Editor; allowsImages: boolean }): VNode {
  const picker = useRef<HTMLInputElement>(null);
  const { history } = editor.session;
  const insertFiles = (input: HTMLInputElement): void => {
    void editor.insertImages([...input.files ?? []]);
    input.value = '';
  };
  return (
    <div class="wb-dock">
      <StyleBar editor={editor} />
      <div class="wb-bar wb-tools" role="group" aria-label={w('tools')}>
        {tools.map((tool, i) => <ToolButton key={tool} name={tool} shortcut={`${(i + 1) % 10}`} pressed={tool === editor.tool} onClick={() => editor.chooseTool(tool)} />)}
        {allowsImages && <ToolButton name="image" onClick={() => picker.current?.click()} />}
        <input ref={picker} type="file" accept="image/*" multiple hidden onChange={(e) => insertFiles(e.currentTarget)} />
        <hr />
        <ToolButton name="undo" disabled={!history.canUndo} onClick={() => history.undo()} />
        <ToolButton name="redo" disabled={!history.canRedo} onClick={() => history.redo()} />
      </div>
    </div>
  );
}

export function ZoomControls({ editor }: { editor: Editor }): VNode {
  const { camera } = editor;
  const percent = useStore(camera, ({ zoom }) => `${Math.round(100 * zoom)}%`);
  return (
    <>
      <IconButton icon="minus" label={w('zoomOut')} action="board-zoom-out" onClick={() => camera.zoomBy(1 / zoomStep)} />
      <button type="button" class="plain wb-zoom" data-action="board-fit" title={w('fit')} onClick={() => camera.fitBox(editor.measureBoard())}>{percent}</button>
      <IconButton icon="plus" label={w('zoomIn')} action="board-zoom-in" onClick={() => camera.zoomBy(zoomStep)} />
    </>
  );
}
