package dbwitness

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// heartbeatSlack delays the report after one with heartbeats, so that the next exchange comes first.
const heartbeatSlack = 200 * time.Millisecond

// writeReportAndHeartbeat is writeReport with the table of package directory. This node's row has the
// heartbeats, as they were before the statement.
const writeReportAndHeartbeat = `WITH heartbeat AS (
		INSERT INTO node_heartbeat (node, beat) VALUES ($1, $5) ON CONFLICT (node) DO UPDATE SET beat = excluded.beat), ` +
	ownReport + `(SELECT json_object_agg(node, beat) FROM node_heartbeat)` + otherReports

// heartbeatCall is a call of ExchangeHeartbeats.
type heartbeatCall struct {
	beat  int64
	done  chan error
	beats map[node.ID]int64
}

// ExchangeHeartbeats implements the function of directory.Config, with an early report.
func (w *Witness) ExchangeHeartbeats(ctx context.Context, beat int64) (map[node.ID]int64, error) {
	if !w.IsReachedBy(w.cfg.Self.ID) {
		return nil, errUnavailable
	}
	call := &heartbeatCall{beat: beat, done: make(chan error, 1), beats: map[node.ID]int64{}}
	for queue := w.heartbeats; ; queue = nil {
		select {
		case queue <- call:
		case err := <-call.done:
			call.beats[w.cfg.Self.ID] = beat
			return call.beats, err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
