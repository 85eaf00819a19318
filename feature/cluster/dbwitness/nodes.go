package dbwitness

import (
	"context"
	"maps"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// writeReport writes this node's row, and returns those that were written to this primary in the
// last three seconds.
const writeReport = `WITH ` + ownReport + `NULL::json` + otherReports

const ownReport = `own AS (
		INSERT INTO witness_node (node, address, peers, hosts_database, server, updated)
		VALUES ($1, $2, $3, coalesce(coalesce(host(inet_server_addr()), '') = ANY ($4::text[]), false), ` + serverStart + `, ` + nowMicros + `)
		ON CONFLICT (node) DO UPDATE SET address = excluded.address, peers = excluded.peers,
			hosts_database = excluded.hosts_database, server = excluded.server, updated = excluded.updated
		RETURNING *)
	SELECT node, address, peers, hosts_database, server, `

const otherReports = ` FROM own UNION ALL
	SELECT n.node, n.address, n.peers, n.hosts_database, n.server, NULL FROM witness_node n, own
	WHERE n.node <> own.node AND n.server = own.server AND n.updated > own.updated - 3000000`

// report is what a running node writes about itself every second. That also proves that it could
// commit a claim.
type report struct {
	address       netip.AddrPort
	peers         int
	hostsDatabase bool
}

// exchangeReports also exchanges the heartbeats, unless call is nil.
func (w *Witness) exchangeReports(ctx context.Context, c *connection, h Handler, call *heartbeatCall) error {
	peers := 0
	for _, n := range w.cfg.ListMembers() {
		if h.IsConnected(n.ID) {
			peers++
		}
	}
	var id, address, server string
	var r report
	nodes := map[node.ID]report{}
	args := []any{string(w.cfg.Self.ID), w.cfg.Self.Link.String(), peers, c.listLocalAddresses()}
	statement := writeReport
	if call != nil {
		statement, args = writeReportAndHeartbeat, append(args, call.beat)
	}
	var beats map[node.ID]int64
	began := time.Now()
	if err := c.query(ctx, statement, args, []any{&id, &address, &r.peers, &r.hostsDatabase, &server, &beats}, func() {
		if call != nil {
			maps.Copy(call.beats, beats)
		}
		r.address, _ = netip.ParseAddrPort(address) // an invalid one is not dialed
		nodes[node.ID(id)] = r
	}); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.recordLatency(time.Since(began)); w.nodes == nil && w.epoch > 0 {
		w.cfg.Log.Info("database witness available again")
	}
	if w.nodes = nodes; server != w.server {
		w.server = server
		w.epoch++
	}
	return nil
}

func (w *Witness) findReport(id node.ID) (report, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, ok := w.nodes[id]
	return r, ok
}

// FindAddress returns the address that a running node has reported, or the zero value.
func (w *Witness) FindAddress(id node.ID) netip.AddrPort {
	r, _ := w.findReport(id)
	return r.address
}

// IsReachedBy reports whether a node writes to the same primary as this one.
func (w *Witness) IsReachedBy(id node.ID) bool {
	_, ok := w.findReport(id)
	return ok
}

// SharesMachine reports whether the primary has an address of a node's machine.
func (w *Witness) SharesMachine(id node.ID) bool {
	r, _ := w.findReport(id)
	return r.hostsDatabase
}

// HasMorePeers reports whether a node is connected to more nodes than this one, or has not reported.
func (w *Witness) HasMorePeers(id node.ID) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	r, ok := w.nodes[id]
	return !ok || r.peers > w.nodes[w.cfg.Self.ID].peers
}

// GetEpoch returns a number that changes when registered terms become void, or 0 if the database
// cannot be the witness between this node and a standby. That includes a database on the standby's
// machine, whose loss would leave the owner with nobody to ask.
func (w *Witness) GetEpoch(standby node.ID) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r, ok := w.nodes[standby]; !ok || r.hostsDatabase && !w.nodes[w.cfg.Self.ID].hostsDatabase {
		return 0
	}
	return w.epoch
}
