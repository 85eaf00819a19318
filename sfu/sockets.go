package sfu

import (
	"log/slog"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// NewNode opens the media port and starts forwarding. The caller closes the Node.
func NewNode(cfg Config, log *slog.Logger) (*Node, error) { return NewNodeOn(nil, cfg, log) }

// listenUDP gives each shard a socket of the group, which it opens if it is empty. Where the system
// cannot spread datagrams over several sockets, there is one shard.
func (n *Node) listenUDP(group []*udp.Socket) (err error) {
	if len(group) == 0 {
		group, err = udp.ListenGroup(udp.Config{
			Listen: n.cfg.Listen, ReceiveBuffer: n.cfg.ReceiveBuffer, SendBuffer: n.cfg.SendBuffer, NoGSO: n.cfg.NoGSO, NoGRO: n.cfg.NoGRO,
		}, n.cfg.Shards)
	}
	n.cfg.Shards = len(group)
	for i, sock := range group {
		s := &shard{node: n, index: i, sock: sock}
		s.scheduler = n.schedulers.Add(s, sock)
		n.shards = append(n.shards, s)
	}
	return err
}
