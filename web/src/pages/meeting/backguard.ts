// Keeps the Back button from unloading the document during a meeting. A permanent `beforeunload`
// listener would not do: iOS ignores it, and it would let the user cancel the reload of a wipe.

const marker = 'before-meeting';

export class BackGuard {
  private prompt: AbortController | null = null;

  /** Inserts a history entry with this URL before the current one. */
  insert(url: string): void {
    const { href } = location;
    history.replaceState(marker, '', url);
    history.pushState(null, '', href);
  }

  /** Reports whether the user has gone back to that entry. The caller must then push another. */
  intercept({ state }: PopStateEvent): boolean {
    if (state !== marker) return false;
    // Until the next user gesture, browsers skip the entry. Their own prompt covers that time.
    this.release();
    this.prompt = new AbortController();
    const options = { signal: this.prompt.signal, capture: true };
    addEventListener('beforeunload', (event) => event.preventDefault(), options);
    addEventListener('click', () => this.release(), options);
    return true;
  }

  release(): void {
    this.prompt?.abort();
  }
}
