// A whiteboard with its controls, as a meeting and a space show it.

import './whiteboard.css';
import type { VNode } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { mayExport } from '../../lib/account/restriction';
import type { Point } from '../../lib/whiteboard/element';
import type { BoardSession } from '../../lib/whiteboard/session';
import { IconButton } from '../../ui/components/button';
import { MenuButton } from '../../ui/components/menu';
import { showToast } from '../../ui/components/toast';
import { useEventListener, useStore } from '../../ui/hooks';
import { w } from '../../ui/text/whiteboard';
import { Editor } from './editor';
import { exportBoard } from './export';
import { handleKey } from './keyboard';
import { Surface } from './surface';
import { Toolbar, ZoomControls } from './toolbar';

interface BoardProps {
  readonly session: BoardSession;
  readonly title: string;
  /** Shown while the whiteboard is empty. */
  readonly hint: string;
  readonly readOnly: boolean;
  readonly allowsImages: boolean;
  /** False if the user has not opened it, and may be typing elsewhere. */
  readonly takesFocus?: boolean;
  /** Renders a row below the header. */
  renderBar?(editor: Editor): VNode;
  findName(sender: string): string;
  onClose(): void;
}

function describeProblem({ problem, unreadable, restrictions, replica }: BoardSession): string {
  const key = `problem.${problem}`;
  if (problem) return w(w.has(key) ? key : 'problem.forbidden');
  if (restrictions.noDownloads && replica.elements.some(({ kind }) => kind === 'image')) return w('imagesHidden');
  return unreadable.size > 0 ? w('unreadable', { count: unreadable.size }) : '';
}

export const listExports = ({ replica }: BoardSession, title: string) => (['png', 'svg'] as const).map((format) => ({
  action: `board-${format}`, label: w(`export.${format}`), run: () => void exportBoard(replica, title, format).catch(() => showToast(w('exportFailed'), 'danger')),
}));

export function Board({ session, title, hint, readOnly, allowsImages, takesFocus = true, renderBar, findName, onClose }: BoardProps): VNode {
  const editor = useMemo(() => new Editor(session), [session]);
  const root = useRef<HTMLElement>(null);
  const { draft, editing } = useStore(editor.store);
  useStore(session.store);
  editor.readOnly = readOnly || ['feature_disabled', 'not_found', 'needs_encryption', 'needs_inspection'].includes(session.problem);
  const mayAddImages = allowsImages && !session.restrictions.noUploads;

  const insertFiles = (e: Event, data: DataTransfer | null, at?: Point): void => {
    if (!data?.files.length) return;
    e.preventDefault();
    e.stopPropagation();
    if (!mayAddImages) showToast(w('imagesRefused'), 'danger');
    else if (!editor.readOnly) void editor.insertImages([...data.files], at);
  };
  // Outside a text field, the target of this event need not be the focused element.
  useEventListener<ClipboardEvent>(document, 'paste', (e) => !editing && root.current?.contains(document.activeElement) && insertFiles(e, e.clipboardData));
  const [problem, { selected }] = [describeProblem(session), editor];
  const state = !session.isLoaded ? 'loading' : session.isSaved ? 'saved' : 'unsaved';
  return (
    <section ref={root} class="wb" aria-label={title} data-state={state} onKeyDown={(e) => handleKey(editor, e)}
      onDragOver={(e) => e.preventDefault()} onDrop={(e) => insertFiles(e, e.dataTransfer, editor.camera.locatePoint([e.clientX, e.clientY]))}>
      <header class="wb-head">
        <h2><bdi>{title}</bdi></h2>
        <span class="wb-state">{state === 'unsaved' ? w('unsaved') : editor.readOnly && w('readOnly')}</span>
        <ZoomControls editor={editor} />
        {mayExport() && !session.restrictions.noDownloads && <MenuButton icon="download" label={w('export')} action="board-export" entries={() => listExports(session, title)} />}
        <IconButton icon="close" label={w('close')} action="board-close" onClick={onClose} />
      </header>
      {renderBar?.(editor)}
      <div class="wb-body">
        <Surface editor={editor} takesFocus={takesFocus} findName={findName} />
        {session.replica.elements.length === 0 && !draft && !editing && !problem && <p class="wb-hint">{session.isLoaded ? hint : w('loading')}</p>}
        <div role="status">{problem && <p class="wb-problem">{problem}</p>}</div>
        <p class="wb-announcement" role="status">{!editing && selected.length === 1 && selected.map(({ kind, text }) => `${w(`tool.${kind}`)} ${text}`)}</p>
        {!editor.readOnly && <Toolbar editor={editor} allowsImages={mayAddImages} />}
      </div>
    </section>
  );
}
