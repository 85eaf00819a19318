/** Protocol version that join and resume must name. */
export declare const protocolVersion = 1;
/** WebSocket subprotocol. */
export declare const subprotocol = "sotto.v1";
/** Limits that are the same on every server; the others come with join.ok. */
export declare const limits: {
    readonly frameBytes: 65536;
    readonly chatBytes: 2048;
    readonly nameChars: 64;
    readonly publications: 8;
    readonly tracksPerRequest: 64;
    readonly viewPixels: 16384;
};
/** Codes of the WebSocket close frame. */
export declare const closeCodes: {
    /** after leave */
    readonly normal: 1000;
    /** the server is shutting down; preceded by the closing event */
    readonly goingAway: 1001;
    /** too many malformed or refused requests, or the join timed out */
    readonly violation: 1008;
    /** a frame far exceeded the size limit */
    readonly tooBig: 1009;
    /** another connection resumed this session; do not reconnect */
    readonly takenOver: 4001;
    /** the client read too slowly; resume */
    readonly slow: 4002;
    /** removed, or the meeting was ended or the room closed; preceded by the removed event */
    readonly removed: 4003;
    /** the session ended on the server; join again */
    readonly expired: 4004;
    /** the meeting moved to another server; resume or knock again at once */
    readonly moved: 4005;
};
/** JoinRequest joins the room that the token names. The first request on a connection is join, resume or knock. */
export interface JoinRequest {
    type: "join";
    /** Protocol version of the client: 1. */
    version: number;
    /** Join token from POST /api/v1/meetings/{room}/token. At most 2048 bytes. */
    token: string;
    /** Display name, without control characters. May be empty only if the token has a name. At most 64 characters. */
    name: string;
    /**
     * Rejoin token from the lobby event or an earlier join.ok. It skips the lobby and restores the earlier role. At most
     * 2048 bytes.
     */
    pass?: string;
    /**
     * The client joins again by itself, after losing the session of pass. If its participant was removed or its meeting
     * has ended, it gets removed or meeting_ended instead of joining as a newcomer.
     */
    rejoin?: boolean;
    /** Tracks to publish immediately. The first offer has an m-section for each, in this order. At most 8 items. */
    publish?: Publication[];
    /** Request data channels. The first offer has an m-section for them if the server supports and permits them. */
    data?: boolean;
    /** Client software and version, such as "web/1", for diagnostics. At most 64 characters. */
    client?: string;
    /**
     * Version of end-to-end encryption that the client supports: 1. Omitted, the meeting falls back to hop-by-hop
     * encryption or refuses the client.
     */
    e2ee?: number;
    /**
     * For a host without e2ee in a guarded room: the user accepts that the meeting falls back to hop-by-hop encryption.
     * Otherwise the host waits in the lobby.
     */
    unencrypted?: boolean;
    /**
     * Extensions of end-to-end encryption that the client supports, as in its MLS credential, and "av1" if it has decoded
     * encrypted AV1 in a test. At most 16 items.
     */
    features?: string[];
    /**
     * URI of the KMS resource that keys a PERC meeting (RFC 8723), for native clients. Excludes e2ee. At most 400 bytes.
     */
    perc?: string;
    /** The user's ID at another installation, if the user joins the call of a space from there. At most 64 bytes. */
    callMember?: string;
    /**
     * A random secret of a SIP gateway, of at least 22 characters. Telephones that join a meeting with the same one share
     * an ICE, DTLS and SRTP association. Ignored for other participants. At most 64 bytes.
     */
    transportKey?: string;
    /** The client accepts reaction events with seq 0, which are not repeated after a resume. */
    transientReactions?: boolean;
    /** The client accepts roster events, and tasks with up to 128 participants to add. */
    batches?: boolean;
    /** The client accepts queued events before the reply, and waits for as long as they arrive. */
    queues?: boolean;
}
/** Publication is one track that a client wants to send. */
export interface Publication {
    source: Source;
    /**
     * Preferred codec: "opus" for audio; "vp8", "vp9", "h264" or "av1" for video. If omitted, the server chooses. At most
     * 16 characters.
     */
    codec?: string;
    /**
     * Send up to three simulcast layers, the lowest first. Video only. A camera's layers differ in size, and a screen's
     * in frame rate.
     */
    simulcast?: boolean;
    /** Start muted. */
    muted?: boolean;
    /**
     * The track is end-to-end encrypted. The server then does not negotiate RED for audio, which it would have to strip
     * for some subscribers, and recordings store the payload unchanged.
     */
    encrypted?: boolean;
}
/** Source identifies what a track captures. */
export type Source = "microphone" | "camera" | "screen" | "screen-audio";
/**
 * ResumeRequest continues a session on a new connection, within resumeWindowMs of the disconnect. If the previous
 * connection is still open, the server closes it with code 4001.
 */
export interface ResumeRequest {
    type: "resume";
    /** Protocol version of the client: 1. */
    version: number;
    /** From join.ok. At most 64 bytes. */
    session: string;
    /** From join.ok. At most 128 bytes. */
    resumeToken: string;
    /** The seq of the last event that the client received; 0 if none. */
    lastSeq: number;
}
/**
 * KnockRequest enters the lobby of the token's room. A client sends it when join fails with the code lobby, and sends
 * join again after admission, on the same or another connection. A waiting client receives no information about the
 * meeting.
 */
export interface KnockRequest {
    type: "knock";
    /** Protocol version of the client: 1. */
    version: number;
    /** Join token from POST /api/v1/meetings/{room}/token. At most 2048 bytes. */
    token: string;
    /** Display name shown to the hosts; same rules as in join. At most 64 characters. */
    name: string;
    /**
     * From the last knock.ok, when the client knocks again after a lost connection. If the server still knows that knock,
     * the client keeps its place or receives the host's decision. At most 128 bytes.
     */
    resumeToken?: string;
    /**
     * As in join. In a guarded room, a client that has declared it neither here nor in the join that sent it to the lobby
     * counts as one without end-to-end encryption.
     */
    e2ee?: number;
}
/** PublishRequest announces new tracks. An offer with an m-section for each follows. */
export interface PublishRequest {
    type: "publish";
    /** The tracks to publish; at least one. At most 8 items. */
    publications: Publication[];
}
/** UnpublishRequest ends tracks of the client. Their m-sections are reused for later publications. */
export interface UnpublishRequest {
    type: "unpublish";
    /** Ids of the client's tracks. At most 64 items. */
    tracks: string[];
}
/**
 * SubscribeRequest subscribes to tracks of other participants. Existing subscriptions are unchanged. A slots event
 * reports which m-sections carry the tracks.
 */
export interface SubscribeRequest {
    type: "subscribe";
    /** Track ids. At most 64 items. */
    tracks: string[];
    /** Replaces the standing subscription. Omitted, it is unchanged. */
    standing?: Standing;
}
/**
 * Standing subscribes to all present and future tracks of some kinds, in whichever breakout room the client is. Without
 * a kind, it adds no further tracks.
 */
export interface Standing {
    audio?: boolean;
    video?: boolean;
    /** The view that each video track gets as it is subscribed. A later view request changes it. */
    view?: DefaultView;
}
/** DefaultView is the size at which a video track is rendered, as in TrackView. */
export interface DefaultView {
    width: number;
    height: number;
}
/** UnsubscribeRequest ends subscriptions. Unknown tracks are ignored. */
export interface UnsubscribeRequest {
    type: "unsubscribe";
    /** Track ids. At most 64 items. */
    tracks: string[];
}
/**
 * ViewRequest reports the size at which the client renders subscribed tracks, so that the server sends no higher
 * resolution than needed. Tracks that are not listed keep their setting; the default is full size. Unknown tracks are
 * ignored.
 */
export interface ViewRequest {
    type: "view";
    /** The tracks whose rendering has changed. At most 64 items. */
    views: TrackView[];
    /**
     * Maximum number of video tracks to receive at once; unchanged if omitted or 0. The server also applies its own
     * limit, and selects the tracks.
     */
    videos?: number;
}
/** TrackView describes how the client renders a track. */
export interface TrackView {
    /** Id of another participant's track. */
    track: string;
    /** Width in physical pixels, at most 16384. With 0 the track is hidden and its video is not sent. */
    width: number;
    /** Height in physical pixels, at most 16384. */
    height: number;
    /** Give this track priority over others. */
    pinned?: boolean;
}
/**
 * DataRequest requests data channels after the join. The next offer has an m-section for them. Existing channels are
 * unaffected.
 */
export interface DataRequest {
    type: "data";
}
/** AnswerRequest is the SDP answer to an offer. Only the server offers, and only one offer is outstanding at a time. */
export interface AnswerRequest {
    type: "answer";
    /** The version of the offer, from its number field. */
    number: number;
    /** The SDP passed to setLocalDescription. It need not contain candidates. At most 65536 bytes. */
    sdp: string;
}
/** MuteRequest mutes or unmutes one of the client's tracks. It takes effect immediately, without renegotiation. */
export interface MuteRequest {
    type: "mute";
    /** Id of one of the client's tracks. At most 64 bytes. */
    track: string;
    /** The desired state. */
    muted: boolean;
}
/** ModerateRequest applies an action to one participant or to all others. Hosts only. */
export interface ModerateRequest {
    type: "moderate";
    action: Action;
    /** Participant id of the target; if omitted, all other participants, for actions that allow it. At most 64 bytes. */
    participant?: string;
    /** For the action mute: the track to mute; if omitted, all audio tracks of the participant. At most 64 bytes. */
    track?: string;
    /** For the action rename: the new name, with the same rules as in join. At most 64 characters. */
    name?: string;
    /** For the action remove: what happens to the viewer links. If omitted, they admit no new viewers. */
    audience?: AudienceChoice;
}
/** Action is a moderation action. */
export type Action = "mute" | "remove" | "mute-data" | "unmute-data" | "stop-share" | "lower-hand" | "spotlight" | "unspotlight" | "quiet" | "unquiet" | "make-host" | "make-participant" | "make-captioner" | "rename" | "ask-unmute";
/** AudienceChoice is a host's decision about the viewer links, which a removed participant may have. */
export type AudienceChoice = "keep" | "disconnect";
/** AdmitRequest admits or denies clients that wait in the lobby. Hosts only. */
export interface AdmitRequest {
    type: "admit";
    /** Knock ids; if omitted, all waiting clients. An empty list is refused. At most 64 items. */
    knocks?: string[];
    /** Deny them instead of admitting them. */
    refuse?: boolean;
    /**
     * The client will add the telephones and encoders among the listed knocks to the MLS group, as connectors. Otherwise
     * they cause a fallback, or keep waiting if the meeting allows none.
     */
    connectors?: boolean;
    /**
     * The user accepts that the listed knocks make the meeting fall back to hop-by-hop encryption. In a guarded room,
     * clients that would cause a fallback keep waiting otherwise.
     */
    unencrypted?: boolean;
}
/**
 * SetDoorRequest sets the room's admission policy. Turning off both lobby and lock admits all waiting clients, except
 * after a removal, and except those that would cause a fallback in a guarded room. Hosts only.
 */
export interface SetDoorRequest {
    type: "door";
    door: Door;
    /** End the policy's afterRemoval, so that those who were removed can return by the link. */
    reopen?: boolean;
    /** End the policy's afterStage, so that those who were on the stage can enter by the room's ID. */
    reopenAfterStage?: boolean;
    /** Ignore the door's field lobby, which another host may have changed since the client has read it. */
    keepLobby?: boolean;
    /** Likewise for the field locked. */
    keepLock?: boolean;
}
/** Door is the admission policy of a room. It does not apply to hosts or to participants with a valid rejoin token. */
export interface Door {
    /** New participants must knock and be admitted by a host. */
    lobby: boolean;
    /** New participants can neither join nor knock. */
    locked: boolean;
    /**
     * The lock was set during an earlier meeting, so ending this one does not clear it. The server ignores this field in
     * a request.
     */
    lockedEarlier?: boolean;
    /**
     * Whether colleagues skip the lobby. A request that omits it keeps the room's setting. The server omits it instead of
     * sending "wait".
     */
    colleagues?: ColleagueAdmission;
    /**
     * Whether those who join, including hosts, get the earlier chat and polls. A request that omits it keeps the room's
     * setting. The server omits it instead of sending "shown".
     */
    history?: ChatHistory;
    /**
     * ID of the space that owns the room. Its lobby is always on, and only members skip it. The server ignores this field
     * in a request. At most 64 bytes.
     */
    space?: string;
    /**
     * Someone was removed from this meeting, so new participants other than colleagues must knock even without the lobby.
     * The server ignores this field in a request.
     */
    afterRemoval?: boolean;
    /**
     * A viewer has been on the stage and knows the room's ID, so new participants must knock even without the lobby,
     * colleagues too. It outlasts the meeting. The server ignores this field in a request.
     */
    afterStage?: boolean;
}
/** ColleagueAdmission is how the lobby treats colleagues: signed-in users of the room's organization. */
export type ColleagueAdmission = "wait" | "admit";
/** ChatHistory is whether a new participant session gets the earlier chat and polls of its meeting. */
export type ChatHistory = "shown" | "hidden";
/**
 * SetGuardRequest allows or refuses further unencrypted publishers and viewers in a guarded room, until the meeting
 * ends. Those that are connected stay. Hosts only.
 */
export interface SetGuardRequest {
    type: "guard";
    guard: Guard;
}
/**
 * Guard is what the hosts of a guarded room have allowed in its meeting. Each of these makes the meeting fall back to
 * hop-by-hop encryption while it is connected.
 */
export interface Guard {
    /** WHIP publishers without end-to-end encryption. */
    publishers: boolean;
    /** WHEP viewers and live streams without end-to-end encryption. */
    viewers: boolean;
}
/** SetMetadataRequest stores application-defined text with the room. The server does not interpret it. Hosts only. */
export interface SetMetadataRequest {
    type: "metadata";
    /** Replaces the previous metadata; "" clears it. At most 4096 bytes. */
    text: string;
}
/**
 * BreakoutOpenRequest opens breakout rooms and moves the listed participants immediately. All others stay in the main
 * room. Hosts only.
 */
export interface BreakoutOpenRequest {
    type: "breakout.open";
    /** The breakout rooms to open; at least one. At most 50 items. */
    rooms: BreakoutPlan[];
    /** Seconds until the breakout rooms close, at most one day. If omitted, they stay open until a host closes them. */
    seconds?: number;
}
/** BreakoutPlan describes a breakout room to open. */
export interface BreakoutPlan {
    /** Same rules as for a participant's name. At most 64 characters. */
    name: string;
    /** Ids of the participants to move there. More can be moved later. At most 64 items. */
    participants: string[];
}
/** BreakoutCloseRequest closes the breakout rooms and returns all participants to the main room. Hosts only. */
export interface BreakoutCloseRequest {
    type: "breakout.close";
    /** Delay in seconds, at most one day. If omitted, the rooms close immediately. */
    seconds?: number;
}
/**
 * BreakoutMoveRequest moves a participant to a breakout room or to the main room. Hosts may move anyone to any room.
 * Other participants may move only themselves, between the main room and their assigned breakout room.
 */
export interface BreakoutMoveRequest {
    type: "breakout.move";
    /** Participant id; if omitted, the client itself. At most 64 bytes. */
    participant?: string;
    /** Breakout room id; if omitted, the main room. At most 64 bytes. */
    room?: string;
}
/** RecordStartRequest starts recording the meeting. All participants receive the recording event. Hosts only. */
export interface RecordStartRequest {
    type: "record.start";
    /** Record only through the connector, so that the request never causes a fallback. */
    connectorOnly?: boolean;
    /** Continue the encrypted recording that this host left as the meeting's last participant. */
    resume?: boolean;
}
/** RecordStopRequest stops the recording. Hosts only. */
export interface RecordStopRequest {
    type: "record.stop";
}
/**
 * RecordKeyRequest gives the recording connector the key with which it encrypts the video. Only the host that admitted
 * the connector sends it, each time it has added the connector to the MLS group. It fails with conflict if that
 * connector is not in the group, and with bad_request if the connector refuses the key.
 */
export interface RecordKeyRequest {
    type: "record.key";
    /** Participant id of the connector. At most 64 bytes. */
    connector: string;
    /** Id of the recording in the host's library. At most 64 bytes. */
    recording: string;
    /** The file key, encrypted to the connector and signed by the host's leaf, in base64url. At most 1024 bytes. */
    sealed: string;
}
/** ChatRequest sends a chat message to all participants in the sender's room or breakout room. */
export interface ChatRequest {
    type: "chat";
    /** Must contain a visible character, and no control characters except line breaks and tabs. At most 2048 bytes. */
    text: string;
    /** Send to the main room and all breakout rooms. Hosts only. */
    everywhere?: boolean;
    /** The end-to-end encrypted message, in base64url; text is then empty. At most 8192 bytes. */
    sealed?: string;
    /** The client shows its user that the chat is saved to a space. Only such messages are saved. */
    archivable?: boolean;
}
/** ChatEditRequest replaces the text of one of the client's own messages. */
export interface ChatEditRequest {
    type: "chat.edit";
    /** Message id. At most 64 bytes. */
    line: string;
    /** The new text; same rules as in chat. At most 2048 bytes. */
    text: string;
    /** The end-to-end encrypted message, in base64url; text is then empty. At most 8192 bytes. */
    sealed?: string;
}
/** ChatDeleteRequest deletes one of the client's own messages. Hosts may delete any message. */
export interface ChatDeleteRequest {
    type: "chat.delete";
    /** Message id. At most 64 bytes. */
    line: string;
}
/** HistoryRequest requests the chat messages that the server retains, including those sent before the client joined. */
export interface HistoryRequest {
    type: "history";
}
/** HandRequest raises or lowers the client's hand. Participants see the change in the updated event. */
export interface HandRequest {
    type: "hand";
    /** The desired state. */
    raised: boolean;
}
/** ReactRequest sends an emoji reaction to the participants. */
export interface ReactRequest {
    type: "react";
    /** Exactly one emoji. At most 64 bytes. */
    emoji: string;
}
/** RenameRequest changes the client's display name. Participants see the change in the updated event. */
export interface RenameRequest {
    type: "rename";
    /** Same rules as in join. At most 64 characters. */
    name: string;
}
/** CaptionRequest sends the text of a live caption. It needs the role captioner, or captions.own. */
export interface CaptionRequest {
    type: "caption";
    /** Participant id of the speaker; omitted if unknown. At most 64 bytes. */
    speaker?: string;
    /** Language tag (RFC 5646), such as "en" or "ja". At most 35 bytes. */
    language: string;
    /**
     * Passage id, chosen by the captioner. A later text with the same passage and language replaces the earlier one. At
     * most 64 bytes.
     */
    passage: string;
    /** The whole passage so far; same rules as in chat. At most 2048 bytes. */
    text: string;
    /** Whether this is the last text of the passage. */
    final?: boolean;
    /** The end-to-end encrypted message, in base64url; text is then empty. At most 8192 bytes. */
    sealed?: string;
    /** The same caption, encrypted for the viewers of the meeting's link, in base64url. At most 8192 bytes. */
    viewerSealed?: string;
    /** Milliseconds since the speech began, which places it in a transcript. More than 120000 count as that. */
    ageMs?: number;
}
/** CaptionsRequest turns the delivery of captions on or off. */
export interface CaptionsRequest {
    type: "captions";
    /** Language tag of the captions to receive, or "*" for all; omit it to turn captions off. At most 35 bytes. */
    language?: string;
}
/** OwnCaptionsRequest announces that the client captions its own participant's speech. */
export interface OwnCaptionsRequest {
    type: "captions.own";
    /** Language tag of the speech; omit it to stop. At most 35 bytes. */
    language?: string;
}
/**
 * RestartRequest requests an ICE restart, for example after a network change. An offer with new ICE credentials
 * follows.
 */
export interface RestartRequest {
    type: "restart";
}
/** LeaveRequest ends the session immediately. The server replies and closes the WebSocket with code 1000. */
export interface LeaveRequest {
    type: "leave";
    /** The client may be back soon, as after a reload. A meeting that it leaves last then waits for it. */
    returning?: boolean;
}
/** EndMeetingRequest ends the meeting for all participants. The room stays open for later meetings. Hosts only. */
export interface EndMeetingRequest {
    type: "end";
}
/** PingRequest checks that the server is reachable. It exists because browsers cannot send WebSocket pings. */
export interface PingRequest {
    type: "ping";
    /** The seq of the last event that the client received. The server may discard events up to it. */
    lastSeq?: number;
}
/**
 * SetEncryptionRequest sets the encryption policy of the room; for hosts. Neither required nor zeroTrust can be taken
 * back.
 */
export interface SetEncryptionRequest {
    type: "encryption";
    policy: EncryptionPolicy;
    /** Refuse connectors. Only with the policy required. */
    zeroTrust?: boolean;
}
/** EncryptionPolicy says whether the meetings of a room are end-to-end encrypted. */
export type EncryptionPolicy = "off" | "preferred" | "required";
/** E2EEKeyRequest asks to be added to the MLS group, after join and after each e2eeReset. */
export interface E2EEKeyRequest {
    type: "e2ee.key";
    /** An MLSMessage with a KeyPackage, in base64url. At most 8192 bytes. */
    keyPackage: string;
    /** ID of the viewer link whose secret the client still has from an earlier group or session. At most 64 bytes. */
    link?: string;
}
/**
 * E2EECommitRequest answers a task. Values that exceed one frame are sent in several requests, whose strings the node
 * concatenates field by field, up to 1.75 MiB for the commit and as much for the rest.
 */
export interface E2EECommitRequest {
    type: "e2ee.commit";
    /** Number of the task. */
    task: number;
    /** An MLSMessage with the commit, in base64url. At most 65536 bytes. */
    commit?: string;
    /** An MLSMessage with the Welcome, in base64url, if the commit adds a member. At most 65536 bytes. */
    welcome?: string;
    /** The chat keys of earlier epochs, encrypted for the new members, in base64url. At most 65536 bytes. */
    chatKeys?: string;
    /**
     * The new epoch's SFrame base key, wrapped for the viewers of the task's link, in base64url. Only the last part has
     * this field and the next. At most 44000 bytes.
     */
    viewerKey?: string;
    /** The secret of that link, encrypted for the members of the new epoch, in base64url. At most 128 bytes. */
    linkSecret?: string;
    /** Participants of the task's add that the commit leaves out. At most 128 items. */
    refused?: string[];
    /**
     * The connectors among refused about which the user is being asked. They are offered again after 2 s. At most 128
     * items.
     */
    deferred?: string[];
    /** Another part follows. */
    more?: boolean;
}
/** E2EEReadyRequest acknowledges a step of the encryption state. */
export interface E2EEReadyRequest {
    type: "e2ee.ready";
    step: number;
}
/** E2EEResetRequest reports that the client cannot process a commit or Welcome. The event e2eeReset follows. */
export interface E2EEResetRequest {
    type: "e2ee.reset";
    /** Epoch of that message. */
    epoch: number;
}
/**
 * E2EEAlarmRequest reports that the client has found evidence of a violation of the end-to-end encryption protocol. The
 * server only counts it.
 */
export interface E2EEAlarmRequest {
    type: "e2ee.alarm";
    /** The kind of alarm, such as "hidden". The server counts an unknown kind as "other". At most 32 bytes. */
    alarm: string;
}
/**
 * WithholdRequest says whether the client sends no media and no text because its user has not agreed to weaker
 * protection, such as a fallback. The server only shows it in the roster.
 */
export interface WithholdRequest {
    type: "withhold";
    withheld: boolean;
}
/**
 * ArchiveRequest announces that the client saves the main room's chat, from now on, and its recordings to a space. The
 * client repeats it if its roster entry loses the mark, as after a failover.
 */
export interface ArchiveRequest {
    type: "archive";
}
/**
 * DialRequest calls a telephone into the meeting. Call events report the progress. In an end-to-end encrypted meeting,
 * the client must then add the telephone's connector. Hosts only.
 */
export interface DialRequest {
    type: "dial";
    /** Call id of the client's choice: at least 8 characters of base64url, new for each call. At most 32 bytes. */
    call: string;
    /**
     * Telephone number, extension, account or SIP address, which the gateway validates. Digits after a comma are sent
     * when the call is answered. At most 128 bytes.
     */
    number: string;
    /**
     * P-256 public key, uncompressed and in base64, to which the gateway encrypts the audio for dial.listen. At most 88
     * bytes.
     */
    listenerKey?: string;
}
/** CancelDialRequest gives up a call of this session that has not been answered. */
export interface CancelDialRequest {
    type: "dial.cancel";
    /** At most 32 bytes. */
    call: string;
}
/** ListenDialRequest fetches the ringback tone or the carrier's announcement of a call of this session. */
export interface ListenDialRequest {
    type: "dial.listen";
    /** At most 32 bytes. */
    call: string;
}
/** TelephoneCommandRequest is a keypad command of a caller who has entered the host PIN. Telephones only. */
export interface TelephoneCommandRequest {
    type: "telephone.command";
    /** One of mute-all, toggle-lock and admit-all. At most 32 bytes. */
    command: string;
    /** The secret that the SIP gateway received for the PIN. At most 64 bytes. */
    proof: string;
}
/** TelephoneVideoRequest sets the field video of the sender's roster entry. Telephones only. */
export interface TelephoneVideoRequest {
    type: "telephone.video";
    /** An empty object removes the field. */
    video: CallerVideo;
}
/** CallerVideo describes the video of a SIP endpoint, which its gateway does not transcode. */
export interface CallerVideo {
    /** The codecs that the endpoint decodes: "vp8", "h264" or both. Omitted if the call has no video. At most 2 items. */
    codecs?: string[];
    /** The size of the largest frame that it decodes. */
    maxPixels?: number;
    /** The highest rate that it accepts, in bit/s. */
    maxBitrate?: number;
    /**
     * Why there is no video ("codec", "encryption", "transport"), or why some is not forwarded ("sender-codec",
     * "sender-limit", "camera-limit"). At most 32 bytes.
     */
    problem?: string;
}
/** ViewerLinkRequest creates, reopens or revokes the meeting's encrypted viewer link; for hosts. */
export interface ViewerLinkRequest {
    type: "viewerLink";
    /**
     * Link ID, a hash of the link's secret; or, to revoke or reopen, the ID of an unencrypted broadcast. At most 64
     * bytes.
     */
    link: string;
    /** Revoke the link instead of creating it. */
    revoke?: boolean;
    /** Let the link admit new viewers again after a removal, instead of creating it. */
    reopen?: boolean;
    /** The link existed before the server restarted. It is refused if the server has no record of it. */
    restore?: boolean;
}
/** StageRequest invites a viewer of the encrypted viewer link into the meeting, or ends that. Hosts only. */
export interface StageRequest {
    type: "stage";
    action: StageAction;
    /** With invite: the ID of the viewer's question. At most 64 bytes. */
    question?: string;
    /** With end: the ID of a guest, or its participant ID. At most 64 bytes. */
    guest?: string;
}
/** StageAction is what a host does with the stage. */
export type StageAction = "list" | "invite" | "end";
/** PollCreateRequest starts a poll in the sender's room or breakout room. */
export interface PollCreateRequest {
    type: "poll.create";
    /** A JSON object with question and options. The server does not interpret it. At most 4096 bytes. */
    text: string;
    /** The end-to-end encrypted poll, in base64url; text is then empty. At most 8192 bytes. */
    sealed?: string;
}
/** PollVoteRequest casts the participant's only vote in a poll. */
export interface PollVoteRequest {
    type: "poll.vote";
    /** Poll id. At most 64 bytes. */
    poll: string;
    /** A JSON object with the index of the option. The server does not interpret it. At most 128 bytes. */
    text: string;
    /** The end-to-end encrypted vote, in base64url; text is then empty. At most 128 bytes. */
    sealed?: string;
}
/** PollEndRequest ends the voting in one of the client's own polls. Hosts may end any poll. */
export interface PollEndRequest {
    type: "poll.end";
    /** Poll id. At most 64 bytes. */
    poll: string;
    /** Also delete the poll and its votes. */
    delete?: boolean;
}
/** PollListRequest requests the polls of the client's room or breakout room. */
export interface PollListRequest {
    type: "poll.list";
}
/**
 * WhiteboardReadRequest requests entries of the whiteboard of the client's room or breakout room, and subscribes the
 * session to its changes.
 */
export interface WhiteboardReadRequest {
    type: "whiteboard.read";
    /** Id of the client's breakout room; empty for the main room. At most 64 bytes. */
    breakout?: string;
    /** The log of the previous reply. If it is not the current one, after is ignored. At most 64 bytes. */
    log?: string;
    /** The position of the previous reply. */
    after?: number;
    /** Request no entries, and only an empty event when the whiteboard is first written. */
    peek?: boolean;
}
/** WhiteboardWriteRequest stores entries and relays them to the other subscribers. It can be repeated. */
export interface WhiteboardWriteRequest {
    type: "whiteboard.write";
    /** Id of the client's breakout room; empty for the main room. At most 64 bytes. */
    breakout?: string;
    /** At most 64 items. */
    entries: WhiteboardEntry[];
    /** Relay one entry without storing it, as for a cursor. The server may drop it. */
    transient?: boolean;
}
/** WhiteboardEntry is a state of one element of a whiteboard. The server does not interpret it. */
export interface WhiteboardEntry {
    /** Random id of the entry. At most 32 bytes. */
    id: string;
    /** Id of the element. At most 32 bytes. */
    element: string;
    /** Ids of the element's entries that this state includes. The server deletes them. At most 16 items. */
    replaces?: string[];
    /** A JSON object in base64url, in a meeting without end-to-end encryption. At most 61440 bytes. */
    text: string;
    /** The end-to-end encrypted object, in base64url; text is then empty. At most 61440 bytes. */
    sealed?: string;
}
/** AttendanceRequest reads who has been in the current meeting, in all of its breakout rooms. Hosts only. */
export interface AttendanceRequest {
    type: "attendance";
    /** The revision of an earlier reply. Only the attendees that have changed since are returned. */
    after?: number;
}
/**
 * QuestionsKeyRequest announces the key with which a host reads questions, and subscribes the host to questionsChanged.
 */
export interface QuestionsKeyRequest {
    type: "questions.key";
    /** Link ID. At most 64 bytes. */
    link: string;
    /** Key ID. At most 32 bytes. */
    key: string;
    /** The public keys, signed with the key of the host's MLS leaf. At most 256 bytes. */
    announcement: string;
    /** The key as viewers get it. Absent while the host waits for the seed. At most 1024 bytes. */
    statement?: string;
}
/** QuestionsGrantRequest hands the link's seed to a host that waits for it; for hosts. */
export interface QuestionsGrantRequest {
    type: "questions.grant";
    /** Participant ID of the waiting host. At most 64 bytes. */
    participant: string;
    /** The seed, encrypted to that host's key. At most 256 bytes. */
    seed: string;
}
/** QuestionsAllowRequest lets viewers send questions, or stops that; for hosts. */
export interface QuestionsAllowRequest {
    type: "questions.allow";
    allowed: boolean;
}
/** QuestionsListRequest requests the hosts' keys and the index of the questions; for hosts. */
export interface QuestionsListRequest {
    type: "questions.list";
}
/** QuestionsReadRequest requests the content of questions; for hosts. */
export interface QuestionsReadRequest {
    type: "questions.read";
    /** Question IDs. At most 32 items. */
    questions: string[];
}
/** QuestionsShareRequest adds content keys for a host that came after the questions; for hosts. */
export interface QuestionsShareRequest {
    type: "questions.share";
    /** At most 64 items. */
    keys: SharedQuestionKey[];
}
/** SharedQuestionKey is the content key of one question for one host. */
export interface SharedQuestionKey {
    /** Question ID. At most 64 bytes. */
    question: string;
    /** Key ID. At most 32 bytes. */
    key: string;
    /** At most 160 bytes. */
    wrapped: string;
}
/** QuestionsPublishRequest shows a question to all viewers and participants, or withdraws it; for hosts. */
export interface QuestionsPublishRequest {
    type: "questions.publish";
    /** Question ID. At most 64 bytes. */
    question: string;
    /** The question, signed and encrypted for the audience. Absent to withdraw it. At most 4096 bytes. */
    sealed?: string;
}
/** QuestionsDismissRequest deletes an unpublished question; for hosts. */
export interface QuestionsDismissRequest {
    type: "questions.dismiss";
    /** Question ID. At most 64 bytes. */
    question: string;
    /** Also delete the other unpublished questions of the same viewer session. */
    all?: boolean;
}
/** QuestionsPublishedRequest requests the published questions. */
export interface QuestionsPublishedRequest {
    type: "questions.published";
}
/**
 * SetRulesRequest changes the rules of the room, which keeps them for later meetings, or those of one participant for
 * this meeting. Hosts only.
 */
export interface SetRulesRequest {
    type: "rules";
    rules: Rules;
    /**
     * Participant id; if omitted, the room. Forbidding something in the room ends all exemptions from that rule. At most
     * 64 bytes.
     */
    participant?: string;
}
/**
 * Rules is what the hosts allow the other participants. They never allow more than a token does. In a request, an
 * omitted field stays as it is. In the rules of a room, it has its default.
 */
export interface Rules {
    /** Unmute, share a screen's audio, and caption their own speech. The default is true. */
    microphone?: boolean;
    /** Start the camera. The default is true. */
    camera?: boolean;
    /** Share a screen. The default is true. */
    screen?: boolean;
    /** Send and edit chat messages. The default is true. */
    chat?: boolean;
    /** Send reactions. The default is true. */
    react?: boolean;
    /** Draw on the whiteboard. The default is true. */
    draw?: boolean;
    /** Start polls. The default is true. */
    poll?: boolean;
    /** Participants arrive muted. The default is false. It cannot be set for one participant. */
    joinMuted?: boolean;
}
/**
 * DeclineUnmuteRequest declines a host's request to unmute, which ends the permission that came with it. It does
 * nothing if no request is open.
 */
export interface DeclineUnmuteRequest {
    type: "unmute.decline";
}
/** CaptionerQueryRequest asks what the captions connectors offer. Hosts only. */
export interface CaptionerQueryRequest {
    type: "captioner.query";
}
/**
 * CaptionerStartRequest brings a captions connector into the meeting, in place of any that is there. In an end-to-end
 * encrypted meeting, the client must then add it. Hosts only.
 */
export interface CaptionerStartRequest {
    type: "captioner.start";
    /** One of the languages of captioner.query. At most 35 bytes. */
    language: string;
    /** An id of the client's choice in base64url, which the connector copies into its credential. At most 32 bytes. */
    admission: string;
    /** Whether to replace only a connector that was lost, and none that was stopped. */
    resume?: boolean;
}
/** CaptionerReportRequest sets the field recognizer of the sender's roster entry. Captions connectors only. */
export interface CaptionerReportRequest {
    type: "captioner.report";
    /** At most 32 bytes. */
    recognizer?: string;
}
/** JoinOK confirms a join. Events follow, starting at seq 1 and including the first offer. */
export interface JoinOK {
    type: "join.ok";
    /** Protocol version of the server. */
    version: number;
    /** Session id, for resume. It is not secret. */
    session: string;
    /** Secret that authorizes resume. */
    resumeToken: string;
    /** The client's own participant id. */
    participant: string;
    role: Role;
    /** Room id. */
    room: string;
    /** All participants in the room, including the client. */
    roster: Participant[];
    limits: Limits;
    /** STUN and TURN servers for RTCPeerConnection. */
    iceServers: ICEServer[];
    /** How long the session can be resumed after a disconnect, in milliseconds. */
    resumeWindowMs: number;
    /** Interval of the server's WebSocket pings and timeout for the pong, in milliseconds. */
    heartbeatMs: number;
    /** The client's tracks, in the order of the request's publish field. */
    tracks: OwnTrack[];
    /** Whether the meeting is being recorded. */
    recording: RecordingState;
    /** Whether recording is enabled on this server. */
    canRecord: boolean;
    /** Whether the server's storage for recordings is nearly full. */
    recordingSpaceLow?: boolean;
    /** Rejoin token, for a new join after the session has ended. Keep it secret. Removal by a host revokes it. */
    pass: string;
    /** The room's admission policy. */
    door: Door;
    /**
     * The open breakout rooms. The client starts in the main room; a rejoining client is then moved to its assigned
     * breakout room.
     */
    breakouts: BreakoutState;
    /** Application-defined room metadata; omitted if empty. */
    metadata?: string;
    /** The clients in the lobby. Empty unless the client is a host. */
    knocks: Knocker[];
    /** State of end-to-end encryption. */
    encryption: EncryptionState;
    /** Present if the room is guarded: what its hosts have allowed. */
    guard?: Guard;
    /** Present in an application's room: what the token allows. */
    permissions?: Permissions;
    /** The rules of the room, which do not bind hosts; omitted if it has none. */
    rules?: Rules;
    /** Whether this is a PERC meeting. It then has no MLS group. */
    perc?: boolean;
    /**
     * For a telephone that joins the MLS group as a connector: the values of these fields in its credential. A telephone
     * without them sends no KeyPackage and uses plaintext.
     */
    admittedBy?: string;
    /** See admittedBy. */
    admission?: string;
}
/** Role determines a participant's permissions. */
export type Role = "host" | "participant" | "captioner";
/** Participant is one entry in a room's roster. */
export interface Participant {
    id: string;
    name: string;
    role: Role;
    tracks: Track[];
    /** False while the participant is disconnected and the session can still be resumed. */
    connected: boolean;
    /** Whether this entry represents the viewers of the broadcast. It exists while there are viewers. */
    broadcast?: boolean;
    /**
     * For the entry of a broadcast, the number of viewers whose media has connected. It lags by a second, and by one more
     * for every 100 participants.
     */
    viewers?: number;
    /** For the entry of a viewer link, why it admits no new viewers; omitted if it does. */
    closedBy?: LinkClosure;
    /**
     * Kind of connector, if this entry is one: a service that a host admitted to the meeting's keys. A "recorder" is
     * listed in every breakout room and cannot be moderated. A "telephone" is otherwise an ordinary participant.
     */
    connector?: string;
    /**
     * Where the meeting is streamed to, if this entry is a stream out. Its connector is "streaming", or it is a broadcast
     * if it receives plaintext.
     */
    destination?: string;
    /** Whether the participant is a caller of a SIP gateway. */
    telephone?: boolean;
    /** Whether the participant is a WHIP or RTMP publisher, which cannot be asked to unmute. */
    encoder?: boolean;
    /**
     * Whether the caller has proved the password of a SIP account, whose name an administrator has set. The name of any
     * other caller is a claim.
     */
    authenticated?: boolean;
    /** The video of a caller that has offered or accepted any. */
    video?: CallerVideo;
    /** State of the participant's data channels; omitted if there are none. */
    data?: DataState;
    /**
     * Time at which the hand was raised, in Unix milliseconds; omitted while it is down. Values are unique and give the
     * speaking order.
     */
    hand?: number;
    /** Whether a host has set the name. */
    nameAssigned?: boolean;
    /** Whether a host has spotlighted the participant. */
    spotlight?: boolean;
    /**
     * Whether a host has disabled the participant's chat. In a meeting of more than 100, only the participant itself gets
     * an update if a rule of the room changes this.
     */
    quiet?: boolean;
    /** The participant's own rules, which replace those of the room. */
    rules?: Rules;
    /** Whether the participant sends nothing because it has not agreed to weaker protection. */
    withheld?: boolean;
    /** For a captions connector whose recognizer has a problem: "slow" or "unavailable". */
    recognizer?: string;
    /** Time since which the participant saves the chat to a space, in Unix milliseconds. */
    archivesSince?: number;
    /** The callMember of the join request. It is not verified. */
    callMember?: string;
    /** Languages of the captions that the participant sends. */
    captions?: string[];
    /** Whether its captions do not reach the viewers of an encrypted link, because its client is older. */
    lacksViewerCaptions?: boolean;
    /** Whether the participant has subscribed to captions. For a broadcast, whether any viewer has. */
    readsCaptions?: boolean;
    /** Email domain of the participant's account; omitted for guests. */
    domain?: string;
    /** Whether the participant is a signed-in user of the room's organization. A bot is not. */
    colleague?: boolean;
    /** In the room of a space: the participant is not signed in as one of its members. */
    nonMember?: boolean;
    /** Whether the participant is a viewer whom a host has invited to the stage. */
    onStage?: boolean;
    /** Whether the client has declared the feature "av1". */
    decodesAv1?: boolean;
    /** Application-defined metadata from the join token. */
    metadata?: string;
    /** The user's ID in the application that signed the join token. */
    subject?: string;
}
/** Limits are the limits that this server applies to a session. */
export interface Limits {
    /** Maximum size of a frame from the client. */
    frameBytes: number;
    /** Maximum size of a chat message. */
    chatBytes: number;
    /** Maximum length of a name, in Unicode code points. */
    nameChars: number;
    /** Sustained request rate. */
    requestsPerSecond: number;
    /** Maximum burst of requests. */
    requestBurst: number;
    /** Maximum number of events that a connection may lag behind. Twice as many are retained for resume. */
    queuedEvents: number;
    /** Maximum number of participants in a room. */
    participants: number;
    /** Maximum number of tracks per participant. */
    publications: number;
    /** Maximum number of video tracks that the client receives at a time; absent if unknown. */
    videos?: number;
    /** Maximum size of a data channel message; 0 if the client may not use data channels. */
    dataBytes: number;
    /** Size limit of the meeting's whiteboards together; absent while they are turned off. */
    whiteboardBytes?: number;
    /** Highest version of encrypted viewer links that the server can serve; absent means 1. */
    viewerLinkVersion?: number;
}
/** ICEServer is an RTCIceServer of WebRTC. */
export interface ICEServer {
    urls: string[];
    username?: string;
    credential?: string;
}
/** OwnTrack is the id assigned to a publication. */
export interface OwnTrack {
    source: Source;
    /** Track id, never reused in the room. */
    track: string;
}
/** RecordingState is the recording status of a meeting. Clients must show an indicator while it is active. */
export interface RecordingState {
    active: boolean;
    /** Start time in Unix milliseconds; 0 if no recording was started. */
    since: number;
    /** Participant id of the host who started it; "" for the administrator. */
    by: string;
    /** Why the recording ended; omitted while it is active or if none was started. */
    ended?: RecordingEnd;
}
/** BreakoutState is the state of a meeting's breakout rooms. */
export interface BreakoutState {
    /** The open breakout rooms. If empty, all participants are in the main room. */
    rooms: Breakout[];
    /** Time at which they close, in Unix milliseconds; 0 if no timer is set. */
    endsAt: number;
    /** Id of the breakout room to which the client may return by itself. A host gets it only in join.ok. */
    assigned?: string;
    /** For a host, while breakout rooms are open: the participants in the main room. */
    main?: BreakoutMember[];
}
/** Knocker is a client that waits in the lobby. */
export interface Knocker {
    /** Knock id, for use in admit. */
    knock: string;
    name: string;
    /** Time of the knock in Unix milliseconds. */
    since: number;
    /** Whether the client is a caller of a SIP gateway. */
    telephone?: boolean;
    /**
     * Whether the caller has proved the password of a SIP account, whose name an administrator has set. The name of any
     * other caller is a claim.
     */
    authenticated?: boolean;
    /** In a guarded room: the client has no end-to-end encryption, so admit needs the field unencrypted. */
    unencrypted?: boolean;
    /** "streaming" for an encoder that waits at the streaming connector. Admit it as a caller is admitted. */
    connector?: string;
    /** Organization of the client's account, whose name the field name then is; omitted for guests. */
    domain?: string;
    /** Whether the client is a signed-in user of the room's organization. A bot is not. */
    colleague?: boolean;
    /** The user's ID in the application that signed the token. */
    subject?: string;
    /** Application-defined text from the token. */
    metadata?: string;
}
/** EncryptionState is the state of end-to-end encryption in a meeting. */
export interface EncryptionState {
    policy: EncryptionPolicy;
    /** No connector may be a member. Only with the policy required. */
    zeroTrust?: boolean;
    /** Number of this step, for e2ee.ready. */
    step: number;
    phase: EncryptionPhase;
    /** Epoch that senders use once the phase is execute; 0 before there is a group. */
    epoch: number;
    /** Why senders send plaintext once the phase is execute, at most 16 causes; empty if they encrypt. */
    fallback: FallbackCause[];
}
/**
 * Permissions is what a participant may do. In an application's token, an omitted field allows nothing, except that
 * react, draw and poll default to chat.
 */
export interface Permissions {
    /** The sources that the participant may publish. At most 8 items. */
    publish?: Source[];
    /** Receive audio, video and captions. */
    subscribe?: boolean;
    /** Send chat messages and vote. It implies readChat. */
    chat?: boolean;
    /** Receive chat messages and their history. */
    readChat?: boolean;
    /** Send and receive on data channels. */
    data?: boolean;
    /** Send reactions. */
    react?: boolean;
    /** Draw on the whiteboard. */
    draw?: boolean;
    /** Start polls and vote. */
    poll?: boolean;
    /** As a host, call telephones into a room that allows them. */
    dial?: boolean;
}
/** Track is a published audio or video track. */
export interface Track {
    id: string;
    source: Source;
    kind: Kind;
    /** "opus", "vp8", "vp9", "h264" or "av1". */
    codec: string;
    muted: boolean;
    simulcast: boolean;
    /** Whether the server has received a packet of the track. */
    live: boolean;
    /** Whether the publisher declared the track end-to-end encrypted. */
    encrypted?: boolean;
}
/** LinkClosure is why a viewer link admits no new viewers. */
export type LinkClosure = "lock" | "removal";
/** DataState is the state of a participant's data channels. */
export type DataState = "open" | "muted";
/** RecordingEnd is the reason why a recording ended. */
export type RecordingEnd = "stopped" | "full" | "failed";
/** Breakout is a breakout room. */
export interface Breakout {
    id: string;
    name: string;
    /** The current members. Empty unless the client is a host. */
    members: BreakoutMember[];
}
/** BreakoutMember is a participant in a breakout room or in the main room, as the hosts in all rooms see it. */
export interface BreakoutMember {
    /** Participant id. */
    participant: string;
    name: string;
    /** Time at which the participant raised the hand, in Unix milliseconds; omitted if it is lowered. */
    hand?: number;
    /** Whether the participant has a microphone or shared audio that is not muted. */
    unmuted?: boolean;
}
/** EncryptionPhase is a step of a change of keys, or of a change between ciphertext and plaintext. */
export type EncryptionPhase = "prepare" | "execute";
/** FallbackCause is one reason why a meeting is encrypted hop by hop only. */
export interface FallbackCause {
    kind: FallbackKind;
    /** Name of the participant, where the cause is one. */
    name?: string;
}
/** Kind is the kind of media. */
export type Kind = "audio" | "video";
/** FallbackKind is the kind of thing that keeps a meeting from being end-to-end encrypted. */
export type FallbackKind = "policy" | "client" | "whip" | "whep" | "recording" | "telephone";
/** ResumeOK confirms a resume. All events after the request's lastSeq follow. */
export interface ResumeOK {
    type: "resume.ok";
    session: string;
    /** The seq of the latest event. The client has caught up once it has received this event. */
    seq: number;
    /** As in subscribe.ok. */
    standing?: boolean;
}
/** KnockOK confirms that the client is in the lobby. The lobby event reports its state and the outcome. */
export interface KnockOK {
    type: "knock.ok";
    /** Knock id, which identifies the waiting client to the hosts. */
    knock: string;
    /** Secret that continues this knock on another connection. */
    resumeToken?: string;
    /** The room is guarded, and admitting the client would end the meeting's end-to-end encryption. */
    unencrypted?: boolean;
    /** With unencrypted: the client is a host, and may send join with the field unencrypted instead of waiting. */
    mayJoin?: boolean;
}
/** PublishOK returns the ids of the new tracks. */
export interface PublishOK {
    type: "publish.ok";
    /** In the order of the request. */
    tracks: OwnTrack[];
}
/** UnpublishOK confirms the request. */
export interface UnpublishOK {
    type: "unpublish.ok";
}
/** SubscribeOK confirms the request. */
export interface SubscribeOK {
    type: "subscribe.ok";
    /** Requested tracks that are not in the room. All other requested tracks are subscribed. */
    missing: string[];
    /** The session has a standing subscription. A server that does not support them never sets it. */
    standing?: boolean;
}
/** UnsubscribeOK confirms the request. */
export interface UnsubscribeOK {
    type: "unsubscribe.ok";
}
/** ViewOK confirms the request. */
export interface ViewOK {
    type: "view.ok";
}
/** DataOK confirms the request. If there is no m-section for data channels yet, an offer with one follows. */
export interface DataOK {
    type: "data.ok";
}
/** AnswerOK confirms the request. */
export interface AnswerOK {
    type: "answer.ok";
}
/** MuteOK confirms the request. */
export interface MuteOK {
    type: "mute.ok";
}
/** ModerateOK confirms the request. */
export interface ModerateOK {
    type: "moderate.ok";
}
/** AdmitOK confirms the request. */
export interface AdmitOK {
    type: "admit.ok";
    /** Knock ids of the request that were no longer in the lobby. */
    missing: string[];
}
/** SetDoorOK confirms the request. */
export interface SetDoorOK {
    type: "door.ok";
}
/** SetGuardOK confirms the request. */
export interface SetGuardOK {
    type: "guard.ok";
}
/** SetMetadataOK confirms the request. */
export interface SetMetadataOK {
    type: "metadata.ok";
}
/** BreakoutOpenOK confirms the request. */
export interface BreakoutOpenOK {
    type: "breakout.open.ok";
    /** Participant ids of the request that are no longer in the meeting. */
    missing: string[];
}
/** BreakoutCloseOK confirms the request. */
export interface BreakoutCloseOK {
    type: "breakout.close.ok";
}
/** BreakoutMoveOK confirms the request. */
export interface BreakoutMoveOK {
    type: "breakout.move.ok";
}
/** RecordStartOK confirms that the recording has started. All participants receive the recording event. */
export interface RecordStartOK {
    type: "record.start.ok";
    /** With connectorOnly: why no recording was started. Omitted if one was. */
    declined?: RecorderAbsence;
}
/** RecorderAbsence says why a meeting cannot be recorded through the connector. */
export type RecorderAbsence = "off" | "unapproved" | "unreachable" | "unencrypted";
/** RecordStopOK confirms that the recording is complete and stored on the server. */
export interface RecordStopOK {
    type: "record.stop.ok";
}
/** RecordKeyOK confirms that the connector has the key. */
export interface RecordKeyOK {
    type: "record.key.ok";
}
/** ChatOK confirms that the message was sent. The sender also receives the chat event, with the same id. */
export interface ChatOK {
    type: "chat.ok";
    /** Message id, unique in the room. */
    id: string;
    /** Server time in Unix milliseconds. */
    at: number;
}
/** ChatEditOK confirms the request. */
export interface ChatEditOK {
    type: "chat.edit.ok";
}
/** ChatDeleteOK confirms the request. */
export interface ChatDeleteOK {
    type: "chat.delete.ok";
}
/** HistoryOK returns the retained chat messages. */
export interface HistoryOK {
    type: "history.ok";
    /** Oldest first. */
    lines: ChatLine[];
    /** Whether older messages were dropped. */
    cut: boolean;
}
/** ChatLine is a chat message from any participant, including the client itself. */
export interface ChatLine {
    /** Message id, unique in the room: "c" followed by a number that increases with every message. */
    id: string;
    /** Participant id of the sender. */
    from: string;
    /** The sender's name at the time of sending. */
    name: string;
    text: string;
    /** Server time in Unix milliseconds. */
    at: number;
    /** Time of the last edit in Unix milliseconds; omitted if never edited. */
    edited?: number;
    /** Whether the message is visible in the main room and all breakout rooms. */
    everywhere?: boolean;
    /** The end-to-end encrypted message, in base64url; text is then empty. */
    sealed?: string;
    /** Whether the sender was shown that the chat is saved to a space. */
    archivable?: boolean;
    /** With archivable: the user ID of the sender's account, or else its callMember. */
    user?: string;
    /** Only in history: the receiver sent it, possibly under an earlier participant id, and may edit it. */
    own?: boolean;
}
/** HandOK confirms the request. */
export interface HandOK {
    type: "hand.ok";
}
/** ReactOK confirms the request. */
export interface ReactOK {
    type: "react.ok";
}
/** RenameOK confirms the request. */
export interface RenameOK {
    type: "rename.ok";
}
/** CaptionOK confirms the request. */
export interface CaptionOK {
    type: "caption.ok";
}
/** CaptionsOK confirms the request. */
export interface CaptionsOK {
    type: "captions.ok";
}
/** OwnCaptionsOK confirms the request. */
export interface OwnCaptionsOK {
    type: "captions.own.ok";
}
/** RestartOK confirms the request. An offer follows. */
export interface RestartOK {
    type: "restart.ok";
}
/** LeaveOK confirms the request. The server then closes the WebSocket. */
export interface LeaveOK {
    type: "leave.ok";
}
/** EndMeetingOK confirms the request. The removed event follows. */
export interface EndMeetingOK {
    type: "end.ok";
}
/** PingOK is the reply to a ping. */
export interface PingOK {
    type: "ping.ok";
    /**
     * Present on a node with many sessions. After losing its WebSocket, a client with nothing to send should wait between
     * an eighth of these milliseconds and all of them before it resumes.
     */
    resumeSpreadMs?: number;
}
/** Failure reports that a request was refused and changed nothing. If the request's id cannot be read, re is 0. */
export interface Failure {
    type: "error";
    error: WireError;
}
/** WireError describes why a request failed. */
export interface WireError {
    code: Code;
    /** Human-readable description, in English. */
    message: string;
    /** Human-readable remedy, in English; may be "". */
    hint: string;
    /** Milliseconds to wait before retrying; 0 if a retry is pointless or needs no delay. */
    retryAfterMs: number;
    /** Tells apart refusals that share a code. If it is missing or unknown, go by the code. */
    cause?: string;
    /** What the cause concerns, such as an address; see docs/reference/causes.md. */
    subject?: string;
}
/** Code is the stable identifier of an error. Programs should match the code, not the message or hint. */
export type Code = "bad_request" | "unsupported_version" | "unauthorized" | "token_expired" | "forbidden" | "room_closed" | "room_full" | "not_found" | "too_large" | "rate_limited" | "too_many" | "conflict" | "stale_offer" | "session_gone" | "internal" | "unsupported_codec" | "lobby" | "room_locked" | "misdirected" | "unavailable" | "removed" | "meeting_ended";
/** SetEncryptionOK confirms the policy. */
export interface SetEncryptionOK {
    type: "encryption.ok";
}
/** E2EEKeyOK confirms that the KeyPackage is stored. */
export interface E2EEKeyOK {
    type: "e2ee.key.ok";
}
/** E2EECommitOK confirms a part, or that the commit was accepted. */
export interface E2EECommitOK {
    type: "e2ee.commit.ok";
}
/** E2EEReadyOK confirms the acknowledgement. */
export interface E2EEReadyOK {
    type: "e2ee.ready.ok";
}
/** E2EEResetOK confirms the report. */
export interface E2EEResetOK {
    type: "e2ee.reset.ok";
}
/** E2EEAlarmOK confirms the report. */
export interface E2EEAlarmOK {
    type: "e2ee.alarm.ok";
}
/** WithholdOK confirms the change. */
export interface WithholdOK {
    type: "withhold.ok";
}
/** ArchiveOK confirms the request. */
export interface ArchiveOK {
    type: "archive.ok";
}
/** DialOK confirms that the call is being placed. */
export interface DialOK {
    type: "dial.ok";
}
/** CancelDialOK confirms the request, also if the call was over already. */
export interface CancelDialOK {
    type: "dial.cancel.ok";
}
/** ListenDialOK has the audio since the previous request. */
export interface ListenDialOK {
    type: "dial.listen.ok";
    /** Encrypted chunks in base64, oldest first. */
    chunks?: string[];
}
/** TelephoneCommandOK confirms the command. */
export interface TelephoneCommandOK {
    type: "telephone.command.ok";
    /** Whether the room is locked now. */
    locked?: boolean;
}
/** TelephoneVideoOK confirms the request. */
export interface TelephoneVideoOK {
    type: "telephone.video.ok";
}
/** ViewerLinkOK confirms the request. The commit that adds or removes the link's leaf follows. */
export interface ViewerLinkOK {
    type: "viewerLink.ok";
}
/** StageOK confirms the request. */
export interface StageOK {
    type: "stage.ok";
    guests: StageGuest[];
}
/** StageGuest is a viewer whom a host has invited to the stage. */
export interface StageGuest {
    id: string;
    /** ID of the question for which the viewer was invited. */
    question: string;
    state: StageState;
    /** Participant ID, in the state joined. */
    participant?: string;
}
/** StageState is how far a guest has come. */
export type StageState = "invited" | "accepted" | "joined";
/** PollCreateOK confirms the request. */
export interface PollCreateOK {
    type: "poll.create.ok";
    /** Poll id. */
    poll: string;
}
/** PollVoteOK confirms the request. */
export interface PollVoteOK {
    type: "poll.vote.ok";
}
/** PollEndOK confirms the request. */
export interface PollEndOK {
    type: "poll.end.ok";
}
/** PollListOK returns the polls. */
export interface PollListOK {
    type: "poll.list.ok";
    /** Oldest first. */
    polls: Poll[];
}
/** Poll is a poll with its votes. */
export interface Poll {
    id: string;
    /** The creator's name at the time of creation. */
    name: string;
    text: string;
    sealed?: string;
    /** Whether the receiver created it. */
    own?: boolean;
    ended?: boolean;
    /** In the order of arrival. */
    votes: Vote[];
}
/** Vote is a vote in a poll. It does not name the voter. */
export interface Vote {
    text: string;
    sealed?: string;
    /** Whether the receiver cast it. */
    own?: boolean;
}
/** WhiteboardReadOK returns a page of entries. */
export interface WhiteboardReadOK {
    type: "whiteboard.read.ok";
    /** Changes when the meeting moves to another server, which starts with an empty whiteboard. */
    log: string;
    entries: WhiteboardEntry[];
    position: number;
    /** Whether entries follow the position. */
    more: boolean;
    /** Whether images may be added. Absent with peek. */
    images?: boolean;
}
/** WhiteboardWriteOK confirms the request. */
export interface WhiteboardWriteOK {
    type: "whiteboard.write.ok";
}
/** AttendanceOK is one page of the attendance. */
export interface AttendanceOK {
    type: "attendance.ok";
    /** At most 500, in the order of their last changes. */
    attendees: Attendee[];
    /** The value of after for the next request. */
    revision: number;
    /** Whether another page follows. */
    more?: boolean;
    /** Tells the meeting from the room's earlier ones. */
    meeting: number;
    /** The server's time, in Unix milliseconds. */
    now: number;
    /** The highest number of viewers that the broadcast has had at one time. */
    peakViewers?: number;
    /** How many records were dropped because the list was full. */
    dropped?: number;
    /** The server keeps no meeting history, so the list has only those who are present. */
    presentOnly?: boolean;
}
/** Attendee is one person's attendance. Its times are in Unix milliseconds. */
export interface Attendee {
    /** The same for all sessions of an account or an application's user, and for a guest's rejoins. */
    id: string;
    /** The latest name. */
    name: string;
    /** The name at the first join; omitted if it is the latest name. */
    joinedAs?: string;
    /** Whether the latest role is host. */
    host?: boolean;
    /** Whether the person has called through a SIP gateway. */
    telephone?: boolean;
    /** Email domain of the account; omitted for guests. */
    domain?: string;
    /** The user's ID in the application that signed the join token. */
    subject?: string;
    /** Start of the first stay. */
    joinedAt: number;
    /** End of the last stay that has ended. */
    leftAt?: number;
    /** Start of the current stay; omitted while the person is absent. */
    since?: number;
    /** Total length of the stays that have ended. */
    durationMs: number;
}
/** QuestionsKeyOK confirms the request. */
export interface QuestionsKeyOK {
    type: "questions.key.ok";
}
/** QuestionsGrantOK confirms the request. */
export interface QuestionsGrantOK {
    type: "questions.grant.ok";
}
/** QuestionsAllowOK confirms the request. */
export interface QuestionsAllowOK {
    type: "questions.allow.ok";
}
/** QuestionsListOK returns them. */
export interface QuestionsListOK {
    type: "questions.list.ok";
    allowed: boolean;
    hosts: QuestionHost[];
    /** The seed, if another host has encrypted it to the receiver's key. */
    seed?: string;
    /** In the order in which to show them. */
    questions: QuestionEntry[];
}
/** QuestionHost is a host that has announced a key. */
export interface QuestionHost {
    participant: string;
    key: string;
    announcement: string;
    statement?: string;
}
/** QuestionEntry describes a question without its content. */
export interface QuestionEntry {
    id: string;
    /** Bit i is set if the content key is wrapped for element i of hosts. */
    readers: number;
    /** Whether the session that asked is still watching. */
    watching?: boolean;
    /** The number of other unpublished questions of that session. */
    others?: number;
    published?: boolean;
}
/** QuestionsReadOK returns those that exist and are wrapped for the receiver's key. */
export interface QuestionsReadOK {
    type: "questions.read.ok";
    questions: SealedQuestion[];
}
/** SealedQuestion is a question as one host gets it. */
export interface SealedQuestion {
    id: string;
    sealed: string;
    /** The content key, encrypted to the host's key. */
    wrapped: string;
}
/** QuestionsShareOK confirms the request. */
export interface QuestionsShareOK {
    type: "questions.share.ok";
}
/** QuestionsPublishOK confirms the request. */
export interface QuestionsPublishOK {
    type: "questions.publish.ok";
}
/** QuestionsDismissOK confirms the request. */
export interface QuestionsDismissOK {
    type: "questions.dismiss.ok";
}
/** QuestionsPublishedOK returns them, with the hosts that vouch for their signing key. */
export interface QuestionsPublishedOK {
    type: "questions.published.ok";
    hosts: QuestionHost[];
    /** In the order of publication. */
    questions: PublishedQuestion[];
}
/** PublishedQuestion is a question that a host has published. */
export interface PublishedQuestion {
    id: string;
    /** Absent if the question was withdrawn. */
    sealed?: string;
}
/** SetRulesOK confirms that the rules are in force. */
export interface SetRulesOK {
    type: "rules.ok";
}
/** DeclineUnmuteOK confirms that no request to unmute is open. */
export interface DeclineUnmuteOK {
    type: "unmute.decline.ok";
}
/** CaptionerQueryOK is empty if no approved connector is connected. */
export interface CaptionerQueryOK {
    type: "captioner.query.ok";
    /** Language tags, the default first. "und" lets the recognizer detect the language. */
    languages?: string[];
    /** Host name of the recognizer. */
    server?: string;
}
/** CaptionerStartOK confirms that a connector is joining. */
export interface CaptionerStartOK {
    type: "captioner.start.ok";
}
/** CaptionerReportOK confirms the request. */
export interface CaptionerReportOK {
    type: "captioner.report.ok";
}
/** OfferEvent is an SDP offer from the server. The server sends the next one only after the answer. */
export interface OfferEvent {
    type: "offer";
    /** Offer version, to be repeated in the answer. */
    number: number;
    /** The SDP for setRemoteDescription. */
    sdp: string;
    /** The purpose of each m-section, in SDP order. */
    sections: OfferSection[];
    /** In a cluster, with new ICE credentials: the servers to set before the offer is applied. */
    iceServers?: ICEServer[];
}
/** OfferSection describes the purpose of one m-section. */
export interface OfferSection {
    /** The mid, as in RTCRtpTransceiver.mid. */
    mid: string;
    /** The source that the client should send on this m-section; omitted if it does not send here. */
    source?: Source;
    /** Id of the track that the client sends on this m-section; omitted for slots and unused m-sections. */
    track?: string;
    /** Whether this is the m-section for data channels. */
    data?: boolean;
}
/** SlotsEvent maps the m-sections on which the server sends to tracks. Every event lists all slots. */
export interface SlotsEvent {
    type: "slots";
    slots: Slot[];
}
/** Slot binds an m-section on which the server sends to a track. */
export interface Slot {
    /** The mid of the m-section. */
    mid: string;
    /** Track id; "" while the slot is free. */
    track: string;
    /** Participant id of the track's publisher; "" while the slot is free. */
    participant: string;
}
/**
 * DemandEvent reports how many layers of a published track the subscribers can use. The client need not encode the
 * higher ones. Until the first such event, all layers are needed, without a limit.
 */
export interface DemandEvent {
    type: "demand";
    /** Id of one of the client's tracks. */
    track: string;
    /** Number of layers, counted from the lowest; at least 1. */
    layers: number;
    /**
     * The bit/s that suit the link of a camera's only viewer. Each layer above the full ones should stay within them.
     * Absent if there is no limit.
     */
    maxBitrate?: number;
    /**
     * Number of layers, counted from the lowest, that fit that link and keep their bitrate and size. It is at least 1 if
     * there is a limit.
     */
    fullLayers?: number;
}
/**
 * QualityEvent reports changes in reception quality: at the server for the client's own tracks, at the client for
 * subscribed tracks. A track's initial grade is good.
 */
export interface QualityEvent {
    type: "quality";
    /** The tracks whose grade has changed. */
    tracks: TrackQuality[];
}
/** TrackQuality is the reception quality of one track. */
export interface TrackQuality {
    /** Track id. */
    track: string;
    grade: Grade;
}
/** Grade is a level of reception quality. */
export type Grade = "good" | "fair" | "poor";
/**
 * DataClosedEvent reports that the server has closed or refused one of the client's data channels, or has lost all of
 * them.
 */
export interface DataClosedEvent {
    type: "dataClosed";
    /** The channel's label; "" for the reason moved, which affects all channels. */
    label: string;
    /**
     * Participant id of the channel's sender, which is the client itself for a channel that it opened; "" for the reason
     * moved. If a receiver was too slow, the sender is notified too, and this field then names the receiver.
     */
    from: string;
    reason: DataReason;
    /** With the reason moved: the channels continue on a restarted SCTP association, and messages may have been lost. */
    restarted?: boolean;
}
/** DataReason is the reason why the server closed a data channel. */
export type DataReason = "slow" | "too-many" | "refused" | "too-large" | "moved" | "evicted";
/** MediaEvent reports the state of the client's media transport, as seen by the server. */
export interface MediaEvent {
    type: "media";
    state: MediaState;
}
/** MediaState is the state of a media transport. */
export type MediaState = "connecting" | "connected" | "disconnected" | "failed" | "closed";
/** JoinedEvent reports that another participant has joined. */
export interface JoinedEvent {
    type: "joined";
    participant: Participant;
    /** Whether the participant is a telephone that continues its call under a new id. */
    resumed?: boolean;
    /** Whether the participant comes from a breakout room or from the main room. */
    moved?: boolean;
}
/** LeftEvent reports that a participant has left. All of the participant's tracks have ended. */
export interface LeftEvent {
    type: "left";
    /** Participant id. */
    participant: string;
    reason: LeftReason;
    /** Whether the participant is a connector whose work another one continues, under a new id. */
    replaced?: boolean;
    /** Whether the participant is a telephone whose call is about to continue under a new id. */
    resuming?: boolean;
    /** With the reason removed: whether a host has sent this guest of the stage back to the audience. */
    sentBack?: boolean;
}
/** LeftReason is the reason why a participant left. */
export type LeftReason = "leave" | "expired" | "removed" | "error" | "moved";
/**
 * UpdatedEvent reports the new state of a participant, possibly the client itself, after a change that has no event of
 * its own.
 */
export interface UpdatedEvent {
    type: "updated";
    participant: Participant;
}
/** TrackAddedEvent reports that a participant, possibly the client itself, has published a track. */
export interface TrackAddedEvent {
    type: "trackAdded";
    /** Participant id. */
    participant: string;
    track: Track;
}
/** TrackRemovedEvent reports that a track has ended. Slots that carried it are free. */
export interface TrackRemovedEvent {
    type: "trackRemoved";
    /** Participant id. */
    participant: string;
    /** Track id. */
    track: string;
}
/** TrackMutedEvent reports that a track was muted or unmuted. */
export interface TrackMutedEvent {
    type: "trackMuted";
    /** Participant id of the owner. */
    participant: string;
    /** Track id. */
    track: string;
    muted: boolean;
    /** Participant id of the owner or host who made the change; "" for the administrator or a rule. */
    by: string;
}
/** TrackLiveEvent reports that the server has received the first packet of a track. */
export interface TrackLiveEvent {
    type: "trackLive";
    /** Participant id of the owner. */
    participant: string;
    /** Track id. */
    track: string;
}
/** SpeakerEvent reports the active speaker. */
export interface SpeakerEvent {
    type: "speaker";
    /** Participant id; "" if there is no active speaker. */
    participant: string;
}
/** RecordingEvent reports that a recording has started or ended. */
export interface RecordingEvent {
    type: "recording";
    recording: RecordingState;
    /** The recording was stopped because the host that started it was removed or revoked. */
    starterRemoved?: boolean;
}
/**
 * UnrecordedEvent lists all tracks that the active recording is missing now, because their media is still encrypted, is
 * damaged or does not arrive. Hosts only. The end of the recording empties the list.
 */
export interface UnrecordedEvent {
    type: "unrecorded";
    tracks: UnrecordedTrack[];
    /** Whether the recording may have gaps, because the recording connector gets no new keys. */
    connector?: boolean;
}
/** UnrecordedTrack is a track that is not being recorded. */
export interface UnrecordedTrack {
    /** Track id. */
    track: string;
    /** Participant id of the publisher, who may be in another breakout room. */
    participant: string;
    /** The publisher's display name. */
    name: string;
    source: Source;
}
/** ChatLineEvent is a chat message from any participant, including the client itself. */
export interface ChatLineEvent {
    type: "chat";
    /** Message id, unique in the room: "c" followed by a number that increases with every message. */
    id: string;
    /** Participant id of the sender. */
    from: string;
    /** The sender's name at the time of sending. */
    name: string;
    text: string;
    /** Server time in Unix milliseconds. */
    at: number;
    /** Time of the last edit in Unix milliseconds; omitted if never edited. */
    edited?: number;
    /** Whether the message is visible in the main room and all breakout rooms. */
    everywhere?: boolean;
    /** The end-to-end encrypted message, in base64url; text is then empty. */
    sealed?: string;
    /** Whether the sender was shown that the chat is saved to a space. */
    archivable?: boolean;
    /** With archivable: the user ID of the sender's account, or else its callMember. */
    user?: string;
    /** Only in history: the receiver sent it, possibly under an earlier participant id, and may edit it. */
    own?: boolean;
}
/** RemovedEvent reports that the client was removed from the meeting. The WebSocket then closes with code 4003. */
export interface RemovedEvent {
    type: "removed";
    reason: RemovedReason;
    /**
     * With the reason admin, why the client's credential ended, if it did: account-ended, device-wiped, signed-out,
     * revoked, links-reset or membership-ended. With the reason room_closed, link-replaced if the room has a new link.
     */
    cause?: string;
}
/** RemovedReason is the reason why the client was removed. */
export type RemovedReason = "host" | "admin" | "room_closed" | "ended";
/**
 * ClosingEvent reports that the server is shutting down. The WebSocket then closes with code 1001. The session cannot
 * be resumed; join again.
 */
export interface ClosingEvent {
    type: "closing";
    /** Human-readable reason. */
    reason: string;
    /** Milliseconds to wait before reconnecting. */
    retryAfterMs: number;
}
/**
 * CanceledEvent reports that the organizer has canceled the scheduled meeting. Those who are present can stay, but the
 * room admits nobody any more, and its lobby is closed. It may be sent more than once.
 */
export interface CanceledEvent {
    type: "canceled";
}
/** LobbyEvent reports the state of a knock to the waiting client. */
export interface LobbyEvent {
    type: "lobby";
    state: LobbyState;
    /** Whether a host is present to admit the client. */
    hosted: boolean;
    /** Set in the state admitted: the rejoin token to send in join, together with a join token. */
    pass?: string;
}
/** LobbyState is the state of a knock. */
export type LobbyState = "waiting" | "admitted" | "refused" | "closed" | "gone" | "ended";
/** KnockedEvent notifies the hosts that a client has entered the lobby. */
export interface KnockedEvent {
    type: "knocked";
    knocker: Knocker;
}
/** KnockOverEvent notifies the hosts that a client has left the lobby. */
export interface KnockOverEvent {
    type: "knockOver";
    knock: string;
    /** The outcome. */
    state: LobbyState;
    /** Participant id of the host who decided; "" if none did. */
    by: string;
}
/** DoorChangedEvent reports a new admission policy. */
export interface DoorChangedEvent {
    type: "door";
    door: Door;
    /** Participant id of the host who changed it; empty if the server did. */
    by: string;
}
/** GuardChangedEvent reports what the hosts have allowed, or that the room has become guarded. */
export interface GuardChangedEvent {
    type: "guard";
    guard: Guard;
    /** Participant id of the host who changed it; "" if none did. */
    by: string;
}
/** MetadataChangedEvent reports new room metadata. */
export interface MetadataChangedEvent {
    type: "metadata";
    text: string;
    /** Participant id of the host who changed it. */
    by: string;
}
/** ChatEditedEvent reports that a message was edited. */
export interface ChatEditedEvent {
    type: "chatEdited";
    /** Message id. */
    id: string;
    text: string;
    /** Server time in Unix milliseconds. */
    edited: number;
    /** The end-to-end encrypted message, in base64url; text is then empty. */
    sealed?: string;
}
/** ChatDeletedEvent reports that a message was deleted. */
export interface ChatDeletedEvent {
    type: "chatDeleted";
    /** Message id. */
    id: string;
    /** Participant id of the sender or host who deleted it. */
    by: string;
}
/** ReactionEvent is a participant's emoji reaction. The server does not store it. */
export interface ReactionEvent {
    type: "reaction";
    /** Participant id. */
    participant: string;
    emoji: string;
}
/** RoleChangedEvent reports that a host has changed the client's role. Other participants receive the updated event. */
export interface RoleChangedEvent {
    type: "role";
    role: Role;
    /** A new rejoin token. The previous one is revoked. */
    pass: string;
}
/** CaptionLineEvent is a caption in the language that the client requested. */
export interface CaptionLineEvent {
    type: "caption";
    /** Participant id of the captioner. */
    from: string;
    /** Participant id of the speaker; "" if unknown. */
    speaker: string;
    language: string;
    /** Passage id. A later text with the same captioner and passage replaces the earlier one. */
    passage: string;
    text: string;
    /** Whether this is the last text of the passage. */
    final: boolean;
    /** The end-to-end encrypted message, in base64url; text is then empty. */
    sealed?: string;
}
/** BreakoutsEvent reports the current breakout rooms. */
export interface BreakoutsEvent {
    type: "breakouts";
    breakouts: BreakoutState;
}
/** BreakoutMemberChangedEvent reports one change of the members in BreakoutState. Only hosts receive it. */
export interface BreakoutMemberChangedEvent {
    type: "breakoutMember";
    /** Breakout room id; "" for the main room. */
    room: string;
    /** Replaces the entry with the same participant id, or is added. */
    member: BreakoutMember;
    /** The member has left the meeting. */
    left?: boolean;
    /** With left: whether the member was removed, or has lost its access to the meeting. */
    removed?: boolean;
}
/**
 * MovedEvent reports that the client is now in another breakout room or in the main room, and exchanges media and chat
 * only with the participants there. The session, its published tracks and the connection remain; all subscriptions have
 * ended.
 */
export interface MovedEvent {
    type: "moved";
    /** Breakout room id; "" for the main room. */
    room: string;
    /** All participants in that room, including the client. */
    roster: Participant[];
}
/** EncryptionChangedEvent carries a new state of end-to-end encryption to the clients that support it. */
export interface EncryptionChangedEvent {
    type: "encryption";
    encryption: EncryptionState;
}
/** E2EETaskEvent asks the client to make the next commit. */
export interface E2EETaskEvent {
    type: "e2eeTask";
    /** Number of the task, for e2ee.commit. */
    task: number;
    /** Epoch that the commit starts. */
    epoch: number;
    /** There is no group: create one first. */
    create?: boolean;
    /** Participants whose leaves are to be removed. */
    remove: string[];
    /** Participants whose leaves stay. Any other leaf is removed too, whichever commit left it there. */
    keep: string[];
    add: E2EEAdd[];
    /** ID of the viewer link that is to have a leaf in the new epoch. */
    link?: string;
    /** The new members must not get the chat keys of earlier epochs. */
    omitChatKeys?: boolean;
}
/** E2EEAdd is a participant that a commit is to add. */
export interface E2EEAdd {
    participant: string;
    /** As sent in e2ee.key. */
    keyPackage: string;
}
/** E2EECommittedEvent carries an accepted commit to the members, its author included. */
export interface E2EECommittedEvent {
    type: "e2eeCommit";
    /** Epoch that the commit starts. */
    epoch: number;
    commit: string;
    /** As sent in e2ee.commit. */
    linkSecret?: string;
}
/** E2EEWelcomeEvent makes the client a member of the group. */
export interface E2EEWelcomeEvent {
    type: "e2eeWelcome";
    /** The client's first epoch. */
    epoch: number;
    welcome: string;
    chatKeys: string;
    /** As sent in e2ee.commit. */
    linkSecret?: string;
}
/** E2EEExcludedEvent says that the client is not in the group and must send a new KeyPackage. */
export interface E2EEExcludedEvent {
    type: "e2eeReset";
    reason: ResetReason;
}
/** ResetReason says why a client is out of the MLS group. */
export type ResetReason = "requested" | "restart" | "policy" | "refused";
/** CallChangedEvent reports the progress of a call to the host that placed it. */
export interface CallChangedEvent {
    type: "call";
    call: string;
    state: CallState;
    /** Why the call has failed, where the state does not say it all. Ignore an unknown cause. */
    cause?: string;
}
/** CallState is the progress of a dial-out. Every state but ringing is final. */
export type CallState = "ringing" | "answered" | "canceled" | "busy" | "no-answer" | "declined" | "invalid-number" | "not-allowed" | "limit" | "no-route" | "failed" | "unconfirmed";
/** StageChangedEvent tells the hosts who is invited to the stage or is on it. */
export interface StageChangedEvent {
    type: "stage";
    guests: StageGuest[];
}
/** StageRejoinEvent gives a guest on the stage the rejoin token with which it returns to the audience. */
export interface StageRejoinEvent {
    type: "viewerRejoin";
    /** For the header Sotto-Rejoin of the guest's next WHEP offer. */
    token: string;
}
/** PollCreatedEvent reports a new poll. */
export interface PollCreatedEvent {
    type: "pollCreated";
    poll: Poll;
}
/** PollVotedEvent reports a new vote. */
export interface PollVotedEvent {
    type: "pollVoted";
    /** Poll id. */
    poll: string;
    /** Position among the poll's votes, from 0. */
    index: number;
    vote: Vote;
}
/** PollEndedEvent reports that a poll accepts no more votes. */
export interface PollEndedEvent {
    type: "pollEnded";
    /** Poll id. */
    poll: string;
    deleted?: boolean;
}
/** WhiteboardChangedEvent relays a write. Its seq is 0, and it is not repeated after a resume. */
export interface WhiteboardChangedEvent {
    type: "whiteboard";
    /** Participant id of the writer. */
    from: string;
    /** Id of the breakout room; empty for the main room. */
    breakout: string;
    entries: WhiteboardEntry[];
    transient?: boolean;
}
/**
 * QueuedEvent reports that a join waits for its turn, because many clients are arriving. It precedes the reply, has seq
 * 0, and is repeated at least every 3 s. Only a client that has declared queues gets it.
 */
export interface QueuedEvent {
    type: "queued";
    /** Place among the clients that wait for this meeting, from 1. */
    position: number;
}
/**
 * RosterEvent carries several changes of the roster, to be applied in order. In a large meeting, a client that has
 * declared batches gets it in place of the events that RosterChange lists.
 */
export interface RosterEvent {
    type: "roster";
    changes: RosterChange[];
}
/** RosterChange has exactly one field, which is named after the event whose fields it has. */
export interface RosterChange {
    joined?: Joined;
    left?: Left;
    updated?: Updated;
    trackAdded?: TrackAdded;
    trackRemoved?: TrackRemoved;
    trackLive?: TrackLive;
}
/** Joined reports that another participant has joined. */
export interface Joined {
    participant: Participant;
    /** Whether the participant is a telephone that continues its call under a new id. */
    resumed?: boolean;
    /** Whether the participant comes from a breakout room or from the main room. */
    moved?: boolean;
}
/** Left reports that a participant has left. All of the participant's tracks have ended. */
export interface Left {
    /** Participant id. */
    participant: string;
    reason: LeftReason;
    /** Whether the participant is a connector whose work another one continues, under a new id. */
    replaced?: boolean;
    /** Whether the participant is a telephone whose call is about to continue under a new id. */
    resuming?: boolean;
    /** With the reason removed: whether a host has sent this guest of the stage back to the audience. */
    sentBack?: boolean;
}
/**
 * Updated reports the new state of a participant, possibly the client itself, after a change that has no event of its
 * own.
 */
export interface Updated {
    participant: Participant;
}
/** TrackAdded reports that a participant, possibly the client itself, has published a track. */
export interface TrackAdded {
    /** Participant id. */
    participant: string;
    track: Track;
}
/** TrackRemoved reports that a track has ended. Slots that carried it are free. */
export interface TrackRemoved {
    /** Participant id. */
    participant: string;
    /** Track id. */
    track: string;
}
/** TrackLive reports that the server has received the first packet of a track. */
export interface TrackLive {
    /** Participant id of the owner. */
    participant: string;
    /** Track id. */
    track: string;
}
/**
 * QuestionsChangedEvent tells a host that the reply to questions.list has changed. It is not repeated until the host
 * has sent that request.
 */
export interface QuestionsChangedEvent {
    type: "questionsChanged";
}
/** QuestionPublishedEvent reports that a host has published or withdrawn a question. */
export interface QuestionPublishedEvent {
    type: "questionPublished";
    question: PublishedQuestion;
}
/** RulesChangedEvent reports the new rules of the room. Those of one participant come in the updated event. */
export interface RulesChangedEvent {
    type: "rules";
    rules: Rules;
    /** Participant id of the host who changed them; empty if none did. */
    by: string;
}
/**
 * UnmuteAskedEvent reports that a host asks the client's user to unmute. Within two minutes the client may then unmute
 * once, whatever the rules say. It must ask its user first, and send unmute.decline if they decline.
 */
export interface UnmuteAskedEvent {
    type: "unmuteAsked";
    /** Participant id of the host. */
    by: string;
}
/** MeetingRequest is the body of POST /api/v1/meetings. */
export interface MeetingRequest {
    /** Start with the lobby enabled: everyone except hosts must knock. */
    lobby?: boolean;
    /** With lobby: signed-in users of the room's organization join without knocking. */
    admitColleagues?: boolean;
    /** Return the calling account's personal room instead of a new room. */
    personal?: boolean;
    /** Keep the host token valid until at least this time, in Unix milliseconds. The default is 30 days. */
    until?: number;
    /** Encryption policy of the room; omitted, the server's default. */
    encryption?: EncryptionPolicy;
    /** Refuse connectors. Only with the policy required. */
    zeroTrust?: boolean;
    /**
     * In a guarded room, only a host can make a meeting fall back to hop-by-hop encryption. A new room is guarded unless
     * the request has "guarded": false, which a Go program sends by setting Unguarded. If the operator has turned
     * encryption.guard off, it is guarded only if this is true and the field encryption is set.
     */
    guarded?: boolean;
    /**
     * The application's name for the room. A repeated request returns the same room. Requires an API key. At most 256
     * bytes.
     */
    roomName?: string;
    /**
     * ID of a space of the calling account, which then owns the room: its members join directly, and everyone else
     * knocks. At most 64 bytes.
     */
    space?: string;
    /** Omit the new room from the account's list of rooms, because its link is never shared. */
    unlisted?: boolean;
    /** Start with the history hidden: those who join get no earlier chat or polls. */
    hideHistory?: boolean;
    /** What participants other than hosts may do. A personal room keeps its rules. */
    rules?: Rules;
    /**
     * The host token is not passed on, because other hosts get a hostLink. It then stays valid when a host who has joined
     * with it is removed.
     */
    privateHostToken?: boolean;
    /** Let the application bring telephones into the room. Requires an API key that allows telephones. */
    telephones?: boolean;
}
/** Meeting is the response to POST /api/v1/meetings. */
export interface Meeting {
    /** Room id. */
    room: string;
    /** The meeting link to share with participants. */
    url: string;
    /** Grants the host role in this room. Keep it secret. */
    hostToken: string;
    /** Whether the room is guarded. */
    guarded?: boolean;
    /** The name from the request. If the room already existed, hostToken is empty. */
    roomName?: string;
}
/** TokenRequest is the body of POST /api/v1/meetings/{room}/token. */
export interface TokenRequest {
    /** The meeting's host token. With it, the join token grants the host role. At most 2048 bytes. */
    hostToken?: string;
    /** Role to grant instead of host. Requires a host token or an API key. */
    role?: Role;
    /** Display name to embed in the token. It overrides the name in join. At most 64 characters. */
    name?: string;
    /**
     * Application-defined participant metadata, visible to all clients in the room. Requires a host token or an API key.
     * At most 768 bytes.
     */
    metadata?: string;
    /** The user's ID in the application, visible to all clients in the room. Requires an API key. At most 128 bytes. */
    subject?: string;
    /** What the participant may do; omitted, everything. Requires an API key. */
    permissions?: Permissions;
    /** Lifetime of the token: 300 by default, and 86400 at most. Requires an API key. */
    lifetimeSeconds?: number;
    /** A join with the token ends the subject's other sessions in the room. Requires a subject. */
    singleSession?: boolean;
    /** Also return a host token for another person. Requires a host token. */
    hostLink?: boolean;
}
/** TokenReply is the response to POST /api/v1/meetings/{room}/token. */
export interface TokenReply {
    /** The join token. */
    token: string;
    role: Role;
    /** Expiry in Unix milliseconds. */
    expiresAt: number;
    /** A host token, for the room's signed-in owner who sent none. */
    hostToken?: string;
    /** A host token for another person. It ends when a host who has joined with it is removed. */
    hostLink?: string;
}
/** CodeRequest is the body of POST /api/v1/meetings/{room}/code. */
export interface CodeRequest {
    /** Keep the code valid until at least this time, in Unix milliseconds. The default is one day. */
    until?: number;
}
/** CodeReply is the response to POST /api/v1/meetings/{room}/code. */
export interface CodeReply {
    /** Ten digits, as in "482-913-0564". */
    code: string;
    /** Expiry in Unix milliseconds. */
    expiresAt: number;
}
/** FindRequest is the body of POST /api/v1/codes. */
export interface FindRequest {
    /** The meeting code. Spaces and hyphens are ignored. At most 64 characters. */
    code: string;
}
/** FindReply is the response to POST /api/v1/codes. */
export interface FindReply {
    /** Room id. */
    room: string;
}
/** WatchRequest is the body of POST /api/v1/meetings/{room}/watch-token. */
export interface WatchRequest {
    /** The meeting's host token. Only hosts may invite viewers. At most 2048 bytes. */
    hostToken: string;
}
/** WatchReply is the response to POST /api/v1/meetings/{room}/watch-token. */
export interface WatchReply {
    /** Bearer token for WHEP, and the URL fragment of a link to /watch/{reference}. */
    token: string;
    /** Expiry in Unix milliseconds. */
    expiresAt: number;
    /** Room reference. Give it to viewers in place of the room ID, with which they could join. */
    reference?: string;
}
/** ResetLinksRequest is the body of POST /api/v1/meetings/{room}/reset-links. */
export interface ResetLinksRequest {
    /** The room's host token. The room's signed-in owner needs none. At most 2048 bytes. */
    hostToken?: string;
}
/** ResetLinksReply is the response to POST /api/v1/meetings/{room}/reset-links. */
export interface ResetLinksReply {
    /** Replaces all earlier host tokens of the room. Keep it secret. */
    hostToken: string;
}
/** RoomRulesRequest is the body of POST /api/v1/meetings/{room}/rules. */
export interface RoomRulesRequest {
    /** The meeting's host token. The room's signed-in owner and its application need none. At most 2048 bytes. */
    hostToken?: string;
    /** The rules to change; omitted, the request only reads them. */
    rules?: Rules;
}
/** RoomRules is the response to POST /api/v1/meetings/{room}/rules. */
export interface RoomRules {
    rules: Rules;
}
/** OwnedRooms is the response to GET /api/v1/rooms. */
export interface OwnedRooms {
    /** At most 100 open rooms: the personal one, and then the most recently used. */
    rooms: OwnedRoom[];
    /** Whether there are more, which the query parameter offset selects. */
    more?: boolean;
}
/** OwnedRoom is the response to GET /api/v1/rooms/{room}. */
export interface OwnedRoom {
    /** Room id. */
    room: string;
    /** Whether it is the account's personal room. */
    personal?: boolean;
    /** ID of the space that owns the room. */
    space?: string;
    /** Title of the meeting that is scheduled in the room. */
    title?: string;
    /** When the room was last used, to within ten minutes, or else created, in Unix milliseconds. Omitted if unknown. */
    usedAt?: number;
}
/** ReplacedLink is the response to POST /api/v1/rooms/{room}/replace-link. */
export interface ReplacedLink {
    /** The new room id. */
    room: string;
    /** The new meeting link. */
    url: string;
    /** Grants the host role in the new room. Keep it secret. */
    hostToken: string;
    /** The new meeting code, if the room had one. */
    code?: string;
}
/** HostPINRequest is the body of POST /api/v1/meetings/{room}/host-pin. */
export interface HostPINRequest {
    /** A host token of the room. At most 2048 bytes. */
    hostToken: string;
    /** Whether to make a new PIN, which replaces the room's current one. */
    create?: boolean;
    /** Whether to delete the room's PIN. */
    delete?: boolean;
}
/** HostPINReply is the response to POST /api/v1/meetings/{room}/host-pin. */
export interface HostPINReply {
    /** The eight digits, only in the response that creates them. */
    pin?: string;
    /** Expiry of the room's PIN in Unix milliseconds; absent if it has none. */
    expiresAt?: number;
}
/** ViewerKeys is the response to GET /whep/{room}/keys. */
export interface ViewerKeys {
    /** The wrapped keys of the requested epochs in base64url, the oldest first. */
    keys: string[];
}
/** StageAnswer is the body of POST /api/v1/meetings/{room}/stage, in which the room may be a reference. */
export interface StageAnswer {
    /** From the viewer's feed. At most 64 bytes. */
    invitation: string;
    /**
     * A secret of at least 16 bytes that the viewer chooses. Only a request with the same one can be repeated. At most 64
     * bytes.
     */
    nonce: string;
    /** End the invitation instead of accepting it. */
    decline?: boolean;
}
/** StageTokens is the response to POST /api/v1/meetings/{room}/stage. It is empty after decline. */
export interface StageTokens {
    /** Join token. */
    token?: string;
    /** Rejoin token for the first join. It is omitted once the guest has joined. */
    pass?: string;
}
/** ScheduleRequest is the body of POST /api/v1/schedule. */
export interface ScheduleRequest {
    /** One line of text, shown to everyone who has the link. At most 200 characters. */
    title: string;
    /** Local time of the first occurrence, as in "2027-03-01T09:30". At most 16 bytes. */
    start: string;
    /** IANA time zone of start, as in "Europe/Berlin". At most 64 bytes. */
    timeZone: string;
    /** Duration of each occurrence. */
    minutes: number;
    /** Omitted for a single meeting. */
    repeat?: Recurrence;
    /** With repeat: the last local date on which the meeting may occur, as in "2027-06-30". At most 10 bytes. */
    repeatUntil?: string;
    /** Whether to guard the room, as in POST /api/v1/meetings. */
    guarded?: boolean;
    /** Signed-in users of the organizer's organization join without knocking, also before the organizer. */
    admitColleagues?: boolean;
    /** What participants other than hosts may do. */
    rules?: Rules;
}
/** Recurrence is the rule by which a scheduled meeting repeats. */
export type Recurrence = "daily" | "weekdays" | "weekly" | "biweekly" | "monthly";
/** Schedule is the response to GET /api/v1/schedule and GET /api/v1/meetings/{room}/schedule. */
export interface Schedule {
    /** In the order of their next occurrence. */
    meetings: ScheduledMeeting[];
}
/** ScheduledMeeting is a meeting, or a series of meetings, that an account has scheduled. */
export interface ScheduledMeeting {
    /** Room id. */
    room: string;
    title: string;
    /** Start of the current or next occurrence, or else of the last one, in Unix milliseconds. */
    at: number;
    /** Duration of each occurrence. */
    minutes: number;
    /** IANA time zone in which the meeting keeps its time of day. */
    timeZone: string;
    /** Omitted for a single meeting. */
    repeat?: Recurrence;
    /** Start of the last occurrence, in Unix milliseconds. */
    lastAt: number;
    /** The meeting code. */
    code: string;
    /** For the organizer only: a token that grants the host role. */
    hostToken?: string;
}
/** ScheduleSettings is what an organizer can edit, in GET and PUT /api/v1/meetings/{room}/schedule/settings. */
export interface ScheduleSettings {
    /** Without guarded, admitColleagues and rules, which belong to the room. */
    meeting: ScheduleRequest;
    /** IDs of users of the organizer's organization. At most 100 items. */
    invitees: string[];
}
/** MeetingProgress is the response to POST /api/v1/meetings/{room}/schedule/progress. */
export interface MeetingProgress {
    /** Whether anyone is in the meeting or in its lobby. */
    inProgress: boolean;
}
/** Invitations is the response to GET /api/v1/schedule/invitations. */
export interface Invitations {
    invitations: Invitation[];
}
/** Invitation is a scheduled meeting as an invitee sees it. */
export interface Invitation {
    meeting: ScheduledMeeting;
    /** ID of the organizer's account. */
    organizer: string;
    /** Increases when the meeting changes. */
    revision: number;
    /** "invited" or "changed" until the invitee has acknowledged it, or "cancelled". */
    notice?: string;
    /** With "cancelled": a client has told the invitee. */
    announced?: boolean;
}
/** InvitationReply is the body of POST /api/v1/meetings/{room}/schedule/reply. */
export interface InvitationReply {
    /** The revision that the invitee has seen. */
    revision: number;
    /** Decline the invitation, or dismiss a cancelled one. */
    remove?: boolean;
    /** The client has told the invitee of the cancellation. It has no effect on any other invitation. */
    announced?: boolean;
}
/** MeetingAccess is the response to GET /api/v1/access: what the caller may do without a bearer token. */
export interface MeetingAccess {
    create: boolean;
    join: boolean;
}
/** ShareAddress is the response to GET /api/v1/address. Exactly one field is set. */
export interface ShareAddress {
    /** The origin at which other devices can reach the server, as in "https://192.168.1.20:8443". */
    url?: string;
    /** Why there is no such origin. */
    problem?: ShareProblem;
}
/** ShareProblem is the reason why a server has no address for other devices. */
export type ShareProblem = "loopback" | "offline" | "certificate" | "forwarded";
/** DialIn is the response to GET /api/v1/dial-in. It is empty while no SIP gateway is connected. */
export interface DialIn {
    /** Telephone numbers at which a caller enters the meeting code. */
    numbers?: DialInNumber[];
    /** Host, perhaps with a port and ";transport=tls", for the address sip:CODE@host. */
    sipHost?: string;
    /** Whether hosts can send dial. */
    dialOut?: boolean;
}
/** DialInNumber is a telephone number of the server. */
export interface DialInNumber {
    /** In E.164 form, with its "+". */
    number: string;
    /** A description, such as a city. */
    label?: string;
}
/**
 * RoomEncryption is the response to GET /api/v1/meetings/{room}/encryption: what a client that joins now would find. It
 * is the server's claim, and proves nothing.
 */
export interface RoomEncryption {
    policy: EncryptionPolicy;
    /** No connector may be a member. Only with the policy required. */
    zeroTrust?: boolean;
    /** Why the meeting is not end-to-end encrypted, each kind once; empty if it is, or will be. */
    fallback: FallbackKind[];
    /** Whether the room admits only the tokens of its application. */
    applicationOnly?: boolean;
}
/**
 * ParticipantList is the response to GET /api/v1/meetings/{room}/participants. The responses to mute and remove list
 * the participants that the request selected.
 */
export interface ParticipantList {
    participants: Participant[];
    /** The clients in the lobby, longest waiting first. Only the response to GET has them. */
    waiting?: Knocker[];
}
/** PlaceCallRequest is the body of POST /api/v1/meetings/{room}/calls. */
export interface PlaceCallRequest {
    /**
     * The application's name for the call: 1 to 64 letters, digits, "-" and "_". A repeated request returns the same
     * call. At most 64 bytes.
     */
    id: string;
    /**
     * Telephone number, extension, account or SIP address. Digits after a comma are sent when the call is answered. At
     * most 128 bytes.
     */
    number: string;
    /** The application's ID of the callee, as in a token. At most 128 bytes. */
    subject?: string;
    /** The callee's display name; omitted, the gateway chooses one. At most 64 characters. */
    name?: string;
    /** The metadata of the participant. At most 768 bytes. */
    metadata?: string;
}
/** CallCodeRequest is the body of POST /api/v1/meetings/{room}/call-codes. */
export interface CallCodeRequest {
    /** The application's ID of the caller, as in a token. At most 128 bytes. */
    subject: string;
    /** The caller's display name; omitted, the gateway chooses one. At most 64 characters. */
    name?: string;
    /** The metadata of the participant. At most 768 bytes. */
    metadata?: string;
    /** How long the code can be used, up to 3600. The default is 600. */
    lifetimeSeconds?: number;
}
/** CallCode is the response to POST /api/v1/meetings/{room}/call-codes. */
export interface CallCode {
    /** Brings one caller to the waiting room. Keep it secret. No other response or event has it. */
    code: string;
    /** When the code ends if nobody has used it, in Unix milliseconds. */
    expiresAt: number;
    /** The call, in the state expected. */
    call: ApplicationCall;
    /** Telephone numbers at which the caller enters the code. */
    numbers?: DialInNumber[];
    /** Host for the address sip:CODE@host. */
    sipHost?: string;
}
/** ApplicationCall is a telephone call in an application's room. */
export interface ApplicationCall {
    id: string;
    kind: CallKind;
    state: ApplicationCallState;
    /**
     * Why the call has ended: the state of a failed dial, such as busy, or one of hangup, ended, removed, replaced,
     * denied, expired, revoked, meeting-ended and lost. Expect further values.
     */
    reason?: string;
    /** Why a dial has failed, where the reason does not say it all. */
    cause?: string;
    /** What an outbound call has dialed, without post-dial digits. */
    number?: string;
    subject?: string;
    name?: string;
    metadata?: string;
    /** Participant id, in the state joined. */
    participant?: string;
    /** Knock id, in the state waiting. */
    knock?: string;
    /** Participant id of the host who has dialed; omitted for the back end's calls. */
    placedBy?: string;
    /** In Unix milliseconds. */
    createdAt: number;
}
/** CallKind is the direction of a call. */
export type CallKind = "outbound" | "inbound";
/** ApplicationCallState is the progress of a call in an application's room. Only ended is final. */
export type ApplicationCallState = "expected" | "dialing" | "ringing" | "answered" | "waiting" | "joined" | "ended";
/** CallList is the response to GET /api/v1/meetings/{room}/calls. */
export interface CallList {
    /** The meeting's calls and unused codes, and those that have ended recently, oldest first. */
    calls: ApplicationCall[];
}
/** Webhook is an application's receiver of the events of its rooms. */
export interface Webhook {
    url: string;
    /** Signs the events. Only the response to PUT has it, and it is the same for the same key and URL. */
    secret?: string;
    /** Number of events that wait for delivery. */
    queued: number;
    /** Whether the receiver has answered 410. Registering it again resumes the delivery. */
    disabled?: boolean;
    /** Why the last delivery failed; omitted after a success. */
    lastError?: string;
}
/** RecordingVideo is the response to GET /api/v1/application/recordings/{id}. */
export interface RecordingVideo {
    /** One of recording, preparing, ready and failed. */
    state: string;
    /** Why it has failed, or is not being prepared yet. */
    reason?: string;
    /** What the video lacks. */
    notes?: string[];
    /** Length of the video in milliseconds. */
    durationMs: number;
    /** Size of the encrypted video. */
    bytes: number;
}
/** HTTPError is the body of every HTTP response with status 400 or above. */
export interface HTTPError {
    error: WireError;
}
/** Every request. */
export type ClientRequest = JoinRequest | ResumeRequest | KnockRequest | PublishRequest | UnpublishRequest | SubscribeRequest | UnsubscribeRequest | ViewRequest | DataRequest | AnswerRequest | MuteRequest | ModerateRequest | AdmitRequest | SetDoorRequest | SetGuardRequest | SetMetadataRequest | BreakoutOpenRequest | BreakoutCloseRequest | BreakoutMoveRequest | RecordStartRequest | RecordStopRequest | RecordKeyRequest | ChatRequest | ChatEditRequest | ChatDeleteRequest | HistoryRequest | HandRequest | ReactRequest | RenameRequest | CaptionRequest | CaptionsRequest | OwnCaptionsRequest | RestartRequest | LeaveRequest | EndMeetingRequest | PingRequest | SetEncryptionRequest | E2EEKeyRequest | E2EECommitRequest | E2EEReadyRequest | E2EEResetRequest | E2EEAlarmRequest | WithholdRequest | ArchiveRequest | DialRequest | CancelDialRequest | ListenDialRequest | TelephoneCommandRequest | TelephoneVideoRequest | ViewerLinkRequest | StageRequest | PollCreateRequest | PollVoteRequest | PollEndRequest | PollListRequest | WhiteboardReadRequest | WhiteboardWriteRequest | AttendanceRequest | QuestionsKeyRequest | QuestionsGrantRequest | QuestionsAllowRequest | QuestionsListRequest | QuestionsReadRequest | QuestionsShareRequest | QuestionsPublishRequest | QuestionsDismissRequest | QuestionsPublishedRequest | SetRulesRequest | DeclineUnmuteRequest | CaptionerQueryRequest | CaptionerStartRequest | CaptionerReportRequest;
/** Every reply. */
export type ServerReply = JoinOK | ResumeOK | KnockOK | PublishOK | UnpublishOK | SubscribeOK | UnsubscribeOK | ViewOK | DataOK | AnswerOK | MuteOK | ModerateOK | AdmitOK | SetDoorOK | SetGuardOK | SetMetadataOK | BreakoutOpenOK | BreakoutCloseOK | BreakoutMoveOK | RecordStartOK | RecordStopOK | RecordKeyOK | ChatOK | ChatEditOK | ChatDeleteOK | HistoryOK | HandOK | ReactOK | RenameOK | CaptionOK | CaptionsOK | OwnCaptionsOK | RestartOK | LeaveOK | EndMeetingOK | PingOK | Failure | SetEncryptionOK | E2EEKeyOK | E2EECommitOK | E2EEReadyOK | E2EEResetOK | E2EEAlarmOK | WithholdOK | ArchiveOK | DialOK | CancelDialOK | ListenDialOK | TelephoneCommandOK | TelephoneVideoOK | ViewerLinkOK | StageOK | PollCreateOK | PollVoteOK | PollEndOK | PollListOK | WhiteboardReadOK | WhiteboardWriteOK | AttendanceOK | QuestionsKeyOK | QuestionsGrantOK | QuestionsAllowOK | QuestionsListOK | QuestionsReadOK | QuestionsShareOK | QuestionsPublishOK | QuestionsDismissOK | QuestionsPublishedOK | SetRulesOK | DeclineUnmuteOK | CaptionerQueryOK | CaptionerStartOK | CaptionerReportOK;
/** Every event. */
export type ServerEvent = OfferEvent | SlotsEvent | DemandEvent | QualityEvent | DataClosedEvent | MediaEvent | JoinedEvent | LeftEvent | UpdatedEvent | TrackAddedEvent | TrackRemovedEvent | TrackMutedEvent | TrackLiveEvent | SpeakerEvent | RecordingEvent | UnrecordedEvent | ChatLineEvent | RemovedEvent | ClosingEvent | CanceledEvent | LobbyEvent | KnockedEvent | KnockOverEvent | DoorChangedEvent | GuardChangedEvent | MetadataChangedEvent | ChatEditedEvent | ChatDeletedEvent | ReactionEvent | RoleChangedEvent | CaptionLineEvent | BreakoutsEvent | BreakoutMemberChangedEvent | MovedEvent | EncryptionChangedEvent | E2EETaskEvent | E2EECommittedEvent | E2EEWelcomeEvent | E2EEExcludedEvent | CallChangedEvent | StageChangedEvent | StageRejoinEvent | PollCreatedEvent | PollVotedEvent | PollEndedEvent | WhiteboardChangedEvent | QueuedEvent | RosterEvent | QuestionsChangedEvent | QuestionPublishedEvent | RulesChangedEvent | UnmuteAskedEvent;
/** What the client sends: a request with an id that it has not used before in this session. */
export type ClientFrame = ClientRequest & {
    id: number;
};
/** What the server sends. Replies have re, events have seq. */
export type ServerFrame = (ServerReply & {
    re: number;
}) | (ServerEvent & {
    seq: number;
});
/** Which reply a request gets when it is not refused. */
export interface ReplyTo {
    "join": JoinOK;
    "resume": ResumeOK;
    "knock": KnockOK;
    "publish": PublishOK;
    "unpublish": UnpublishOK;
    "subscribe": SubscribeOK;
    "unsubscribe": UnsubscribeOK;
    "view": ViewOK;
    "data": DataOK;
    "answer": AnswerOK;
    "mute": MuteOK;
    "moderate": ModerateOK;
    "admit": AdmitOK;
    "door": SetDoorOK;
    "guard": SetGuardOK;
    "metadata": SetMetadataOK;
    "breakout.open": BreakoutOpenOK;
    "breakout.close": BreakoutCloseOK;
    "breakout.move": BreakoutMoveOK;
    "record.start": RecordStartOK;
    "record.stop": RecordStopOK;
    "record.key": RecordKeyOK;
    "chat": ChatOK;
    "chat.edit": ChatEditOK;
    "chat.delete": ChatDeleteOK;
    "history": HistoryOK;
    "hand": HandOK;
    "react": ReactOK;
    "rename": RenameOK;
    "caption": CaptionOK;
    "captions": CaptionsOK;
    "captions.own": OwnCaptionsOK;
    "restart": RestartOK;
    "leave": LeaveOK;
    "end": EndMeetingOK;
    "ping": PingOK;
    "encryption": SetEncryptionOK;
    "e2ee.key": E2EEKeyOK;
    "e2ee.commit": E2EECommitOK;
    "e2ee.ready": E2EEReadyOK;
    "e2ee.reset": E2EEResetOK;
    "e2ee.alarm": E2EEAlarmOK;
    "withhold": WithholdOK;
    "archive": ArchiveOK;
    "dial": DialOK;
    "dial.cancel": CancelDialOK;
    "dial.listen": ListenDialOK;
    "telephone.command": TelephoneCommandOK;
    "telephone.video": TelephoneVideoOK;
    "viewerLink": ViewerLinkOK;
    "stage": StageOK;
    "poll.create": PollCreateOK;
    "poll.vote": PollVoteOK;
    "poll.end": PollEndOK;
    "poll.list": PollListOK;
    "whiteboard.read": WhiteboardReadOK;
    "whiteboard.write": WhiteboardWriteOK;
    "attendance": AttendanceOK;
    "questions.key": QuestionsKeyOK;
    "questions.grant": QuestionsGrantOK;
    "questions.allow": QuestionsAllowOK;
    "questions.list": QuestionsListOK;
    "questions.read": QuestionsReadOK;
    "questions.share": QuestionsShareOK;
    "questions.publish": QuestionsPublishOK;
    "questions.dismiss": QuestionsDismissOK;
    "questions.published": QuestionsPublishedOK;
    "rules": SetRulesOK;
    "unmute.decline": DeclineUnmuteOK;
    "captioner.query": CaptionerQueryOK;
    "captioner.start": CaptionerStartOK;
    "captioner.report": CaptionerReportOK;
}
/** AskRequest sends a viewer's question to the hosts. Repeating it has no further effect. */
export interface AskRequest {
    type: "ask";
    /** At most 3110 bytes. */
    sealed: string;
    /** At most 16 items. */
    keys: ContentKey[];
}
/** ContentKey is the content key of a new question for one host. */
export interface ContentKey {
    /** Key ID. At most 32 bytes. */
    key: string;
    /** At most 160 bytes. */
    wrapped: string;
}
/** AskOK confirms that the question is stored. */
export interface AskOK {
    type: "ask.ok";
}
/**
 * ViewerSnapshotEvent tells a viewer to discard the state of its feed. The events that follow describe the present
 * state.
 */
export interface ViewerSnapshotEvent {
    type: "snapshot";
    /** ID of the viewer, which lasts as long as its WHEP session. */
    viewer: string;
}
/** ViewerCaptionEvent is a caption for a viewer. On an encrypted link it has only final and sealed. */
export interface ViewerCaptionEvent {
    type: "caption";
    /** Participant id of the captioner. */
    from?: string;
    /** Name of the speaker; omitted if unknown. */
    name?: string;
    language?: string;
    /** Passage id. A later text with the same captioner, language and passage replaces the earlier one. */
    passage?: string;
    text?: string;
    /** Whether this is the last text of the passage. */
    final: boolean;
    /** The viewerSealed of the caption. */
    sealed?: string;
}
/** ViewerLanguagesEvent lists the languages in which a viewer can get captions. */
export interface ViewerLanguagesEvent {
    type: "languages";
    languages: string[];
}
/** ViewerQuestionsEvent tells viewers whether they may ask, and to whom they encrypt. */
export interface ViewerQuestionsEvent {
    type: "questions";
    allowed: boolean;
    /** Of the hosts that are in the meeting. */
    statements: string[];
}
/** ViewerPublishedEvent tells viewers that a host has published or withdrawn a question. */
export interface ViewerPublishedEvent {
    type: "published";
    question: PublishedQuestion;
}
/** StageInvitation, on a viewer's feed, invites that viewer to the stage. */
export interface StageInvitationEvent {
    type: "invitation";
    /** Secret for POST /api/v1/meetings/{room}/stage; empty if the invitation has ended. */
    invitation: string;
}
/** ViewerRejoinEvent gives a viewer its rejoin token, which replaces any earlier one. */
export interface ViewerRejoinEvent {
    type: "rejoin";
    /** For the header Sotto-Rejoin of the viewer's next WHEP offer. */
    token: string;
}
/** Every request of a viewer. */
export type ViewerRequest = AskRequest;
/** Every event of a viewer's feed. */
export type ViewerEvent = ViewerSnapshotEvent | ViewerCaptionEvent | ViewerLanguagesEvent | ViewerQuestionsEvent | ViewerPublishedEvent | StageInvitationEvent | ViewerRejoinEvent;
/** Which reply a viewer's request gets when it is not refused. */
export interface ViewerReplyTo {
    "ask": AskOK;
}
/** Tells apart refusals that share a code, in signaling and in the HTTP APIs. A server may send others, or none. */
export type Cause = "link-replaced" | "room-canceled" | "room-suspended" | "replaced" | "e2ee-required" | "e2ee-zero-trust" | "no-viewers" | "link-closed" | "participant-gone" | "breakout-closed" | "breakouts-open" | "chat-disabled" | "host-rule" | "chat-message-gone" | "poll-deleted" | "questions-off" | "question-unreadable" | "question-too-soon" | "question-address-rate" | "question-viewer-limit" | "questions-full" | "question-gone" | "published-limit" | "question-host-limit" | "name-assigned" | "name-attested" | "name-verified" | "invitation-ended" | "viewer-gone" | "stage-full" | "stage-unavailable" | "stage-history" | "meeting-in-past" | "meeting-too-far" | "series-empty" | "application-only" | "application-token" | "not-permitted" | "key-telephones" | "room-telephones" | "no-meeting" | "call-id-used" | "call-limit" | "no-gateway" | "revoked" | "account-ended" | "device-wiped" | "signed-out" | "links-reset" | "membership-ended" | "contact-rule" | "groups-unknown" | "external-blocked" | "return-deferred" | "call-active" | "too-many-members" | "password-unchanged" | "misdirected" | "database-unavailable";
