package wire

// ParticipantList is the response to GET /api/v1/meetings/{room}/participants. The responses to mute
// and remove list the participants that the request selected.
type ParticipantList struct {
	Participants []Participant `json:"participants"`
	// The clients in the lobby, longest waiting first. Only the response to GET has them.
	Waiting []Knocker `json:"waiting,omitempty"`
}

// MuteRequest is the body of POST /api/v1/meetings/{room}/mute. It needs a participant or a subject.
type MuteRequest struct {
	// Participant id.
	Participant string `json:"participant,omitempty" limit:"64 bytes"`
	// Selects every participant whose token has this subject.
	Subject string `json:"subject,omitempty" limit:"128 bytes"`
	// The source to mute; omitted, all audio.
	Source Source `json:"source,omitempty"`
}

// RemoveRequest is the body of POST /api/v1/meetings/{room}/remove. It needs a participant or a subject.
type RemoveRequest struct {
	// Participant id. If the participant has a subject, the request applies to that subject.
	Participant string `json:"participant,omitempty" limit:"64 bytes"`
	// The subject, which need not be in the meeting.
	Subject string `json:"subject,omitempty" limit:"128 bytes"`
	// The present time on the clock that signs the tokens, in Unix milliseconds, in case that clock is
	// ahead of the server's.
	Now int64 `json:"now,omitempty"`
}

// WebhookRequest is the body of PUT /api/v1/application/webhook.
type WebhookRequest struct {
	// HTTPS URL of the receiver.
	URL string `json:"url" limit:"2048 bytes"`
}

// Webhook is an application's receiver of the events of its rooms.
type Webhook struct {
	URL string `json:"url"`
	// Signs the events. Only the response to PUT has it, and it is the same for the same key and URL.
	Secret string `json:"secret,omitempty"`
	// Number of events that wait for delivery.
	Queued int64 `json:"queued"`
	// Whether the receiver has answered 410. Registering it again resumes the delivery.
	Disabled bool `json:"disabled,omitempty"`
	// Why the last delivery failed; omitted after a success.
	LastError string `json:"lastError,omitempty"`
}

// RecordingVideo is the response to GET /api/v1/application/recordings/{id}.
type RecordingVideo struct {
	// One of recording, preparing, ready and failed.
	State string `json:"state"`
	// Why it has failed, or is not being prepared yet.
	Reason string `json:"reason,omitempty"`
	// What the video lacks.
	Notes []string `json:"notes,omitempty"`
	// Length of the video in milliseconds.
	DurationMs int64 `json:"durationMs"`
	// Size of the encrypted video.
	Bytes int64 `json:"bytes"`
}
