import { failureOf } from '../../../lib/api';

/** Repeats a request, and keeps its latest result. */
export class Poll<T> {
  result: T | null = null;
  /** The error code of the latest request, or ''. */
  error = '';
  private timer: ReturnType<typeof setTimeout> | undefined;
  private generation = 0; // of the latest request; older responses are ignored
  private readonly intervalMs: number;
  private readonly request: () => Promise<T>;
  private readonly onResponse: () => boolean;

  /** `onResponse` reports whether to continue. */
  constructor(request: () => Promise<T>, onResponse: () => boolean, intervalMs = 2000) {
    this.intervalMs = intervalMs;
    this.request = request;
    this.onResponse = onResponse;
  }

  async refresh(): Promise<void> {
    this.stop();
    const { generation } = this;
    const outcome = await this.request().then((result) => ({ result, error: '' }), (e: unknown) => ({ error: failureOf(e).code }));
    if (generation !== this.generation) return;
    Object.assign(this, outcome);
    if (this.onResponse()) this.timer = setTimeout(() => void this.refresh(), this.intervalMs);
  }

  stop(): void {
    clearTimeout(this.timer);
    this.generation++;
  }
}
