package recording

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
	"github.com/sotto-edge/sotto/sfu"
)

// LocalNode implements Node with the SFU of this process. Its fields must be set before the first
// meeting starts.
type LocalNode struct {
	SFU        *sfu.Node
	KMS        *relay.Relay
	KMSDomain  string
	Recordings string // directory
}

// DialKMS implements Node.
func (n *LocalNode) DialKMS(ctx context.Context) (link.Conn, error) {
	return n.KMS.Reach(ctx, n.KMSDomain)
}

// RecordCiphertext implements Node.
func (n *LocalNode) RecordCiphertext(ctx context.Context, room, host string) (string, error) {
	r, err := n.SFU.Conference(room).StartRecording(ctx, sfu.RecordOptions{By: host, Encrypted: true})
	return filepath.Join(n.Recordings, r.ID), err
}

// ResumeCiphertext implements Node.
func (n *LocalNode) ResumeCiphertext(ctx context.Context, room string) (string, error) {
	conference := n.SFU.Conference(room)
	r, err := conference.Recording(ctx)
	if err != nil {
		return "", err
	}
	return filepath.Join(n.Recordings, r.ID), conference.RefreshRecording(ctx)
}
