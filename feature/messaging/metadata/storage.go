package metadata

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	largestSpaces        = 100
	spacesPerTransaction = 50
)

var measureSpaces = files.Domain.Query(`SELECT id, CASE WHEN pair IS NULL THEN 'group' ELSE 'direct' END, creator, members, updated,
	(SELECT count(*) FROM msg_message m WHERE m.space = s.id AND m.key_uri <> ''),
	(SELECT COALESCE(sum(length(m.content)), 0) FROM msg_message m WHERE m.space = s.id),
	(SELECT count(*) FROM msg_file f WHERE f.space = s.id AND f.state = 'sent'),
	(SELECT CAST(COALESCE(sum(f.size), 0) AS BIGINT) FROM msg_file f WHERE f.space = s.id AND f.state = 'sent')
	FROM msg_space s WHERE domain = ? AND id > ? ORDER BY id LIMIT ?`)

// Volume is an amount of messages and files.
type Volume struct {
	Messages     int64 `json:"messages"`
	MessageBytes int64 `json:"messageBytes" doc:"Size of the ciphertext."`
	Files        int64 `json:"files"`
	FileBytes    int64 `json:"fileBytes"`
}

// SpaceVolume is the volume of one space.
type SpaceVolume struct {
	ID      string    `json:"id"`
	Kind    string    `json:"kind" enum:"direct,group"`
	Creator string    `json:"creator,omitempty"`
	Members int       `json:"members"`
	Updated time.Time `json:"updated"`
	Volume
}

// SpaceStorage is the volume of an organization.
type SpaceStorage struct {
	Spaces int `json:"spaces"`
	Volume
	Largest []SpaceVolume `json:"largest" nullable:"false" doc:"The 100 largest spaces."`
}

// MeasureStorage reads every message of an organization, in short transactions.
func (r Reader) MeasureStorage(ctx context.Context, domain string) (SpaceStorage, error) {
	total := SpaceStorage{Largest: []SpaceVolume{}}
	for after := ""; ; {
		var batch []SpaceVolume
		if err := r.Database.View(ctx, func(tx *store.Tx) (err error) {
			batch, err = store.All(tx, measureSpaces, []any{domain, after, spacesPerTransaction}, scanVolume)
			return err
		}); err != nil || len(batch) == 0 {
			return total, err
		}
		for _, s := range batch {
			total.Volume = Volume{total.Messages + s.Messages, total.MessageBytes + s.MessageBytes, total.Files + s.Files, total.FileBytes + s.FileBytes}
		}
		largest := slices.Concat(total.Largest, batch)
		slices.SortStableFunc(largest, func(a, b SpaceVolume) int { return cmp.Compare(b.MessageBytes+b.FileBytes, a.MessageBytes+a.FileBytes) })
		total.Spaces, total.Largest, after = total.Spaces+len(batch), largest[:min(len(largest), largestSpaces)], batch[len(batch)-1].ID
	}
}

func scanVolume(row store.Row) (s SpaceVolume, err error) {
	var updated int64
	err = row.Scan(&s.ID, &s.Kind, &s.Creator, &s.Members, &updated, &s.Messages, &s.MessageBytes, &s.Files, &s.FileBytes)
	s.Updated = store.Time(updated)
	return s, err
}
