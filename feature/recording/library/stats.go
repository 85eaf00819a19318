package library

import "sync/atomic"

// stats are the metrics of a node's library.
type stats struct {
	Rendered      uint64 `metric:"videos_rendered_total" help:"Encrypted videos that this node has had a connector make."`
	Failed        uint64 `metric:"videos_failed_total" help:"Renderings of an encrypted video that have failed."`
	Pending       int    `metric:"videos_pending" help:"Ended recordings of the whole installation that wait for a connector to make their video."`
	Playbacks     uint64 `metric:"playbacks_total" help:"Tickets issued to play or download an encrypted video."`
	Refusals      uint64 `metric:"refused_total" help:"Requests of accounts that were malformed, or named a recording to which the account has no access."`
	Deletions     uint64 `metric:"deleted_total" help:"Recordings deleted by an owner, the operator or retention."`
	HeldDeletions uint64 `metric:"deletions_held_total" help:"Requests to delete a recording that a legal hold has refused."`
	Uploads       uint64 `metric:"uploads_total" help:"Parts and videos copied to recording.bucket."`
	BucketErrors  uint64 `metric:"bucket_errors_total" help:"Failed attempts to copy a directory to recording.bucket or to remove one from it."`
}

type counters struct {
	rendered, failed, playbacks, refusals, deletions, heldDeletions, uploads, bucketErrors atomic.Uint64
	pending                                                                                atomic.Int64
}

func (c *counters) read() (stats, error) {
	return stats{
		Rendered: c.rendered.Load(), Failed: c.failed.Load(), Pending: int(c.pending.Load()), Playbacks: c.playbacks.Load(), Refusals: c.refusals.Load(),
		Deletions: c.deletions.Load(), HeldDeletions: c.heldDeletions.Load(), Uploads: c.uploads.Load(), BucketErrors: c.bucketErrors.Load(),
	}, nil
}
