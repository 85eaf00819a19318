package files

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// minCharge makes a quota limit the number of files too.
	minCharge = 64 << 10
	// maxUnsent is the number of uploads of an account that may wait for their message.
	maxUnsent = 200
	// removalTimeout bounds the removal of one file's blobs.
	removalTimeout = 5 * time.Minute
)

// isCharged includes the files of deleted messages until their removal, which a feed can delay.
const isCharged = `(state <> 'released' OR sequence <> 0)`

var (
	insertFile  = Domain.Query(`INSERT INTO msg_file (id, space, sequence, owner, size, charge, received, state, updated) VALUES (?, ?, 0, ?, ?, ?, 0, 'unsent', ?)`)
	sumAccount  = Domain.Query(`SELECT CAST(COALESCE(SUM(charge), 0) AS BIGINT), COUNT(CASE WHEN state = 'unsent' THEN 1 END) FROM msg_file WHERE owner = ? AND ` + isCharged)
	sumTotal    = Domain.Query(`SELECT CAST(COALESCE(SUM(charge), 0) AS BIGINT) FROM msg_file WHERE ` + isCharged)
	insertChunk = Domain.Query(`INSERT INTO msg_chunk (file, position, name, digest) VALUES (?, ?, ?, ?)`)
	countChunk  = Domain.Query(`UPDATE msg_file SET received = received + 1, updated = ? WHERE id = ?`)
	releaseFile = Domain.Query(`UPDATE msg_file SET state = 'released' WHERE id = ?`)
	getChunk    = Domain.Query(`SELECT name FROM msg_chunk WHERE file = ? AND position = ?`)
)

// SumCharges returns the size of all files, as the total quota counts it.
func SumCharges(tx *store.Tx) (bytes int64, err error) {
	err = tx.One(sumTotal, nil, &bytes)
	return bytes, err
}

// Start reserves quota for an upload. For an upload that exists, it returns the progress.
func (s *Service) Start(ctx context.Context, who Requester, space, id string, size int64) (out wire.Upload, err error) {
	if size > wire.MaxFileBytes {
		return out, wire.Errorf(wire.CodeTooLarge, "the file has %d bytes; the limit is %d", size, int64(wire.MaxFileBytes))
	}
	// The total is read apart from the write, which would otherwise conflict with every other upload.
	var total int64
	if s.cfg.TotalQuota > 0 {
		if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(sumTotal, nil, &total) }); err != nil {
			return out, err
		}
	}
	noRoom := s.cfg.CheckStorage(size)
	defer s.wakeSweeper()
	err = s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if err := s.checkAccess(tx, who, space, Uploads); err != nil {
			return err
		}
		f, err := readFile(tx, id)
		out = wire.Upload{Chunks: wire.CountChunks(size), Received: f.received}
		switch {
		case err != nil || f.isUploadOf(who.Account, space) && f.size == size:
			return err
		case f.state != "":
			return errUploadMissing(id)
		case noRoom != nil:
			return s.countQuotaRefusal(noRoom)
		}
		charge := max(size, minCharge)
		if err := s.checkQuotas(tx, who.Account, charge, total); err != nil {
			return err
		}
		_, err = tx.Exec(insertFile, id, space, who.Account, size, charge, store.Micros(s.cfg.Now()))
		return err
	})
	return out, err
}

func (s *Service) checkQuotas(tx *store.Tx, account string, charge, total int64) error {
	var used, waiting int64
	if err := tx.One(sumAccount, []any{account}, &used, &waiting); err != nil {
		return err
	}
	var detail string
	switch {
	case s.cfg.AccountQuota > 0 && used+charge > s.cfg.AccountQuota:
		detail = fmt.Sprintf("your files take %d of the %d bytes allowed, and this one needs %d; delete messages with files", used, s.cfg.AccountQuota, charge)
	case s.cfg.TotalQuota > 0 && total+charge > s.cfg.TotalQuota:
		detail = "the file storage of the installation is full"
	case waiting >= maxUnsent:
		detail = fmt.Sprintf("%d of your uploads have not been sent; send or cancel some, or wait for them to expire", waiting)
	default:
		return nil
	}
	return s.countQuotaRefusal(wire.Errorf(wire.CodeQuotaExceeded, "%s", detail))
}

func (s *Service) countQuotaRefusal(err error) error {
	s.quotaRefused.Add(1)
	return err
}

// Chunk locates a chunk of a file.
type Chunk struct {
	Space, File string
	Index       int64
}

// PutChunk stores the next chunk of an upload. For a chunk that is stored already, it does nothing.
func (s *Service) PutChunk(ctx context.Context, who Requester, c Chunk, content io.Reader, length int64) error {
	var stored bool
	check := func(tx *store.Tx) (err error) {
		stored, err = s.checkChunk(tx, who, c, length)
		return err
	}
	if err := s.cfg.Database.View(ctx, check); err != nil || stored {
		return err
	}
	if err := s.cfg.CheckStorage(length); err != nil {
		return s.countQuotaRefusal(err)
	}
	sum := sha256.New()
	name, body := blobs.NewName(c.File), &requestBody{Reader: io.TeeReader(content, sum)}
	if err := s.cfg.Store.Put(ctx, name, body, length); body.failed.Load() {
		return wire.Errorf(wire.CodeUnavailable, "the chunk did not arrive in full; repeat the request")
	} else if err != nil {
		return s.reportStoreError(ctx, err)
	}
	// A client that disconnects now must not leave a blob that no row accounts for.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removalTimeout)
	defer cancel()
	err := s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		if err := check(tx); err != nil || stored {
			return err
		}
		if _, err := tx.Exec(insertChunk, c.File, c.Index, string(name), hex.EncodeToString(sum.Sum(nil))); err != nil {
			return err
		}
		_, err := tx.Exec(countChunk, store.Micros(s.cfg.Now()), c.File)
		return err
	})
	// After a database error the row may exist, so the blob stays until its file is removed.
	if _, refused := errors.AsType[*wire.Problem](err); refused || err == nil && stored {
		if err := s.cfg.Store.Remove(ctx, name); err != nil {
			_ = s.reportStoreError(ctx, err) // the client's result does not depend on it
		}
	} else if err == nil {
		s.uploaded.Add(length)
	}
	return err
}

// checkChunk refuses a chunk that does not continue an upload of the requester.
func (s *Service) checkChunk(tx *store.Tx, who Requester, c Chunk, length int64) (stored bool, err error) {
	if err := s.checkAccess(tx, who, c.Space, Uploads); err != nil {
		return false, err
	}
	switch f, err := readFile(tx, c.File); {
	case err != nil:
		return false, err
	case !f.isUploadOf(who.Account, c.Space):
		return false, errUploadMissing(c.File)
	case c.Index >= wire.CountChunks(f.size):
		return false, wire.Errorf(wire.CodeBadRequest, "the file has %d chunks", wire.CountChunks(f.size))
	case length != measureBlob(f.size, c.Index):
		return false, wire.Errorf(wire.CodeBadRequest, "chunk %d needs a Content-Length of %d", c.Index, measureBlob(f.size, c.Index))
	case c.Index > f.received:
		return false, wire.Errorf(wire.CodeConflict, "the next chunk is %d", f.received)
	default:
		return c.Index < f.received, nil
	}
}

// Cancel releases an upload of the account that no message has claimed, if there is one.
func (s *Service) Cancel(ctx context.Context, account, space, id string) error {
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		f, err := readFile(tx, id)
		if err != nil || !f.isUploadOf(account, space) {
			return err
		}
		return s.release(tx, releaseFile, id)
	})
}

func errNoFile() error {
	return wire.Errorf(wire.CodeNotFound, "no such file or chunk, or its message has been deleted")
}

// OpenChunk returns the ciphertext of a chunk and its length to a member of the space.
func (s *Service) OpenChunk(ctx context.Context, who Requester, c Chunk) (io.ReadCloser, int64, error) {
	return s.openChunk(ctx, c, func(tx *store.Tx, f file) error {
		if err := s.checkAccess(tx, who, c.Space, Downloads); err != nil {
			return err
		}
		if f.state != sent || f.space != c.Space {
			return errNoFile()
		}
		space, err := spaces.ReadSpace(tx, who.Account, f.space)
		if err != nil {
			return err
		}
		m, err := spaces.ReadVisibleMessage(tx, space, who.Account, f.sequence)
		if err == nil && m.Content == nil { // a legal hold keeps the file
			return errNoFile()
		}
		return err
	})
}

// OpenRetainedChunk is OpenChunk without the checks of the member, the policy and the deletion. It is
// for services that the organization has consented to.
func (s *Service) OpenRetainedChunk(ctx context.Context, c Chunk) (io.ReadCloser, int64, error) {
	return s.openChunk(ctx, c, func(*store.Tx, file) error { return nil })
}

func (s *Service) openChunk(ctx context.Context, c Chunk, check func(*store.Tx, file) error) (io.ReadCloser, int64, error) {
	var name string
	var want int64
	var awaited bool
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		f, err := readFile(tx, c.File)
		if err == nil {
			err = check(tx, f)
		}
		if err == nil {
			awaited, err = s.isAwaited(tx, f)
		}
		if err != nil {
			return err
		}
		if f.state != sent && !awaited || f.space != c.Space || c.Index >= f.received {
			return errNoFile()
		}
		want = measureBlob(f.size, c.Index)
		return tx.One(getChunk, []any{c.File, c.Index}, &name)
	}); err != nil {
		return nil, 0, err
	}
	content, size, err := s.cfg.Store.Get(ctx, blobs.Name(name))
	if err == nil && size != want {
		err = errors.Join(fmt.Errorf("blob %s has %d of %d bytes: %w", name, size, want, fs.ErrNotExist), content.Close())
	}
	if err == nil {
		return content, size, nil
	}
	if awaited && errors.Is(err, fs.ErrNotExist) { // backups omit released files
		return nil, 0, errNoFile()
	}
	problem := s.reportStoreError(ctx, err)
	if errors.Is(err, fs.ErrNotExist) {
		s.blobMissedAt.Store(time.Now().Unix())
		s.blobMissed.Ring()
		problem = wire.Errorf(wire.CodeNotFound, "the file is missing from the storage")
	}
	return nil, 0, problem
}
