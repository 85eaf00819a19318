// Questions load only for a host, and in a meeting with an encrypted viewer link.

import type { VNode } from 'preact';
import { lazy } from '../../../ui/components/lazy';
import type { ViewProps } from '../../viewprops';
import { hasViewerLink, loadHostLink } from '../viewerlink';

function loadLazily(name: 'ClosedLinkStrip' | 'QuestionMark' | 'QuestionStrip' | 'QuestionPanel' | 'HandoverDialog'): (props: ViewProps) => VNode | null {
  const Part = lazy<ViewProps>(() => Promise.all([import('./parts'), loadHostLink()]).then(([parts]) => parts[name]), () => null);
  return (props) => (props.state.role === 'host' || props.state.panel === 'questions' || hasViewerLink(props.state) ? <Part {...props} /> : null);
}

export const ClosedLinkStrip = loadLazily('ClosedLinkStrip');
export const QuestionMark = loadLazily('QuestionMark');
export const QuestionStrip = loadLazily('QuestionStrip');
export const QuestionPanel = loadLazily('QuestionPanel');
export const HandoverDialog = loadLazily('HandoverDialog');
