package upgrade

import (
	"context"
	"errors"
	"log/slog"

	"github.com/sotto-edge/sotto/feature/cluster/cascade"
)

// edgeHandover moves the conferences that a node serves as an edge during an in-place upgrade. It
// does nothing on a single node.
type edgeHandover struct {
	media       *cascade.Media
	checkpoints [][]byte
}

// freeze stops the conferences and passes their checkpoints to send. It returns a failure of send,
// and logs that of a conference, whose participants rejoin.
func (e *edgeHandover) freeze(send func([]byte) error, log *slog.Logger) (err error) {
	if e.media == nil {
		return nil
	}
	if e.checkpoints, err = e.media.FreezeEdges(); err != nil {
		log.Warn("upgrade: participants of another node's meeting must join again", "err", err)
	}
	for _, checkpoint := range e.checkpoints {
		if err := send(checkpoint); err != nil {
			return err
		}
	}
	return nil
}

// takeBack continues the conferences in this process.
func (e *edgeHandover) takeBack(ctx context.Context) (errs error) {
	for _, checkpoint := range e.checkpoints {
		standby, err := e.media.ImportEdge(ctx, checkpoint)
		if err == nil {
			err = standby.Activate(ctx)
		}
		errs = errors.Join(errs, err)
	}
	return errs
}

// resume serves owners again after a failed upgrade.
func (e *edgeHandover) resume() {
	if e.media != nil {
		e.media.ThawEdges()
	}
}
