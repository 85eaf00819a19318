package catalog

import "github.com/sotto-edge/sotto/internal/storage/store"

var sumVideos = Domain.Query(`SELECT CAST(COALESCE(sum(bytes), 0) AS BIGINT) FROM rec_entry`)

// SumVideos returns the size of all encrypted videos.
func SumVideos(tx *store.Tx) (bytes int64, err error) {
	err = tx.One(sumVideos, nil, &bytes)
	return bytes, err
}
