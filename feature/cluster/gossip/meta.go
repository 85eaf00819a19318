package gossip

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strings"
	"unicode"

	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

// process describes one process of a node. Each process is a memberlist node of its own, so that a
// restarted node never has to refute its predecessor's failure or reclaim its address.
type process struct {
	node.Info
	key     pki.KeyID
	started int64  // Unix milliseconds
	digest  string // of its roster
}

func (p process) memberlistName() string { return fmt.Sprintf("%s/%x", p.ID, p.Incarnation) }

// meta is the encoding of a process. The names are short because it has to fit memberlist's 512
// bytes. Unknown fields are ignored, so a release may add some.
type meta struct {
	ID          node.ID          `json:"n"`
	Incarnation uint64           `json:"i"`
	State       node.State       `json:"s"`
	Version     string           `json:"v,omitempty"`
	Region      string           `json:"r,omitempty"`
	Zone        string           `json:"z,omitempty"`
	WitnessOnly bool             `json:"w,omitempty"`
	Link        netip.AddrPort   `json:"a"`
	Media       []netip.AddrPort `json:"m,omitempty"`
	Load        [5]uint32        `json:"l"` // meetings, sessions, standby sessions, capacity, CPU in thousandths
	Stranded    uint32           `json:"u,omitempty"`
	Overload    uint8            `json:"o,omitempty"`
	Resource    string           `json:"e,omitempty"`
	Used        uint8            `json:"b,omitempty"` // percent
	Uplink      uint32           `json:"p,omitempty"` // Mbit/s
	Key         pki.KeyID        `json:"k"`
	Started     int64            `json:"t"`
	Digest      string           `json:"d"`
}

const maxLabel = 32 // bytes of a version, region or zone

// encodeMeta encodes p. It drops the last media addresses if they do not fit.
func encodeMeta(p process) []byte {
	count := func(n int) uint32 { return uint32(min(max(n, 0), math.MaxInt32)) }
	label := func(s string) string { return s[:min(len(s), maxLabel)] }
	m := meta{
		ID: p.ID, Incarnation: p.Incarnation, State: p.State, Version: label(p.Version), Region: label(p.Region), Zone: label(p.Zone),
		WitnessOnly: p.WitnessOnly, Link: p.Link, Media: p.Media, Key: p.key, Started: p.started, Digest: p.digest,
		Stranded: count(p.Load.StrandedClients), Overload: p.Load.Overload, Uplink: count(p.Load.UplinkMbps),
		Resource: p.Load.Resource, Used: uint8(math.Round(100 * min(max(p.Load.Used, 0), 1))),
		Load: [5]uint32{
			count(p.Load.Meetings), count(p.Load.Sessions), count(p.Load.StandbySessions), count(p.Load.MaxSessions),
			min(count(int(math.Round(p.Load.CPU*1000))), 1000),
		},
	}
	for {
		text, _ := json.Marshal(m) // cannot fail for these types
		if len(text) <= memberlist.MetaMaxSize || len(m.Media) == 0 {
			return text
		}
		m.Media = m.Media[:len(m.Media)-1]
	}
}

func parseMeta(text []byte) (process, error) {
	if len(text) > memberlist.MetaMaxSize {
		return process{}, errors.New("node metadata is too long")
	}
	var m meta
	if err := json.Unmarshal(text, &m); err != nil {
		return process{}, fmt.Errorf("node metadata: %w", err)
	}
	if err := pki.CheckName(m.ID); err != nil {
		return process{}, fmt.Errorf("node metadata: %w", err)
	}
	valid := m.Key.Valid() && m.Link.IsValid() && m.Load[4] <= 1000 && m.Used <= 100 &&
		(m.State == node.Alive || m.State == node.Draining || m.State == node.Left) &&
		!strings.ContainsFunc(m.Version+m.Region+m.Zone+m.Resource, unicode.IsControl)
	for _, addr := range m.Media {
		valid = valid && addr.IsValid()
	}
	if !valid {
		return process{}, fmt.Errorf("metadata of node %s has an invalid field", m.ID)
	}
	return process{key: m.Key, started: m.Started, digest: m.Digest, Info: node.Info{
		ID: m.ID, Incarnation: m.Incarnation, State: m.State, Version: m.Version, Region: m.Region, Zone: m.Zone,
		WitnessOnly: m.WitnessOnly, Link: m.Link, Media: m.Media,
		Load: node.Load{
			Meetings: int(m.Load[0]), Sessions: int(m.Load[1]), StandbySessions: int(m.Load[2]), MaxSessions: int(m.Load[3]),
			CPU: float64(m.Load[4]) / 1000, StrandedClients: int(m.Stranded), Overload: m.Overload,
			Resource: m.Resource, Used: float64(m.Used) / 100, UplinkMbps: int(m.Uplink),
		},
	}}, nil
}
