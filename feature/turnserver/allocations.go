package turnserver

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/turn"
)

// Allocations implements admin.Relay.
func (s *Server) Allocations(context.Context) ([]admin.Allocation, error) {
	server := s.server.Load()
	if server == nil {
		return nil, nil
	}
	all := server.Allocations()
	out := make([]admin.Allocation, len(all))
	for i, a := range all {
		v := admin.Allocation{
			ID: a.ID, Realm: a.Realm, User: a.User, Transport: string(a.Transport), Client: a.Client.String(), Server: a.Server.String(),
			Relayed: a.Relayed.String(), Protocol: "udp", Mobile: a.Mobile, Created: a.Created.UTC(), Expires: a.Expires.UTC(),
			OverBandwidth: a.DroppedPackets, NoPermission: a.RefusedByPolicy,
			Relays: []admin.Relayed{{Engine: "server", UpPackets: a.Up.Packets, UpBytes: a.Up.Bytes, DownPackets: a.Down.Packets, DownBytes: a.Down.Bytes}},
		}
		if a.Credential.IsSharedSecret() {
			v.SecretFingerprint = string(a.Credential)
		}
		if a.TCP {
			v.Protocol = "tcp"
		}
		if engine := server.Engine(); engine != "none" {
			v.Relays = append(v.Relays, admin.Relayed{
				Engine: engine, UpPackets: a.OffloadedUp.Packets, UpBytes: a.OffloadedUp.Bytes,
				DownPackets: a.OffloadedDown.Packets, DownBytes: a.OffloadedDown.Bytes,
			})
		}
		for _, p := range a.Permissions {
			v.Permissions = append(v.Permissions, p.String())
		}
		for _, c := range a.Channels {
			v.Channels = append(v.Channels, admin.Channel{Number: int(c.Number), Peer: c.Peer.String(), Engine: c.Engine})
		}
		out[i] = v
	}
	return out, nil
}

// EndAllocation implements admin.Relay.
func (s *Server) EndAllocation(ctx context.Context, id string) error {
	server := s.server.Load()
	if server == nil {
		return admin.ErrNotFound
	}
	if err := server.End(id); errors.Is(err, turn.ErrStopping) {
		return &admin.UnavailableError{Reason: "the TURN server is stopping and has not ended the allocation; repeat the command when it is back"}
	} else if err != nil {
		return admin.ErrNotFound
	}
	return s.confirmTermination(ctx, id)
}

// HasAllocations reports whether any client has an allocation.
func (s *Server) HasAllocations() bool {
	server := s.server.Load()
	return server != nil && server.HasAllocations()
}
