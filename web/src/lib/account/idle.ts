// The idle timeout of a page (docs/administer/policy.md). Class Account applies the organization's by
// itself; `watchIdle` is for a page with another kind of credential. Nothing here draws anything.

/** A throttle for reports of activity, well below the shortest timeout of one minute. */
export const activityIntervalMs = 5000;

/** How long before a timeout the user is warned. */
export const warningLeadMs = (timeoutSeconds: number): number => Math.min(60_000, 1000 * timeoutSeconds / 3);

/** Calls the listener on each click, touch, key press and turn of the wheel. */
export function onUserActivity(listener: () => void, signal?: AbortSignal, target: EventTarget = globalThis): void {
  for (const type of ['pointerdown', 'keydown', 'wheel']) target.addEventListener(type, listener, { passive: true, capture: true, ...(signal ? { signal } : {}) });
}

export interface IdleOptions {
  /** 0 means never. */
  readonly timeoutSeconds: number;
  /** Called once. The watch has then stopped. */
  onIdle(): void;
  /** Called with true shortly before the timeout, and with false if the user returns. */
  onWarning?(shown: boolean): void;
  /** Work that counts as activity, such as a meeting. It is polled. */
  isBusy?(): boolean;
  readonly target?: EventTarget;
}

/** Returns the function that stops the watch. Time that the computer spends asleep is idle time. */
export function watchIdle({ timeoutSeconds, onIdle, onWarning, isBusy, target }: IdleOptions): () => void {
  if (timeoutSeconds <= 0) return () => undefined;
  const listeners = new AbortController();
  let lastActivity = Date.now();
  let warned = false;
  const update = (isActive: boolean): void => {
    if (Date.now() - lastActivity >= 1000 * timeoutSeconds) { // input that wakes the computer comes too late
      stop();
      return onIdle();
    }
    if (isActive) lastActivity = Date.now();
    const isNear = Date.now() - lastActivity >= 1000 * timeoutSeconds - warningLeadMs(timeoutSeconds);
    if (isNear !== warned) onWarning?.(warned = isNear);
  };
  const timer = setInterval(() => update(isBusy?.() ?? false), 1000);
  function stop(): void {
    clearInterval(timer);
    listeners.abort();
  }
  onUserActivity(() => update(true), listeners.signal, target);
  return stop;
}
