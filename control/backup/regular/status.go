package regular

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/retention"
)

// Status is how the backups in a place are. It lies in a file, for other processes to see.
type Status struct {
	Made     time.Time `json:"made"` // the last one that was kept
	File     string    `json:"file"`
	Bytes    int64     `json:"bytes"`
	Tried    time.Time `json:"tried"`
	Failures int       `json:"failures"` // since the last one that was kept
	Why      string    `json:"why,omitempty"`
	Tested   time.Time `json:"tested"` // when one was last restored for trial
	Trials   int       `json:"trials"` // that went well
	Proved   time.Time `json:"proved"` // when the last of them was
	Doubt    string    `json:"doubt,omitempty"`
	// Running is when the attempt in progress began; zero: there is none. Stored is when the last upload
	// ended. The fields above change only at the end of an attempt.
	Running time.Time `json:"running,omitzero"`
	Stored  time.Time `json:"stored,omitzero"`
	// SignedFile is the name of the last upload, and Signer its public key in hex. Both are empty if it
	// was not signed.
	SignedFile string `json:"signed_file,omitempty"`
	Signer     string `json:"signer,omitempty"`
	// Digest is the SHA-256 of the last upload, in hex. FullDigest and FullBytes describe the full backup
	// that it needs, or itself if it is one.
	Digest     string `json:"digest,omitempty"`
	FullDigest string `json:"full_digest,omitempty"`
	FullBytes  int64  `json:"full_bytes,omitempty"`
	// Overlap describes another installation, or copy of this one, that backs up to the destination, if there is one.
	Overlap string `json:"overlap,omitempty"`
	// Future describes the backups that the last pruning found to be dated in the future, if there were any.
	Future string `json:"future,omitempty"`
	// Unusable is the name of the last full backup that was found missing or damaged.
	Unusable string `json:"unusable,omitempty"`
	// Checked is when the Keeper last looked for backups of its line that it has not made. Gaps has the
	// periods in which it made none, and Departures the disks that it has left, in formats that may change.
	Checked    time.Time `json:"checked,omitzero"`
	Gaps       string    `json:"gaps,omitempty"`
	Departures string    `json:"departures,omitempty"`
	// Clock has the time by which backups expire. It is part of the status so that a node which takes over inherits it.
	Clock retention.State `json:"clock,omitzero"`
}

func (s Status) getLastAttempt() time.Time {
	if s.Running.IsZero() {
		return s.Tried
	}
	return s.Running
}

// Read returns how the backups in a place are, by the folder and the place of a Config. The folder may be another user's.
func Read(dir, where string) (s Status, err error) {
	text, err := atomicfile.Read(stateFile(dir, where, "status"), 64<<10)
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	return s, err
}

// Write replaces the status of a destination, for example with that of another node. No Keeper may
// be running for it.
func Write(dir, where string, s Status) error { return s.write(dir, where) }

func (s Status) write(dir, where string) error {
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Put(stateFile(dir, where, "status"), text, 0o600)
}

// shortHash makes a file name of the name of a place.
func shortHash(where string) string {
	sum := sha256.Sum256([]byte(where))
	return hex.EncodeToString(sum[:6])
}
