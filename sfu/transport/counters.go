package transport

// Counters say what happened on a Mux since it was made. They belong to the
// shard; Mux.Counters returns a copy that may go anywhere.
type Counters struct {
	Datagrams   uint64 `metric:"datagrams_total" help:"Datagrams of any kind received on the media port."`
	Passed      uint64 `metric:"passed_total" help:"Datagrams passed to the shard that owns their session, which counts them again."`
	Unknown     uint64 `metric:"unknown_total" help:"Datagrams whose first byte matches no supported protocol."`
	Relayed     uint64 `metric:"relayed_total" help:"TURN datagrams handed to the TURN server that shares the media port."`
	ChannelData uint64 `metric:"channel_data_total" help:"TURN ChannelData messages that no TURN server accepted."`
	TURN        uint64 `metric:"turn_total" help:"STUN messages with a TURN method that no TURN server accepted."`

	// Sessions.
	Opened            uint64 `metric:"opened_total" help:"Media sessions opened."`
	Restored          uint64 `metric:"restored_total" help:"Media sessions restored from a checkpoint."`
	Closed            uint64 `metric:"closed_total" help:"Media sessions closed."`
	Failed            uint64 `metric:"failed_total" help:"Media sessions that failed."`
	TooManySessions   uint64 `metric:"too_many_sessions_total" help:"Media sessions refused by the session limit."`
	DuplicateRestores uint64 `metric:"duplicate_restores_total" help:"Attempts to restore a media session that already exists."`
	BadCheckpoints    uint64 `metric:"bad_checkpoints_total" help:"Session checkpoints rejected as invalid."`

	// Inbound STUN.
	STUNMalformed    uint64 `metric:"stun_malformed_total" help:"Malformed STUN messages."`
	STUNUnknown      uint64 `metric:"stun_unknown_total" help:"STUN messages with an unsupported method or class."`
	STUNIndications  uint64 `metric:"stun_indications_total" help:"STUN indications received."`
	PlainAnswered    uint64 `metric:"plain_answered_total" help:"Binding requests without USERNAME that were answered."`
	PlainLimited     uint64 `metric:"plain_limited_total" help:"Binding requests without USERNAME that exceeded the rate limit or arrived over a connection."`
	BadUfrag         uint64 `metric:"bad_ufrag_total" help:"ICE checks whose ufrag has an invalid MAC: it is forged or from another cluster."`
	ForeignNode      uint64 `metric:"foreign_node_total" help:"ICE checks with the ufrag of another cluster node and no session on this one."`
	UnknownSession   uint64 `metric:"unknown_session_total" help:"ICE checks with a ufrag of this node whose session has ended."`
	StaleGeneration  uint64 `metric:"stale_generation_total" help:"ICE checks with credentials from before an ICE restart."`
	BadIntegrity     uint64 `metric:"bad_integrity_total" help:"STUN messages that failed the MESSAGE-INTEGRITY check."`
	UnknownAttribute uint64 `metric:"unknown_attribute_total" help:"STUN requests answered with error 420 (Unknown Attribute)."`
	RoleConflicts    uint64 `metric:"role_conflicts_total" help:"ICE role conflicts (error 487) sent or received, including the last one before the server yields."`
	RolesYielded     uint64 `metric:"roles_yielded_total" help:"Peers that insisted on the controlling ICE role and were given it."`
	Requests         uint64 `metric:"requests_total" help:"Authenticated Binding requests."`
	PathsRefused     uint64 `metric:"paths_refused_total" help:"Paths refused because a session has too many or creates them too fast."`
	PathConflicts    uint64 `metric:"path_conflicts_total" help:"Paths whose address belongs to another live session."`

	// Outbound ICE.
	Checks           uint64 `metric:"checks_total" help:"ICE connectivity checks sent, including retransmissions."`
	Nominations      uint64 `metric:"nominations_total" help:"ICE connectivity checks sent with USE-CANDIDATE."`
	Responses        uint64 `metric:"responses_total" help:"Accepted responses to ICE connectivity checks."`
	StrayResponses   uint64 `metric:"stray_responses_total" help:"STUN responses that match no transaction."`
	PathChanges      uint64 `metric:"path_changes_total" help:"Changes of the selected path, including the first selection."`
	ConsentExpired   uint64 `metric:"consent_expired_total" help:"Expirations of ICE consent (RFC 7675)."`
	RandomFailures   uint64 `metric:"random_failures_total" help:"Failures of the random number source."`
	OversizedOutputs uint64 `metric:"oversized_outputs_total" help:"Outgoing messages that exceeded their reserved buffer space."`

	// Publishers that do not answer checks.
	UnansweredPaths    uint64 `metric:"unanswered_paths_total" help:"Paths of WHIP publishers that were selected although they did not answer the nomination."`
	UnconsentedDropped uint64 `metric:"unconsented_dropped_total" help:"DTLS and RTCP packets withheld from WHIP publishers without ICE consent because they exceeded the limit."`

	// DTLS.
	DTLSIn               uint64 `metric:"dtls_in_total" help:"DTLS datagrams received."`
	DTLSOut              uint64 `metric:"dtls_out_total" help:"DTLS datagrams sent."`
	DTLSUnexpected       uint64 `metric:"dtls_unexpected_total" help:"Unexpected DTLS datagrams: from an unknown address, outside a handshake, or not a ClientHello."`
	HandshakesStarted    uint64 `metric:"handshakes_started_total" help:"DTLS handshakes started."`
	HandshakesDeferred   uint64 `metric:"handshakes_deferred_total" help:"DTLS handshakes deferred by the concurrency limit until the client repeats its ClientHello."`
	HandshakesDone       uint64 `metric:"handshakes_done_total" help:"DTLS handshakes completed."`
	HandshakesFailed     uint64 `metric:"handshakes_failed_total" help:"DTLS handshakes that failed."`
	HellosBeforeAnswer   uint64 `metric:"hellos_before_answer_total" help:"ClientHello messages that arrived before the SDP answer."`
	HandshakePacketsLost uint64 `metric:"handshake_packets_lost_total" help:"DTLS handshake packets dropped because the session had no path."`

	// Inbound media.
	UnknownAddress uint64 `metric:"unknown_address_total" help:"RTP and RTCP packets from an address without a session."`
	NoKeys         uint64 `metric:"no_keys_total" help:"Media packets received before the DTLS handshake completed."`
	NotActive      uint64 `metric:"not_active_total" help:"Media packets received for a standby or frozen session."`
	RTPMalformed   uint64 `metric:"rtp_malformed_total" help:"Malformed RTP packets."`
	NoBuffer       uint64 `metric:"no_buffer_total" help:"Media packets dropped because no buffer was free."`
	AuthFailed     uint64 `metric:"auth_failed_total" help:"SRTP and SRTCP authentication failures."`
	Replayed       uint64 `metric:"replayed_total" help:"Packets rejected by SRTP replay protection."`
	StreamsRefused uint64 `metric:"streams_refused_total" help:"Packets rejected because their session has too many SRTP streams."`
	RTPIn          uint64 `metric:"rtp_in_total" help:"RTP packets accepted."`
	RTCPIn         uint64 `metric:"rtcp_in_total" help:"RTCP packets accepted."`
	BytesIn        uint64 `metric:"bytes_in_total" help:"Bytes of accepted media, as received."`

	// Outbound media.
	RTPOut      uint64 `metric:"rtp_out_total" help:"RTP packets sent."`
	RTCPOut     uint64 `metric:"rtcp_out_total" help:"RTCP packets sent."`
	BytesOut    uint64 `metric:"bytes_out_total" help:"Bytes of media, as sent."`
	SendRefused uint64 `metric:"send_refused_total" help:"Packets not sent because the session was not ready or not active, or SRTP rejected them."`
	LeaseEnded  uint64 `metric:"lease_ended_total" help:"Packets not sent because the SRTP index lease had run out. They also count as refused sends."`
}

// Counters returns a copy. It is called on the shard's thread.
func (m *Mux) Counters() Counters { return m.counters }
