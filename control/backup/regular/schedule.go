package regular

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
)

// Schedule configures scheduled backups to one or more destinations.
type Schedule struct {
	Keys        []string // age public keys
	To          []string // directories, or URLs of S3-compatible buckets
	Credentials string   // ID:SECRET for the buckets
	// Every is the interval between backups, Full that between full backups, and Keep the
	// retention period.
	Every, Full, Keep time.Duration
}

// Directories returns the destinations that are local directories.
func (s Schedule) Directories() []string { return slices.DeleteFunc(slices.Clone(s.To), isBucket) }

// Open returns one Keeper for each destination, in the order of To. The backups go to the
// subdirectory of, such as "core", and their state to stateDir.
func (s Schedule) Open(of string, source backup.Source, stateDir string, log *slog.Logger) ([]*Keeper, error) {
	if len(s.To) == 0 {
		return nil, nil
	}
	keys, err := age.ParseRecipients(strings.NewReader(strings.Join(s.Keys, "\n")))
	if err != nil {
		return nil, fmt.Errorf("backup keys: %w", err)
	}
	keepers := make([]*Keeper, len(s.To))
	for i, to := range s.To {
		destination, err := s.openDestination(to, of)
		if err != nil {
			return nil, err
		}
		if keepers[i], err = Open(Config{
			Of: of, Source: source, Place: destination, Where: to,
			Keys: keys, Dir: stateDir, Every: s.Every, Full: s.Full, Keep: s.Keep, Log: log,
		}); err != nil {
			return nil, err
		}
	}
	return keepers, nil
}

func (s Schedule) openDestination(to, of string) (Place, error) {
	if !isBucket(to) {
		return place.Folder{In: to, Name: of}, nil
	}
	base, query, _ := strings.Cut(to, "?")
	return place.NewBucket(strings.TrimRight(base, "/")+"/"+of+"?"+query, s.Credentials, nil)
}

func isBucket(to string) bool { return strings.Contains(to, "://") }
