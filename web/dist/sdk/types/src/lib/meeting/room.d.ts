import type { ObjectCipher } from '../e2ee/chatkeys.js';
import { SendConsent } from '../e2ee/sendconsent.js';
import type { EncryptionSession } from '../e2ee/session.js';
import type { Store } from '../store.js';
import type { Action as HostAction, BreakoutPlan, RecorderAbsence, ReplyTo, ServerEvent } from '../wire.js';
import type { AudioSinks } from './audio.js';
import type { Peer } from './peer.js';
import type { Publishing } from './publishing.js';
import type { RoomHooks } from './roomhooks.js';
import type { RoomOptions } from './roomoptions.js';
import type { Phase } from './session.js';
import type { Fields, RequestType } from './signaling.js';
import type { Action, State } from './state.js';
import type { Tile } from './tiles.js';
import type { RecordingKey } from './vacancy.js';
import type { Shown } from './views.js';
/** Counts of a client's negotiations and recoveries. */
export interface RecoveryStats {
    /** SDP offers received, including the first of each session. */
    readonly offers: number;
    /** Times that the WebSocket was replaced within a session. */
    readonly resumes: number;
    /** Times that a lost session was replaced with a new one. */
    readonly rejoins: number;
}
export declare class Room {
    readonly sendConsent: SendConsent;
    readonly eventListeners: Set<(e: ServerEvent) => void>;
    private readonly store;
    private readonly context;
    private readonly session;
    private readonly continuity;
    /** The latest one, which may be closed. */
    private connection;
    private lobby;
    private encrypts;
    private acceptsFallback;
    private lastPass;
    private spellings;
    private beforeRejoin;
    constructor(store: Store<State, Action>, publishing: Publishing, sinks: AudioSinks, options: RoomOptions, hooks: RoomHooks);
    get phase(): Phase;
    get peer(): Peer | null;
    /** The key of the recording that this client has started, once a recorder has it. It outlasts a reload. */
    get recordingKey(): RecordingKey | null;
    set recordingKey(key: RecordingKey | null);
    /** The track that another participant's tile may show. With encryption, null until the frames in it are that participant's. */
    findVideo({ mid, participant, kind }: Tile): MediaStreamTrack | null;
    /** How many offers, resumes and rejoins this client has seen. */
    get stats(): RecoveryStats;
    /**
     * Joins, if necessary after a wait in the lobby. Rejects with a Failure if the server, a host or
     * the network refuses, and with `interrupted` if the participant leaves meanwhile. With
     * `awaitCapacity`, it waits for an overloaded server or for one without its database.
     */
    enter(awaitCapacity?: boolean): Promise<void>;
    /** For a host that waits because it cannot encrypt: joins, which makes the meeting fall back. */
    joinUnencrypted(): void;
    /** Replaces the connection with one that has a new token and peer connection. Does nothing unless joined. */
    rejoin(delayMs: number, isRestarting?: boolean): void;
    /** Stops rejoining, and keeps the connection until `leave`, so that queued data can arrive. */
    beginLeaving(): void;
    /** Cancels a join or leaves. With `returning`, as when the page is unloaded, a meeting that it leaves empty waits. */
    leave(returning?: boolean): void;
    /** Stores the rejoin token under each name of the room. `room` is the node's name for it. */
    keepPass(pass: string, room?: string): void;
    /** Subscribes to the wanted tracks. */
    subscribe(): void;
    /** Host only: ends the meeting for all participants. The `removed` event then ends this session too. */
    end(): Promise<void>;
    /** Asks anything that the protocol has. */
    ask<T extends RequestType>(type: T, fields: Fields<T>): Promise<ReplyTo[T]>;
    /** The current session's encryption for polls. */
    get cipher(): ObjectCipher | undefined;
    /** Lets the node name one streaming connector for this client to add, or withdraws that. */
    consentToStreaming(granted: boolean): void;
    /** Encrypts a secret to a certified connector that this client has added. */
    sealForConnector(participant: string, purpose: string, secret: Uint8Array): Promise<Uint8Array>;
    /** The encrypted viewer link of the meeting. Throws outside an encrypted session. */
    get viewerLinks(): EncryptionSession['viewerLinks'];
    /** Derives a key from the current epoch for an application's own use. */
    exportKey(label: string): Promise<{
        epoch: number;
        key: Uint8Array;
    }>;
    /** Host only: admits or denies the listed clients of the lobby; with an empty list, all of them. */
    admit(listed: string[], refuse: boolean): Promise<void>;
    /** Host only: makes breakout rooms and sends people there; after some seconds everybody is called back, 0: when a host does it. */
    openBreakouts(rooms: BreakoutPlan[], seconds: number): Promise<void>;
    /** Host only: calls everybody back, after some seconds or at once. */
    closeBreakouts(seconds: number): Promise<void>;
    /** Goes to a breakout room, or with '' to the main one; a host may send somebody else. */
    move(room: string, participant?: string): Promise<void>;
    /** Everywhere: a host writes to all breakout rooms. */
    chat(text: string, everywhere?: boolean): Promise<void>;
    editLine(line: string, text: string): Promise<void>;
    deleteLine(line: string): Promise<void>;
    raiseHand(raised: boolean): Promise<void>;
    react(emoji: string): Promise<void>;
    rename(name: string): Promise<void>;
    /** Captions in a language; '' for no more of them. */
    captions(language: string): Promise<void>;
    /** Host only. Without a participant it is about everybody else, where the action allows that. */
    moderate(action: HostAction, participant?: string, track?: string): Promise<void>;
    /** Host only. With `connectorOnly` it causes no fallback, and resolves to a reason if nothing is recorded. */
    startRecording(connectorOnly: boolean): Promise<RecorderAbsence | undefined>;
    /** Gives the file key of a recording to the recorder that this client has added. */
    sendFileKey(connector: string, recording: string, fileKey: Uint8Array): Promise<void>;
    stopRecording(): Promise<void>;
    /** Asks for new ICE credentials, as after a change of network. */
    restart(): Promise<void>;
    /** How large the tiles are, by their keys; those that are not there are not to be seen. */
    showing(sizes: ReadonlyMap<string, Shown>): void;
    /** Tests the socket, which may have died silently while the page was hidden. */
    checkConnection(): void;
    networkChanged(): void;
    /** Breaks the socket as a bad network would. For tests. */
    dropSocket(): void;
    private get encryption();
    private requireConnection;
    /** Sends a request that needs no encryption. */
    private request;
    private connect;
    private knock;
    private restoreAfterRejoin;
    private reportEnd;
    private forgetStay;
}
