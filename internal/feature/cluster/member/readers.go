package member

import (
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
)

// CheckpointReaders tells the SFU what the readers of its checkpoints have announced: a standby by
// gossip, and the next process of an upgrade when it starts. The zero value knows of none.
type CheckpointReaders struct {
	members   atomic.Pointer[gossip.Members]
	successor atomic.Pointer[bool]
}

// SetSuccessor says that checkpoints go to the next process, and whether that reads the trailer. With
// nil, they go to the standbys again.
func (r *CheckpointReaders) SetSuccessor(readsTrailer *bool) { r.successor.Store(readsTrailer) }

// ReadsTrailer reports whether the next owner of a conference with the given first standby reads the trailer.
func (r *CheckpointReaders) ReadsTrailer(standby string) bool {
	if reads := r.successor.Load(); reads != nil {
		return *reads
	}
	members := r.members.Load()
	if members == nil {
		return false
	}
	info, _ := members.Get(node.ID(standby))
	return info.ReadsTrailer
}
