// Package files stores the encrypted files of messages (docs/reference/messaging-api.md#files).
//
// Call [New], add [Service.Observe] to the observers of package spaces, call [Service.Register], and
// run [Service.Run].
//
// Guarantees:
//   - An acknowledged chunk is durable and is never replaced.
//   - A file is readable only by the members of its space, and only while its message has content.
//   - The blobs of a released file are removed once no feed awaits its message, also after a crash or
//     an outage of the store.
//   - Chunks are streamed, not held in memory.
package files

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging_files", migrations)

// States of a file.
const (
	unsent   = "unsent"
	sent     = "sent"
	released = "released"
)

var (
	getFile        = Domain.Query(`SELECT space, sequence, owner, size, received, state FROM msg_file WHERE id = ?`)
	claimFile      = Domain.Query(`UPDATE msg_file SET state = 'sent', sequence = ? WHERE id = ?`)
	releaseMessage = Domain.Query(`UPDATE msg_file SET state = 'released' WHERE space = ? AND sequence = ? AND state = 'sent'`)
	releaseUploads = Domain.Query(`UPDATE msg_file SET state = 'released' WHERE owner = ? AND state = 'unsent'`)
)

// Config configures a Service.
type Config struct {
	Database spaces.Database
	Store    blobs.Store
	// CheckStorage may refuse to store a number of bytes, with a *wire.Problem. The default accepts all.
	CheckStorage func(bytes int64) error
	// CheckRegion may refuse the uploads of an organization's accounts and spaces. It may be nil.
	CheckRegion func(organization string) error
	// IsAwaited reports whether an archive or a DLP provider has yet to read a deleted message, whose
	// released files then stay. It may be nil.
	IsAwaited func(tx *store.Tx, space string, sequence int64) (bool, error)
	// AccountQuota and TotalQuota are in bytes. Zero means no limit.
	AccountQuota, TotalQuota int64
	Log                      *slog.Logger
	Now                      func() time.Time // default: time.Now
}

// Stats counts since the start.
type Stats struct {
	Uploaded      int64 `metric:"uploaded_bytes_total" help:"Bytes of ciphertext that were stored."`
	Downloaded    int64 `metric:"downloaded_bytes_total" help:"Bytes of ciphertext that were sent to clients."`
	Removed       int64 `metric:"removed_total" help:"Files whose blobs were removed."`
	Abandoned     int64 `metric:"abandoned_total" help:"Uploads that expired before a message claimed them."`
	PolicyRefused int64 `metric:"policy_refused_total" help:"Requests refused by the upload or download policy."`
	QuotaRefused  int64 `metric:"quota_refused_total" help:"Requests refused by a quota or for lack of storage."`
	StoreErrors   int64 `metric:"store_errors_total" help:"Failed operations on the blob directory or the bucket, and missing blobs."`
}

// Service stores files. It is safe for concurrent use.
type Service struct {
	cfg  Config
	wake chan struct{} // of the sweeper

	// A download has found a blob missing.
	blobMissed   run.Bell
	blobMissedAt atomic.Int64 // in seconds since 1970

	uploaded, downloaded, removed, abandoned, policyRefused, quotaRefused, storeErrors atomic.Int64
}

// New returns a Service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.CheckStorage == nil {
		cfg.CheckStorage = func(int64) error { return nil }
	}
	if cfg.IsAwaited == nil {
		cfg.IsAwaited = func(*store.Tx, string, int64) (bool, error) { return false, nil }
	}
	return &Service{cfg: cfg, wake: make(chan struct{}, 1)}
}

// file is a row of msg_file. Its state is empty if there is none.
type file struct {
	space, owner, state      string
	sequence, size, received int64
}

func readFile(tx *store.Tx, id string) (f file, err error) {
	if !wire.IsFileID(id) {
		return f, wire.Errorf(wire.CodeBadRequest, "a file ID has 32 lower-case hexadecimal digits")
	}
	if err = tx.One(getFile, []any{id}, &f.space, &f.sequence, &f.owner, &f.size, &f.received, &f.state); errors.Is(err, store.ErrNone) {
		return file{}, nil
	}
	return f, err
}

func (f file) isUploadOf(account, space string) bool {
	return f.state == unsent && f.owner == account && f.space == space
}

// isAwaited reports whether a file is released, but stays for an archive or a DLP provider.
func (s *Service) isAwaited(tx *store.Tx, f file) (bool, error) {
	if f.state != released || f.sequence == 0 {
		return false, nil
	}
	return s.cfg.IsAwaited(tx, f.space, f.sequence)
}

func errUploadMissing(id string) error {
	return wire.Errorf(wire.CodeUploadMissing, "the upload %s is incomplete, cancelled, expired or already sent; upload the file again", id)
}

// Observe gives a new message the uploads that it claims. It is an observer of package spaces.
func (s *Service) Observe(tx *store.Tx, change spaces.Change) error {
	for _, id := range change.Files {
		f, err := readFile(tx, id)
		if err != nil {
			return err
		}
		if !f.isUploadOf(cmp.Or(change.Uploader, change.Message.Sender), change.Space.ID) || f.received != wire.CountChunks(f.size) {
			return errUploadMissing(id)
		}
		if _, err := tx.Exec(claimFile, change.Message.Sequence, id); err != nil {
			return err
		}
	}
	return nil
}

// Release schedules the removal of the files of messages. Call it in the transaction that removes
// the last copy of their content.
func (s *Service) Release(tx *store.Tx, space string, sequences ...int64) error {
	for _, sequence := range sequences {
		if err := s.release(tx, releaseMessage, space, sequence); err != nil {
			return err
		}
	}
	return nil
}

// ReleaseUploads schedules the removal of an account's uploads that no message has claimed.
func (s *Service) ReleaseUploads(tx *store.Tx, account string) error {
	return s.release(tx, releaseUploads, account)
}

func (s *Service) release(tx *store.Tx, query store.Query, args ...any) error {
	n, err := tx.Exec(query, args...)
	if n > 0 {
		s.wakeSweeper()
	}
	return err
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	return Stats{
		s.uploaded.Load(), s.downloaded.Load(), s.removed.Load(), s.abandoned.Load(),
		s.policyRefused.Load(), s.quotaRefused.Load(), s.storeErrors.Load(),
	}
}

// reportStoreError logs a failure of the blob store and returns what the client may know of it.
func (s *Service) reportStoreError(ctx context.Context, err error) error {
	if !errors.Is(ctx.Err(), context.Canceled) {
		s.storeErrors.Add(1)
		s.cfg.Log.Error("file storage failed", "err", err)
	}
	return wire.Errorf(wire.CodeUnavailable, "the file storage is unavailable; repeat the request")
}

func measureBlob(fileSize, index int64) int64 {
	return wire.ChunkSize(fileSize, index) + wire.ChunkOverhead
}
