// Detects a video that has stopped although its sender has not turned it off.

export const stallCheckMs = 1000;
const checksUntilStall = 3;
/** The first frame also waits for the subscription, the sender's key and a key frame. */
const checksUntilFirstFrame = 8;

type FrameSource = Pick<HTMLVideoElement, 'requestVideoFrameCallback' | 'cancelVideoFrameCallback'>;

/** Observes at most one frame per check. It counts checks, not time, so a suspended page reports no stall. */
export class StallDetector {
  isStalled = false;
  private readonly video: FrameSource;
  private readonly onChange: () => void;
  private remainingChecks = checksUntilFirstFrame;
  private request = 0;

  constructor(video: FrameSource, onChange: () => void) {
    this.video = video;
    this.onChange = onChange;
  }

  /** Call it every `stallCheckMs` while frames are expected. */
  check(): void {
    if (!this.video.requestVideoFrameCallback) return;
    if (--this.remainingChecks < 0) this.setStalled(true);
    this.cancelRequest();
    this.request = this.video.requestVideoFrameCallback(() => {
      this.remainingChecks = checksUntilStall;
      this.setStalled(false);
    });
  }

  /** Call it when no frames are expected, or the source changes. */
  reset(): void {
    this.cancelRequest();
    this.remainingChecks = checksUntilFirstFrame;
    this.setStalled(false);
  }

  private cancelRequest(): void {
    if (this.request) this.video.cancelVideoFrameCallback(this.request);
    this.request = 0;
  }

  private setStalled(isStalled: boolean): void {
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    this.onChange();
  }
}
