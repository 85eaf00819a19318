/** A falling interval, for a loss of protection. */
export declare const warningHz: number[];
export declare class AudioSinks {
    private readonly holder;
    private readonly sinks;
    private readonly tracks;
    private readonly blocked;
    private muted;
    constructor(holder: HTMLElement, blocked: (blocked: boolean) => void);
    /** The tracks that shall play, by mid; all others stop. */
    sync(tracks: ReadonlyMap<string, MediaStreamTrack>): void;
    /** To be called from a gesture: plays what the browser held back. */
    resume(): void;
    /** Keeps all of them silent, or no more. */
    mute(on: boolean): void;
    /** Switches to a speaker and remembers it. If the browser refuses it, rejects and changes nothing. */
    selectSpeaker(id: string): Promise<void>;
    /** Handles `devicechange`: uses the default speaker while the selected one is unplugged. */
    updateSpeaker(): Promise<void>;
    /** Plays notes through the chosen speaker; by default those of the speaker test. */
    chime(notesHz?: readonly number[]): Promise<void>;
    private add;
    private attachTrack;
    /** A phone pauses audio for a call or a voice assistant, and does not say when that is over. */
    private replayLater;
    private play;
}
