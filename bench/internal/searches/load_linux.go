package searches

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	mathrand "math/rand/v2"
	"net/url"
	"time"

	"golang.org/x/sync/errgroup"
	_ "modernc.org/sqlite" // the driver of the server's database

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	insertMessage = `INSERT INTO msg_message (space, sequence, version, id, kind, sender, thread, replies, revision, created, key_uri, content, accounts, reactions, deleted_by)
		VALUES (?, ?, ?, ?, ?, ?, 0, 0, 0, ?, ?, ?, '', '', '')`
	getPosition = `SELECT sequence, version FROM msg_space WHERE id = ?`
	setPosition = `UPDATE msg_space SET sequence = ?, version = ? WHERE id = ?`
	sumIndex    = `SELECT sum(length(data)) FROM msg_index_data`
)

// space is a space that is being filled.
type space struct {
	id                string
	key               kmswire.Key
	sequence, version int64
}

func createSpaces(ctx context.Context, user *messaging.Client, count int) ([]space, error) {
	spaces := make([]space, count)
	calls, ctx := errgroup.WithContext(ctx)
	calls.SetLimit(8)
	for i := range spaces {
		calls.Go(func() error {
			created, err := user.CreateGroup(ctx, messaging.Group{Title: "history"})
			if err != nil {
				return err
			}
			uri, _ := kmswire.ParseURI(wire.Space{ID: created.ID(), Domain: wire.DomainOf(user.Account())}.Resource())
			keys, err := user.KMS().ResourceKeys(ctx, uri, time.Time{}, time.Time{}, 1)
			if err == nil {
				spaces[i] = space{id: created.ID(), key: keys[0]}
			}
			return err
		})
	}
	return spaces, calls.Wait()
}

func openDatabase(dataDir string) (*sql.DB, error) {
	pragmas := url.Values{"_pragma": {"busy_timeout(60000)", "synchronous(OFF)", "cache_size(-400000)"}}
	return sql.Open("sqlite", (&url.URL{Scheme: "file", Path: datadir.CoreDatabase(dataDir), RawQuery: pragmas.Encode()}).String())
}

// loadMessages writes to the database of a stopped server. The messages are a second apart and go to
// random spaces, so the rows of a space are scattered as they are after real use.
func loadMessages(ctx context.Context, dataDir, sender string, spaces []space, count int) (err error) {
	db, err := openDatabase(dataDir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // fails after the commit
	insert, err := tx.Prepare(insertMessage)
	for i := 0; i < len(spaces) && err == nil; i++ {
		err = tx.QueryRow(getPosition, spaces[i].id).Scan(&spaces[i].sequence, &spaces[i].version)
	}
	for i, now := 0, time.Now(); i < count && err == nil; i++ {
		err = spaces[mathrand.N(len(spaces))].appendMessage(insert, sender, composeText(i), now.Add(time.Duration(i-count)*time.Second))
	}
	for i := 0; i < len(spaces) && err == nil; i++ {
		_, err = tx.Exec(setPosition, spaces[i].sequence, spaces[i].version, spaces[i].id)
	}
	if err != nil {
		return err
	}
	return tx.Commit()
}

func (s *space) appendMessage(insert *sql.Stmt, sender, text string, created time.Time) error {
	in := envelope.Context{Purpose: envelope.ForMessage, Resource: s.key.Resource.String(), Key: s.key.URI.String(), Sender: sender, Message: rand.Text()}
	data, err := envelope.Seal(s.key.Material.Expose(), in, envelope.Message{Text: text})
	if err != nil {
		return err
	}
	s.sequence, s.version = s.sequence+1, s.version+1
	_, err = insert.Exec(s.id, s.sequence, s.version, in.Message, wire.Text, sender, created.UnixMicro(), in.Key, data)
	return err
}

func measureIndexSize(ctx context.Context, dataDir string) (bytes int64, err error) {
	db, err := openDatabase(dataDir)
	if err != nil {
		return 0, err
	}
	err = db.QueryRowContext(ctx, sumIndex).Scan(&bytes)
	return bytes, errors.Join(err, db.Close())
}
