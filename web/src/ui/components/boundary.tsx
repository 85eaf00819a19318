import { Component } from 'preact';
import type { ComponentChildren } from 'preact';

/**
 * Keeps an exception from reaching the rest of the page: data from an untrusted node can make a component throw, and the
 * security warnings must still appear. It reports the error, unmounts its children, and mounts them again when its parent renders.
 */
export class ErrorBoundary extends Component<{ children: ComponentChildren }> {
  // Not state: the render after an error must be empty even if the parent caused it, because Preact passes a second error upward.
  private failed = false;

  override componentDidCatch(error: unknown): void {
    reportError(error);
    this.failed = true;
    this.forceUpdate();
  }

  override render(): ComponentChildren {
    const { failed } = this;
    this.failed = false;
    return failed ? null : this.props.children;
  }
}
