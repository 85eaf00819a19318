package adminops

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/internal/telemetry/logring"
)

// Insight reads the logs and the storage use of all nodes.
type Insight interface {
	ListLogs(context.Context, LogQuery) RecentLogs
	GetStorage(context.Context) (StorageUse, error)
}

// LogQuery selects log records.
type LogQuery struct {
	Node string `query:"node" maxLength:"253" doc:"Only this node."`
	logring.Query
}

// RecentLogs is a page of log records, newest first.
type RecentLogs struct {
	Records     []logring.LogRecord `json:"records" nullable:"false"`
	Unreachable []string            `json:"unreachable" nullable:"false" doc:"NODE or NODE/SERVICE whose records are missing."`
}

// StorageUse is the space that the installation occupies.
type StorageUse struct {
	DatabaseBytes  int64      `json:"databaseBytes" doc:"The appliance's database, which includes the messages and the history."`
	Recordings     int        `json:"recordings"`
	RecordingBytes int64      `json:"recordingBytes" doc:"Tracks and videos, on disk or in the bucket."`
	Stores         []StoreUse `json:"stores" nullable:"false" doc:"As the answering node has last measured them."`
	Disks          []DiskUse  `json:"disks" nullable:"false"`
	Unreachable    []string   `json:"unreachable" nullable:"false"`
}

// StoreUse describes a store that grows with use.
type StoreUse struct {
	Name       string `json:"name"`
	Bytes      int64  `json:"bytes"`
	LimitBytes int64  `json:"limitBytes,omitempty" doc:"The size at which it refuses writes."`

	KeepDays map[string]int `json:"keepDays,omitempty" doc:"Its retention periods, by configuration key."`
}

// DiskUse describes a file system of a node.
type DiskUse struct {
	Node       string   `json:"node"`
	Holds      []string `json:"holds" nullable:"false" doc:"Any of data, services, files and recordings."`
	TotalBytes int64    `json:"totalBytes"`
	FreeBytes  int64    `json:"freeBytes"`
}

func (h handlers) registerInsight() {
	register(h, h.Insight != nil, describe(adminaccess.LogsRead, "list-logs", http.MethodGet, "/logs", "Search the recent log records of all nodes and their services"),
		func(ctx context.Context, in *LogQuery) (*body[RecentLogs], error) {
			logs := h.Insight.ListLogs(ctx, *in)
			return respond(RecentLogs{copyList(logs.Records), copyList(logs.Unreachable)}, nil)
		})
	register(h, h.Insight != nil, describe(adminaccess.ReportsRead, "get-storage", http.MethodGet, "/storage", "Get the size of the database and the recordings, and the free disk space"),
		func(ctx context.Context, _ *noInput) (*body[StorageUse], error) {
			use, err := h.Insight.GetStorage(ctx)
			use.Disks, use.Unreachable = copyList(use.Disks), copyList(use.Unreachable)
			return respond(use, err)
		})
}
