package files

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const (
	comparisonInterval = 24 * time.Hour
	// While blobs are missing, comparisons repeat after minComparisonPause, or after comparisonRest times
	// the duration of the last one if that is longer.
	minComparisonPause, comparisonRest = 15 * time.Second, 200
	// failedDownloadLifetime is how long a failed download makes a lost blob a fault.
	failedDownloadLifetime = time.Hour
	maxExamples            = 20
)

// The IDs of files are hexadecimal, so every collation puts those of a shard between its bounds.
var listShardBlobs = Domain.Query(`SELECT c.name, c.position, f.size FROM msg_chunk c JOIN msg_file f ON f.id = c.file
	WHERE f.state <> 'released' AND c.file BETWEEN ? AND ?`)

// FileComparison is the result of comparing the storage of files with the database.
type FileComparison struct {
	Blobs    int      `json:"blobs" doc:"Blobs that the database lists."`
	Missing  int      `json:"missing" doc:"Those that the storage lacks, or has in another size."`
	Uncopied int      `json:"uncopied" doc:"Missing blobs that are still in this node's directory of files."`
	Examples []string `json:"examples,omitempty" doc:"Paths of the first 20 missing blobs."`
}

// Comparer compares a storage with the database, and reports the result as the status of the bucket.
type Comparer struct {
	files  *Service
	former blobs.Directory // from which the blobs were copied; empty: none

	comparing sync.Mutex // held during a comparison

	mu   sync.Mutex
	last *FileComparison
}

// NewComparer returns a Comparer. former is the directory that a bucket has replaced, if any.
func (s *Service) NewComparer(former blobs.Directory) *Comparer {
	return &Comparer{files: s, former: former}
}

// Compare lists the storage. It reads no contents, and may run during uploads and deletions.
func (c *Comparer) Compare(ctx context.Context) (result FileComparison, _ error) {
	c.comparing.Lock()
	defer c.comparing.Unlock()
	for shard := range 256 {
		if err := c.compareShard(ctx, fmt.Sprintf("%02x", shard), &result); err != nil {
			return result, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = &result
	return result, nil
}

func (c *Comparer) compareShard(ctx context.Context, shard string, result *FileComparison) error {
	missing, err := c.files.readShard(ctx, shard)
	if err != nil || len(missing) == 0 {
		return err
	}
	result.Blobs += len(missing)
	stored, err := c.files.cfg.Store.List(ctx, shard)
	if maps.DeleteFunc(missing, func(name blobs.Name, size int64) bool { return stored[name] == size }); err != nil || len(missing) == 0 {
		return err
	}
	needed, err := c.files.readShard(ctx, shard) // a file may have been deleted meanwhile
	var local map[blobs.Name]int64
	if err == nil && c.former != "" {
		local, err = c.former.List(ctx, shard)
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		if needed[name] == 0 {
			continue
		}
		if result.Missing++; local[name] == missing[name] {
			result.Uncopied++
		}
		if len(result.Examples) < maxExamples {
			result.Examples = append(result.Examples, name.Path())
		}
	}
	return err
}

// readShard returns the sizes of the blobs whose names begin with two hexadecimal digits.
func (s *Service) readShard(ctx context.Context, shard string) (sizes map[blobs.Name]int64, err error) {
	err = s.cfg.Database.Poll(ctx, func(tx *store.Tx) error {
		sizes = map[blobs.Name]int64{}
		bounds := []any{shard + "000000000000000000000000000000", shard + "ffffffffffffffffffffffffffffff"}
		_, err := store.All(tx, listShardBlobs, bounds, func(row store.Row) (none struct{}, err error) {
			var name string
			var index, fileSize int64
			err = row.Scan(&name, &index, &fileSize)
			sizes[blobs.Name(name)] = measureBlob(fileSize, index)
			return none, err
		})
		return err
	})
	return sizes, err
}

// Run compares at the start, daily, after a download has found a blob missing, and then until none is.
func (c *Comparer) Run(ctx context.Context) error {
	for {
		missed, start := c.files.blobMissed.Wait(), time.Now()
		result, err := c.Compare(ctx)
		pause := min(max(minComparisonPause, comparisonRest*time.Since(start)), comparisonInterval)
		if err != nil { // the bucket and the database have their own findings
			pause = min(pause, 10*time.Minute)
		}
		if !run.Sleep(ctx, pause) {
			return nil
		}
		if err == nil && result.Missing == 0 {
			select {
			case <-missed:
			case <-time.After(comparisonInterval):
			case <-ctx.Done():
				return nil
			}
		}
	}
}

// ListDependencies is a dependency.Source. Blobs that are lost for good are only advice while nobody
// asks for them, because a legal hold may keep their messages forever.
func (c *Comparer) ListDependencies(context.Context) (statuses []dependency.Status, _ error) {
	c.mu.Lock()
	last := c.last
	c.mu.Unlock()
	if last == nil {
		return nil, nil
	}
	report := func(s dependency.Service, format string, args ...any) {
		statuses = append(statuses, s.Describe(dependency.Outcomes{Error: fmt.Sprintf(format, args...)}, time.Now()))
	}
	if last.Missing > 0 {
		contents := dependency.Service{Name: "files in the bucket", Remedy: "copy the files directory to the bucket again; `sotto ctl messaging check-files` lists what is missing"}
		if last.Uncopied == 0 {
			contents.Remedy = "copy them to the bucket, or run `sotto restore --files-only`; `sotto ctl messaging check-files` lists what is missing"
			if time.Since(time.Unix(c.files.blobMissedAt.Load(), 0)) > failedDownloadLifetime {
				contents.Finding = dependency.Warning
			}
		}
		report(contents, "the bucket lacks %d of %d blobs, so their files cannot be downloaded", last.Missing, last.Blobs)
	}
	if last.Uncopied == 0 && !c.former.IsEmpty() {
		report(dependency.Service{Name: "files directory", Finding: dependency.Warning, Remedy: "delete that directory; the bucket has all that is needed of it"},
			"the directory files in the data directory is no longer used, and keeps deleted files")
	}
	return statuses, nil
}
