package messaging

import (
	"crypto/ed25519"
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/messaging/federation"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/net/peerclient"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// listPeers returns the https URLs of the installations that share spaces with this one,
// by domain. The own domain is skipped, so that several installations can use one list.
func listPeers(cfg config.Config) map[string]string {
	peers := map[string]string{}
	for _, entry := range cfg.KMS.Peers {
		if domain, address, _ := strings.Cut(entry, "="); cfg.Messaging.Federation && domain != cfg.KMS.Domain {
			peers[domain] = "https" + strings.TrimRight(strings.TrimPrefix(address, "wss"), "/")
		}
	}
	return peers
}

// openFederation starts the links to other installations. It returns nil if there are none.
func openFederation(m *Messaging, service *spaces.Config) (*federation.Service, error) {
	m.policy.eraser.Hooks = append(m.policy.eraser.Hooks, federation.EraseAccount)
	peers := listPeers(m.cfg.Settings)
	if len(peers) == 0 {
		return nil, nil
	}
	transport, err := peerclient.NewTransport(m.cfg.Settings.KMS.PeerRootsFile)
	if err != nil {
		return nil, fmt.Errorf("kms.peer_roots_file: %w", err)
	}
	key := m.cfg.Seed.Derive("messaging federation").Key()
	s := federation.New(federation.Config{
		Domain: m.cfg.Settings.KMS.Domain, Peers: peers, Key: ed25519.NewKeyFromSeed(key[:]), Transport: transport, Database: service.Database,
		Clients: m.hub, Policy: m.policy.contacts, CheckTransfer: m.files.CheckForeignTransfer, RestrictWhiteboard: m.cfg.restrictWhiteboard, Log: m.cfg.Log,
		LookUpAccounts: m.accounts.directory.LookUp, Dependencies: m.cfg.Dependencies,
	})
	service.Publishers, service.CheckMember = append(service.Publishers, s), federation.GuardSpaceIDs(service.CheckMember)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_federation", func() (federation.Stats, error) { return s.Stats(), nil })
	m.AddTask("messaging federation", s.Run)
	m.AddTask("messaging federation resync", store.FollowEpochs(m.cfg.Store, s.Resync))
	return s, nil
}
