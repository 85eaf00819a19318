// Whether a machine keeps up with its camera.

const warmUp = 10; // pictures: the first ones are slow everywhere
const judged = 45; // of which the mean counts
const longestMs = 66; // 15 pictures a second, and nothing left for anything else

export class Pace {
  private seen = 0;
  private sum = 0;

  /** Notes how long a picture took. True if it is too long, once it is known. */
  took(ms: number): boolean {
    if (++this.seen <= warmUp) return false;
    this.sum += ms;
    const count = this.seen - warmUp;
    if (count < judged) return false;
    const slow = this.sum / count > longestMs;
    this.seen = warmUp;
    this.sum = 0;
    return slow;
  }
}
