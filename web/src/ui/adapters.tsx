// Adapters between imperative views and components.

import { render } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { State } from '../lib/meeting/state';
import { drawIsolated } from './view';
import type { View } from './view';

export function componentView(draw: (state: State) => ComponentChildren): View {
  const element = document.createElement('div');
  element.style.display = 'contents';
  return { element, update: (state) => render(draw(state), element), close: () => render(null, element) };
}

export function LegacyView({ create, state }: { create: () => View; state: State }): VNode {
  const anchor = useRef<HTMLSpanElement>(null);
  const [view] = useState(create);
  useLayoutEffect(() => {
    anchor.current?.before(view.element);
    return () => {
      view.close?.();
      view.element.remove();
    };
  }, []);
  useLayoutEffect(() => drawIsolated(() => view.update(state)), [state]);
  return <span hidden ref={anchor} />;
}
