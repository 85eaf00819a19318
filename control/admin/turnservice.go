package admin

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// LocalRelay is the TURN server of the process that receives a request.
type LocalRelay interface {
	// DescribeDrain returns false if TURN is not running.
	DescribeDrain() (RelayDrain, bool)
	// IsDraining is cheaper than DescribeDrain.
	IsDraining() bool
	SetDraining(on bool)
	// ListSecrets returns the configured shared secrets, without their numbers of allocations.
	ListSecrets() []RelaySecret
}

// RelayDrain is the progress of emptying a TURN server.
type RelayDrain struct {
	Draining    bool `json:"draining" doc:"Whether the server is draining. It then redirects or refuses new allocations, except at a floating address with a ready standby."`
	Done        bool `json:"done" doc:"Whether the server is draining, has no allocation left, and accepts no new one."`
	Allocations int  `json:"allocations" doc:"Allocations that the server still has."`
	OverUDP     int  `json:"overUdp" doc:"Those of the allocations whose clients use plain UDP, not TCP, TLS or DTLS."`

	Handovers []RelayHandover `json:"handovers,omitempty" nullable:"false" doc:"Floating addresses that the draining server still has."`
}

// RelaySecret is the use of a shared secret.
type RelaySecret struct {
	Realm       string    `json:"realm"`
	Position    int       `json:"position" doc:"Position in the realm's list of secrets, from 1."`
	Fingerprint string    `json:"fingerprint" doc:"Identifies the secret without revealing it. It is the same on every server and after a restart."`
	Allocations int       `json:"allocations" doc:"Allocations that could not be refreshed without the secret."`
	LastUsed    time.Time `json:"lastUsed,omitzero" doc:"Last request that the secret authenticated at this node. Absent if there was none since the process started."`
}

// SecretID identifies a shared secret on every server.
type SecretID struct{ Realm, Fingerprint string }

type (
	oneRelayDrain struct{ Body RelayDrain }

	relaySecretList struct {
		Body struct {
			Secrets     []RelaySecret `json:"secrets" nullable:"false"`
			Unreachable []string      `json:"unreachable,omitempty" nullable:"false" doc:"Nodes of the cluster that did not answer, and whose allocations are not counted."`
		}
	}
)

func (o operations) registerLocalRelay(api huma.API) {
	register := func(permission adminaccess.Permission, id, method, summary string, on *bool) {
		huma.Register(api, adminaccess.Require(permission, huma.Operation{
			OperationID: id, Method: method, Path: "/admin/v1/turn/drain", Summary: summary, Errors: []int{http.StatusUnauthorized, http.StatusConflict},
		}), func(context.Context, *nothing) (*oneRelayDrain, error) { return o.drainRelay(on) })
	}
	register(adminaccess.TURNRead, "get-turn-drain", http.MethodGet, "Get the progress of this node's TURN drain", nil)
	register(adminaccess.NodesWrite, "start-turn-drain", http.MethodPut, "Redirect or refuse new TURN allocations at this node, until it restarts", new(true))
	register(adminaccess.NodesWrite, "cancel-turn-drain", http.MethodDelete, "Let this node accept TURN allocations again", new(false))
	huma.Register(api, adminaccess.Require(adminaccess.TURNRead, huma.Operation{
		OperationID: "list-turn-secrets", Method: http.MethodGet, Path: "/admin/v1/turn/secrets",
		Summary: "List the fingerprints of the shared secrets of TURN, and their use", Errors: []int{http.StatusUnauthorized},
	}), o.listRelaySecrets)
}

// drainRelay reads the drain, after changing it unless on is nil.
func (o operations) drainRelay(on *bool) (*oneRelayDrain, error) {
	if relay := o.cfg.LocalRelay; relay != nil {
		if on != nil {
			relay.SetDraining(*on)
		}
		var handovers []RelayHandover
		if o.cfg.RelayCluster != nil { // first, so that the count includes the last clients of an address
			handovers = o.cfg.RelayCluster.ListHandovers()
		}
		if progress, running := relay.DescribeDrain(); running {
			progress.Handovers = handovers
			progress.Done = progress.Done && !slices.ContainsFunc(handovers, func(h RelayHandover) bool { return h.Accepting })
			return &oneRelayDrain{progress}, nil
		}
	}
	return nil, problem.New(http.StatusConflict, "drain TURN: it is not running on this node", "check turn.enabled")
}

func (o operations) listRelaySecrets(ctx context.Context, _ *nothing) (*relaySecretList, error) {
	counts, unreachable, err := o.countSecretUses(ctx)
	if err != nil {
		return nil, o.refusal("list shared secrets", err)
	}
	out := &relaySecretList{}
	out.Body.Secrets, out.Body.Unreachable = []RelaySecret{}, unreachable
	if o.cfg.LocalRelay != nil {
		for _, s := range o.cfg.LocalRelay.ListSecrets() {
			s.Allocations = counts[SecretID{s.Realm, s.Fingerprint}]
			out.Body.Secrets = append(out.Body.Secrets, s)
		}
	}
	return out, nil
}

func (o operations) countSecretUses(ctx context.Context) (counts map[SecretID]int, unreachable []string, err error) {
	if o.cfg.RelayCluster != nil {
		counts, unreachable = o.cfg.RelayCluster.CountSecretUses(ctx)
		return counts, unreachable, nil
	}
	allocations, err := o.cfg.Relay.Allocations(ctx)
	counts = map[SecretID]int{}
	for _, a := range allocations {
		counts[SecretID{a.Realm, a.SecretFingerprint}]++
	}
	unreachable, err = splitPartial(err)
	return counts, unreachable, err
}
