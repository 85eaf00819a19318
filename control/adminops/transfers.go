package adminops

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Transfers gives the meetings and recordings of a disabled or deleted account to another account.
type Transfers interface {
	CountOwned(ctx context.Context, account string) (OwnedCounts, error)
	TransferMeetings(ctx context.Context, from, to string) (TransferredMeetings, error)
	TransferRecordings(ctx context.Context, from, to string) (TransferredRecordings, error)
}

// OwnedCounts is what a transfer would give to a new owner.
type OwnedCounts struct {
	Meetings   int `json:"meetings" doc:"Upcoming scheduled meetings."`
	Rooms      int `json:"rooms" doc:"Further rooms, without the personal room."`
	Recordings int `json:"recordings"`
}

// NewOwner is the request of a transfer.
type NewOwner struct {
	To string `json:"to" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"ID of an active user of the same organization."`
}

// TransferredMeetings is the result of a transfer of scheduled meetings and rooms.
type TransferredMeetings struct {
	Transferred int `json:"transferred"`
	Rooms       int `json:"rooms,omitempty" doc:"Further rooms, which have no upcoming meeting."`
}

// TransferredRecordings is the result of a transfer of recordings.
type TransferredRecordings struct {
	Transferred int                  `json:"transferred"`
	Encrypted   []EncryptedRecording `json:"encrypted" nullable:"false" doc:"The recordings whose keys the KMS must transfer too, including those of earlier requests."`
}

// EncryptedRecording is what the KMS needs to transfer the key of a recording.
type EncryptedRecording struct {
	Recording string `json:"recording"`
	Key       string `json:"key" doc:"URI of the KMS key."`
	Details   string `json:"details" doc:"The encrypted title and file key, in base64url."`
}

type ownerChange struct {
	Account string `path:"account" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"ID of a disabled or deleted account."`
	Body    NewOwner
}

type ownerPath struct {
	Account string `path:"account" pattern:"^[A-Za-z0-9_-]{1,64}$" doc:"ID of an account."`
}

func (h handlers) registerTransfers() {
	register(h, h.Transfers != nil, describe(adminaccess.MeetingsCreate, "count-owned", http.MethodGet, "/accounts/{account}/owned", "Count the meetings, rooms and recordings of an account"),
		func(ctx context.Context, in *ownerPath) (*body[OwnedCounts], error) {
			out, err := h.Transfers.CountOwned(ctx, in.Account)
			return &body[OwnedCounts]{out}, err
		})
	register(h, h.Transfers != nil, describe(adminaccess.MeetingsCreate, "transfer-meetings", http.MethodPost, "/accounts/{account}/meetings/transfer", "Transfer a leaver's scheduled meetings"),
		func(ctx context.Context, in *ownerChange) (*body[TransferredMeetings], error) {
			out, err := h.Transfers.TransferMeetings(ctx, in.Account, in.Body.To)
			return &body[TransferredMeetings]{out}, err
		})
	// The new owner can delete them.
	register(h, h.Transfers != nil, describe(adminaccess.RecordingsDelete, "transfer-recordings", http.MethodPost, "/accounts/{account}/recordings/transfer", "Transfer a leaver's recordings"),
		func(ctx context.Context, in *ownerChange) (*body[TransferredRecordings], error) {
			out, err := h.Transfers.TransferRecordings(ctx, in.Account, in.Body.To)
			return &body[TransferredRecordings]{out}, err
		})
}
