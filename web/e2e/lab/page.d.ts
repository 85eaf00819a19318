// What the type-checked browser tests find in the page of a meeting.
import type { TestHandle } from '../../src/pages/handle';

declare global {
  interface Window {
    readonly sotto: TestHandle;
    readonly lab: { loudest(stream: MediaStream): Promise<number> };
  }
}
