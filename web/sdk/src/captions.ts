import { Failure } from '../../src/lib/api';
import { OwnCaptions } from '../../src/lib/captions/owncaptions';
import type { OwnCaptionsContext } from '../../src/lib/captions/owncaptions';
import { checkLanguage, installLanguage } from '../../src/lib/captions/recognizer';
import type { Action, State } from '../../src/lib/meeting/state';
import type { Store } from '../../src/lib/store';

/** Live captions. Both settings outlast a rejoin. */
export class Captions {
  private readonly context: OwnCaptionsContext & { readonly store: Store<State, Action> };
  private own: OwnCaptions | null = null;
  private stops = 0;

  /** @internal */
  constructor(context: Captions['context']) {
    this.context = context;
  }

  /** Receives `caption` events in a language: by default in all, and with '' in none. */
  async subscribe(language = '*'): Promise<void> {
    await this.context.room.ask('captions', { language });
    this.context.store.dispatch({ type: 'captionsIn', language });
  }

  /**
   * Captions the local participant's speech on the device, until `stop` or the end of the meeting. Call
   * it from a click, so that the browser may download the language. It rejects with `speech_unavailable`
   * if the browser cannot recognize the language on the device. `onFailure` gets what stops it later:
   * `speech_failed`, or `forbidden` if the organization does not allow it.
   */
  async start(language: string, onFailure: (failure: Failure) => void = (failure) => reportError(failure)): Promise<void> {
    this.stop();
    const { stops } = this;
    if (await checkLanguage(language) !== 'available' && !await installLanguage(language)) throw new Failure('speech_unavailable');
    if (stops === this.stops) this.own = new OwnCaptions(this.context, language, onFailure);
  }

  /** Stops captioning the local participant's speech. */
  stop(): void {
    this.stops++;
    this.own?.stop();
    this.own = null;
  }
}
