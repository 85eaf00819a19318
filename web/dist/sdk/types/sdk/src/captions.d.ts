import { Failure } from '../../src/lib/api.js';
/** Live captions. Both settings outlast a rejoin. */
export declare class Captions {
    private readonly context;
    private own;
    private stops;
    /** Receives `caption` events in a language: by default in all, and with '' in none. */
    subscribe(language?: string): Promise<void>;
    /**
     * Captions the local participant's speech on the device, until `stop` or the end of the meeting. Call
     * it from a click, so that the browser may download the language. It rejects with `speech_unavailable`
     * if the browser cannot recognize the language on the device. `onFailure` gets what stops it later:
     * `speech_failed`, or `forbidden` if the organization does not allow it.
     */
    start(language: string, onFailure?: (failure: Failure) => void): Promise<void>;
    /** Stops captioning the local participant's speech. */
    stop(): void;
}
