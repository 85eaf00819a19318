import type { FunctionComponent, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import type { ViewProps } from '../../viewprops';

/** Loads the recordings dialog when it first opens. It then stays mounted, because downloads continue while it is closed. */
export function RecordingsOverlay({ app, state }: ViewProps): VNode | null {
  const [loaded, setLoaded] = useState<{ RecordingsDialog: FunctionComponent<ViewProps> } | null>(null);
  const open = state.dialog === 'recordings';
  useLayoutEffect(() => {
    if (!open) return;
    import('./recordingsdialog').then(setLoaded, () => {
      app.dialog('');
      app.problem('network');
    });
  }, [app, open]);
  return loaded && <loaded.RecordingsDialog app={app} state={state} />;
}
