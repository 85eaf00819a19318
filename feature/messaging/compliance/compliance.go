// Package compliance is the appliance's side of eDiscovery, archives and DLP (docs/administer/compliance.md).
// It handles ciphertext and metadata only.
//
// Add [Journal.Observe] to the observers of package spaces, run [Journal.Run], and call the Register
// functions with the router of the content link.
//
// Guarantees:
//   - A subscriber receives every revision of every message at least once, also one that is edited or
//     deleted before it reads, unless it falls behind by more than [MaxLag].
//   - A verdict is applied once, and its alert is announced at least once.
package compliance

import (
	"embed"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging_compliance", migrations)

// pageSize is the number of states that one call reads.
const pageSize = 100

func scanText(row store.Row) (text string, err error) {
	err = row.Scan(&text)
	return text, err
}
