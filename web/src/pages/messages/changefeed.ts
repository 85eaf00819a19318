import { createStore } from '../../lib/store';

/** Reports changes of the client and of the page's models at most once per animation frame, and so not in a hidden tab. */
export class ChangeFeed {
  private readonly revision = createStore<number, void>(0, (count) => count + 1);
  private scheduled = false;

  readonly get = this.revision.get;
  readonly subscribe = this.revision.subscribe;

  readonly notify = (): void => {
    if (this.scheduled) return;
    this.scheduled = true;
    requestAnimationFrame(() => {
      this.scheduled = false;
      this.revision.dispatch();
    });
  };
}
