// An observable value, for state that lives outside the component tree.

import { useLayoutEffect, useState } from 'preact/hooks';

export class Signal<T> {
  private current: T;
  private readonly listeners = new Set<() => void>();

  constructor(initial: T) {
    this.current = initial;
  }

  get(): T {
    return this.current;
  }

  set(value: T): void {
    this.current = value;
    for (const listener of this.listeners) listener();
  }

  subscribe(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }
}

/** Returns the signal's value, and renders the component again when it changes. */
export function useSignal<T>(signal: Signal<T>): T {
  const [, setSnapshot] = useState(() => signal.get());
  useLayoutEffect(() => {
    const update = (): void => setSnapshot(() => signal.get());
    update();
    return signal.subscribe(update);
  }, [signal]);
  return signal.get();
}
