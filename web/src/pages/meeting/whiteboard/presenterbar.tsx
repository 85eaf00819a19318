// The row of an open whiteboard that starts a presentation, or names the presenter and follows their view.

import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/whiteboardentry';
import type { Editor } from '../../whiteboard/editor';
import type { Presentation } from './presentation';

interface PresenterBarProps {
  readonly presentation: Presentation;
  readonly editor: Editor;
  readonly mayPresent: boolean;
  findName(participant: string): string;
}

export function PresenterBar({ presentation, editor: { camera, session, store }, mayPresent, findName }: PresenterBarProps): VNode | null {
  const { presenter, area } = useStore(presentation) ?? {};
  useLayoutEffect(() => () => presentation.stop(), [presentation, mayPresent]);
  useLayoutEffect(() => {
    const { draft, dragged, editing } = store.get();
    // Deferred, because the surface mounts and fits the drawing after this effect.
    if (area && !draft && !dragged && !editing) queueMicrotask(() => camera.showArea(area));
  }, [area?.join(), session.isLoaded]);
  if (!presenter && !mayPresent) return null;
  const isOwn = presenter === '';
  return (
    <div class="board-presenter" data-presented={presenter !== undefined}>
      <span role="status">{presenter ? t('board.presentedBy', { name: findName(presenter) }) : t(isOwn ? 'board.presenting' : 'board.presentHelp')}</span>
      {isOwn
        ? <Button small action="board-stop-presenting" onClick={() => presentation.stop()}>{t('board.stopPresenting')}</Button>
        : mayPresent && <Button small variant="primary" action="board-present" onClick={() => presentation.start(() => camera.measureArea())}>{t('board.present')}</Button>}
    </div>
  );
}
