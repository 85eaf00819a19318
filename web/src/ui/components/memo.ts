// preact/compat also has a `memo`, but importing it changes event handling for every component.

import { Component, h } from 'preact';
import type { ComponentClass, ComponentChildren, FunctionComponent } from 'preact';

export function isShallowEqual<T extends object>(a: T, b: T): boolean {
  for (const key in a) if (a[key] !== b[key]) return false;
  for (const key in b) if (!(key in a)) return false;
  return true;
}

/** Returns a component that skips its parent's renders while its props are unchanged. */
export function memo<P extends object>(component: FunctionComponent<P>, isEqual: (a: P, b: P) => boolean = isShallowEqual): ComponentClass<P> {
  return class extends Component<P> {
    override shouldComponentUpdate(next: P): boolean {
      return !isEqual(this.props, next);
    }

    override render(props: P): ComponentChildren {
      return h(component, props);
    }
  };
}
