package gossip

import (
	"fmt"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/version"
)

// checkVersion refuses a process whose version is too old to run beside this one.
func (p process) checkVersion() error {
	if version.IsSupported(p.Version) {
		return nil
	}
	return fmt.Errorf("node %s runs version %s, which is too old for this cluster: upgrade it to %s first, or stop it", p.ID, p.Version, version.OldestSupported)
}

// admitVersion is checkVersion for a process that gossip has reported. A handshake does not show the
// version, so it also records the result for CheckLink.
func (m *Members) admitVersion(p process) error {
	err := p.checkVersion()
	if err == nil {
		m.outdated.Delete(p.ID)
		return nil
	}
	if _, known := m.outdated.Swap(p.ID, err); !known && m.CheckLink(p.ID, "") != nil {
		m.cfg.Log.Error("cluster node refused", "node", p.ID, "err", err)
		m.cfg.Links.Disconnect(p.ID)
	}
	return err
}

// CheckLink refuses the links of a node whose version is too old. The exchange of rosters stays open,
// because the node needs it to start once it is upgraded.
func (m *Members) CheckLink(peer node.ID, protocol string) error {
	refusal, isOutdated := m.outdated.Load(peer)
	// Gossip may still mention the old process of a node that runs a new one.
	if n, _ := m.Get(peer); !isOutdated || n.Reachable() || protocol == exchangeProtocol {
		return nil
	}
	return refusal.(error)
}
