package admin

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// RelayCluster is the cluster of a relay that runs alone.
type RelayCluster interface {
	DescribeRedundancy() RelayRedundancy
	// ListHandovers returns the floating addresses that this relay still has during a drain.
	ListHandovers() []RelayHandover
	// IssueToken returns a join token for another relay. The first one makes this relay a member.
	IssueToken() (string, error)
	// RemoveRelay returns the members that it could not tell. An error that wraps ErrNotFound means
	// that there is no such relay.
	RemoveRelay(ctx context.Context, name string) (unreached []string, err error)
	// CheckHold returns why this machine should not have a floating address, CheckReadiness why others
	// should go first when that is free, and CheckPreference why it should not take it from another machine.
	CheckHold(local netip.Addr) error
	CheckReadiness(local netip.Addr) error
	CheckPreference(local netip.Addr) error
	// Rank combines the three checks. The address belongs on the relay with the highest result.
	Rank(local netip.Addr) int
	// CountSecretUses counts the allocations of all relays, and returns the relays that did not answer.
	CountSecretUses(ctx context.Context) (counts map[SecretID]int, unreached []string)
}

// RelayRedundancy says whether calls would survive the loss of a relay.
type RelayRedundancy struct {
	Survives  bool           `json:"survives" doc:"Whether the calls over UDP at every floating address of this relay would survive the loss of the machine that has the address."`
	Problems  []RelayProblem `json:"problems" nullable:"false"`
	Addresses []RelayAddress `json:"addresses" nullable:"false"`
	Relays    []RelayMember  `json:"relays" nullable:"false" doc:"Members of the cluster. Empty before the first invitation."`
}

// RelayProblem is a reason why calls might not survive.
type RelayProblem struct {
	Code   string `json:"code" enum:"no_floating_address,fixed_address,local_peer,no_standby,unreachable,not_caught_up,other_credentials,other_rules,other_certificate,no_renewal,too_little_capacity,keepalived_stopped,address_unheld,address_duplicated,removed"`
	Found  string `json:"found"`
	Remedy string `json:"remedy"`
}

// RelayAddress is the state of a floating address.
type RelayAddress struct {
	Address  string   `json:"address" example:"203.0.113.10"`
	Holder   string   `json:"holder,omitempty" doc:"Relay that has the address. Absent if no reachable one does."`
	Standbys []string `json:"standbys" nullable:"false" doc:"Relays that are ready to take its calls over."`
	Draining []string `json:"draining,omitempty" nullable:"false" doc:"Draining relays that would take its calls over if no standby is ready."`
	Movable  int      `json:"movable" doc:"Allocations that move with the address."`
	Pinned   int      `json:"pinned" doc:"Allocations that carry a call and end if the address moves, such as those over TCP, TLS and DTLS."`
	Idle     int      `json:"idle" doc:"Allocations that end if the address moves, but carry no call."`

	FixedRelays int `json:"fixedRelays" doc:"Pinned allocations over UDP whose relayed address stays with the holder's machine."`
	LocalPeers  int `json:"localPeers" doc:"Pinned allocations over UDP whose peer only the holder's machine can reach."`
	Late        int `json:"late" doc:"Pinned allocations that were created during the holder's drain, and so do not delay the move."`

	Delay RelayDelay `json:"delay,omitzero" doc:"Why the address has not moved, although its holder is draining or its owner is back."`
}

// RelayDelay is the reason why a floating address has not moved yet.
type RelayDelay struct {
	Found  string `json:"found"`
	Remedy string `json:"remedy"`
}

// RelayHandover is a floating address that a draining relay still has.
type RelayHandover struct {
	Address   string     `json:"address" example:"203.0.113.10"`
	Accepting bool       `json:"accepting" doc:"Whether the relay accepts new clients at the address, as it does while a standby is ready."`
	Late      int        `json:"late" doc:"Calls that began during the drain, and that the move will end."`
	Delay     RelayDelay `json:"delay" doc:"Why the address has not moved."`
}

// RelayMember is a relay of the cluster.
type RelayMember struct {
	Name      string `json:"name"`
	Self      bool   `json:"self"`
	Reachable bool   `json:"reachable"`
}

type (
	oneRelayRedundancy struct{ Body RelayRedundancy }
	newRelayToken      struct {
		Body struct {
			Token string `json:"token" doc:"Admits one relay within an hour. That relay receives the seed and the certificate's key."`
		}
	}
	inRelay struct {
		Name string `path:"name" maxLength:"63" doc:"Name of the relay."`
	}
	removedRelay struct {
		Body struct {
			Unreachable []string `json:"unreachable,omitempty" nullable:"false" doc:"Relays that learn of the removal when they are back."`
		}
	}
)

func (o operations) registerRelayCluster(api huma.API) {
	failures := []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict}
	huma.Register(api, adminaccess.Require(adminaccess.TURNRead, huma.Operation{
		OperationID: "get-turn-redundancy", Method: http.MethodGet, Path: "/admin/v1/turn/redundancy",
		Summary: "Say whether the calls of a relay that runs alone would survive its loss", Errors: failures,
	}), o.getRelayRedundancy)
	huma.Register(api, adminaccess.Require(adminaccess.ClusterWrite, huma.Operation{
		OperationID: "make-relay-token", Method: http.MethodPost, Path: "/admin/v1/turn/relay-tokens", DefaultStatus: http.StatusCreated,
		Summary: "Create a token with which another relay joins one that runs alone", Errors: failures,
	}), o.makeRelayToken)
	huma.Register(api, adminaccess.Require(adminaccess.ClusterWrite, huma.Operation{
		OperationID: "remove-relay", Method: http.MethodDelete, Path: "/admin/v1/turn/relays/{name}",
		Summary: "Remove another relay from the cluster of a relay that runs alone", Errors: failures,
	}), o.removeRelay)
}

func refuseRelayCluster() error {
	return problem.New(http.StatusConflict, "only a relay that runs alone has standbys", "for the nodes of an appliance, run `sotto ctl cluster status`")
}

func (o operations) getRelayRedundancy(context.Context, *nothing) (*oneRelayRedundancy, error) {
	if o.cfg.RelayCluster == nil {
		return nil, refuseRelayCluster()
	}
	return &oneRelayRedundancy{o.cfg.RelayCluster.DescribeRedundancy()}, nil
}

func (o operations) makeRelayToken(context.Context, *nothing) (_ *newRelayToken, err error) {
	if o.cfg.RelayCluster == nil {
		return nil, refuseRelayCluster()
	}
	out := &newRelayToken{}
	if out.Body.Token, err = o.cfg.RelayCluster.IssueToken(); err != nil {
		return nil, problem.New(http.StatusConflict, "invite a relay: "+err.Error(), "correct that, and invite again")
	}
	o.log.Info("admin created a join token for a relay")
	return out, nil
}

func (o operations) removeRelay(ctx context.Context, in *inRelay) (_ *removedRelay, err error) {
	if o.cfg.RelayCluster == nil {
		return nil, refuseRelayCluster()
	}
	out := &removedRelay{}
	if out.Body.Unreachable, err = o.cfg.RelayCluster.RemoveRelay(ctx, in.Name); err != nil {
		status := http.StatusConflict
		if errors.Is(err, ErrNotFound) {
			status = http.StatusNotFound
		}
		return nil, problem.New(status, "remove relay "+in.Name+": "+err.Error(), "`ctl turn status` lists the relays")
	}
	o.log.Info("admin removed a relay", "relay", in.Name)
	return out, nil
}

// serveAddressProbe answers GET /readyz?hold=ADDRESS, ?ready=ADDRESS and ?prefer=ADDRESS for keepalived, and
// ?rank=ADDRESS for other automation. It reports whether the request was one of those. Faults do not count,
// because moving an address cures none.
func serveAddressProbe(w http.ResponseWriter, r *http.Request, cluster RelayCluster) bool {
	var check func(netip.Addr) error
	var local string
	switch query := r.URL.Query(); {
	case cluster == nil:
		return false
	case query.Has("hold"):
		check, local = cluster.CheckHold, query.Get("hold")
	case query.Has("ready"):
		check, local = cluster.CheckReadiness, query.Get("ready")
	case query.Has("prefer"):
		check, local = cluster.CheckPreference, query.Get("prefer")
	case query.Has("rank"):
		local = query.Get("rank")
	default:
		return false
	}
	if addr, err := netip.ParseAddr(local); err != nil {
		text(w, http.StatusBadRequest, "want the local side of a floating address")
	} else if check == nil {
		text(w, http.StatusOK, strconv.Itoa(cluster.Rank(addr.Unmap())))
	} else if err := check(addr.Unmap()); err != nil {
		text(w, http.StatusServiceUnavailable, err.Error())
	} else {
		text(w, http.StatusOK, "ok")
	}
	return true
}
