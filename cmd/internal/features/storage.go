package features

import (
	"context"
	"math"

	"github.com/sotto-edge/sotto/feature/messaging"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/operations/insight"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// listLimitedStores returns the recordings and the files of messages, if they are turned on.
func (a *installation) listLimitedStores() (stores []insight.LimitedStore) {
	if recorder := a.Meetings.Recorder; recorder != nil {
		stores = append(stores, insight.LimitedStore{
			Name: growth.Recordings, SetLow: a.Meetings.Service.SetRecordingSpaceLow,
			Remedy: "delete recordings, set recording.keep_days or recording.tracks_keep_days, or raise recording.max_bytes and enlarge the disk",
			Measure: func(context.Context) (bytes, limit int64, err error) {
				bytes, err = growth.MeasureDirectory(a.locateRecordings())
				if available := recorder.Available(); available < math.MaxInt64 {
					limit = max(1, bytes+available) // the disk may end before recording.max_bytes
				}
				return bytes, limit, err
			},
		})
	}
	if a.messaging != nil {
		var reserve int64
		if a.Settings.Messaging.FilesBucket == "" && a.Cluster == nil {
			reserve = messaging.DiskReserve
		}
		stores = append(stores, insight.LimitedStore{
			Name: growth.Files, DiskReserve: reserve, Remedy: "shorten the retention of messages, or raise messaging.files_total_quota_bytes and enlarge the disk",
			Measure: func(ctx context.Context) (bytes, limit int64, err error) {
				err = a.Database.Poll(ctx, func(tx *store.Tx) (err error) {
					bytes, err = files.SumCharges(tx)
					return err
				})
				limit = int64(a.Settings.Messaging.FilesTotalQuotaBytes)
				if free, known := atomicfile.Free(a.DataDir); known && reserve > 0 && (limit == 0 || bytes+free-reserve < limit) {
					limit = max(1, bytes+max(0, free-reserve))
				}
				return bytes, limit, err
			},
		})
	}
	return stores
}
