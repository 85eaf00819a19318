// Package streamtoken issues the join tokens of the streaming and captions connectors.
package streamtoken

import (
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The streaming connector joins as a SIP gateway does, once for each job, so its token has the
// audience of a telephone. The token's ID tells the kinds apart, which needs no room in a checkpoint.
const (
	StreamOutPrefix = "so_"
	IngestPrefix    = "si_"
	// CaptionsPrefix marks a stream out that is the job of a captions connector. No stream's ID has a dot.
	CaptionsPrefix = StreamOutPrefix + "captions."
)

// lifetime is that of a telephone's token.
const lifetime = 24 * time.Hour

// Job is one stream or encoder of the streaming connector.
type Job struct {
	// ID is unique in the room. A session with the ID of an earlier one replaces it.
	ID   string
	Room string
	// Ingest means an encoder that publishes, rather than a stream out.
	Ingest bool
	// Captions means a job of the captions connector.
	Captions bool
	// Host is the participant whose client has asked for the job and adds it to the MLS group, and
	// Admission the ID that this client chose. Without them, a stream out causes a fallback, and an
	// encoder waits in the lobby of an encrypted meeting.
	Host, Admission string
	// Application and Metadata are from the token with which an application admitted an encoder.
	Application *apptoken.Session
	Metadata    string
	// Credential is that of the token with which the job was requested. A stream out ends with its Admission.
	Credential credential.Credential
}

// Issue returns the join token of a job.
func Issue(signer *token.Signer, job Job) (string, error) {
	prefix := StreamOutPrefix
	if job.Ingest {
		prefix = IngestPrefix
	} else if job.Captions {
		prefix = CaptionsPrefix
	}
	return signer.Sign(job.Credential.AddTo(token.Claims{
		Audience: token.Telephone, Room: job.Room, Role: string(wire.RoleParticipant), ID: prefix + job.ID, Name: job.Credential.Admission.Format(),
		Subject: job.Host, Device: job.Admission, Expires: time.Now().Add(lifetime), Scope: job.Application.Encode(), Metadata: job.Metadata,
	}))
}
