// The row of an open whiteboard that starts a presentation, or names the presenter and follows their view.

import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/whiteboardentry';
import type { Editor } from '../../whiteboard/editor';
import type { ViewProps } from '../../viewprops';
import type { Presentation } from './presentation';
import { useRecordedBoard } from './recorded';
import { isBoardShared } from './visibility';

interface PresenterBarProps extends ViewProps {
  readonly presentation: Presentation;
  readonly editor: Editor;
  readonly mayPresent: boolean;
  findName(participant: string): string;
}

export function PresenterBar({ presentation, editor, mayPresent, findName, ...view }: PresenterBarProps): VNode | null {
  const { camera, session, store } = editor;
  const { presenter, area } = useStore(presentation) ?? {};
  const isRecorded = useStore(isBoardShared);
  useRecordedBoard(view, editor, presentation, presenter === '');
  useLayoutEffect(() => () => presentation.stop(), [presentation, mayPresent]);
  useLayoutEffect(() => {
    const { draft, dragged, editing } = store.get();
    // Deferred, because the surface mounts and fits the drawing after this effect.
    if (area && !draft && !dragged && !editing) queueMicrotask(() => camera.showArea(area));
  }, [area?.join(), session.isLoaded]);
  if (!presenter && !mayPresent) return null;
  const isOwn = presenter === '';
  const ownStatus = isRecorded ? 'board.presentingRecorded' : view.state.recording.active ? 'board.presentingUnrecorded' : 'board.presenting';
  return (
    <div class="board-presenter" data-presented={presenter !== undefined}>
      <span role="status">{presenter ? t('board.presentedBy', { name: findName(presenter) }) : t(isOwn ? ownStatus : 'board.presentHelp')}</span>
      {isOwn
        ? <Button small action="board-stop-presenting" onClick={() => presentation.stop()}>{t('board.stopPresenting')}</Button>
        : mayPresent && <Button small variant="primary" action="board-present" onClick={() => presentation.start(() => camera.measureArea())}>{t('board.present')}</Button>}
    </div>
  );
}
