package handshake

import (
	"errors"
	"net"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// recordLease is the number of records that an association may send after an Export. The importer
// starts beyond them, so no sequence number, and hence no nonce, is used twice.
const recordLease = 1 << 22

// userCanceled is an alert that leaves the association open (RFC 5246 §7.2.2).
const userCanceled = 90

var errImport = errors.New("handshake: malformed or duplicate association state")

// Export returns the record layer of a session, with its keys, or nil before the handshake is done.
// The association can then send only a limited number of records until Renew or Release.
func (p *Pool) Export(id transport.SessionID) (state []byte) {
	p.changeParked(id, func(k *parked) {
		if k.exported = k.next + recordLease; k.limit == 0 {
			k.limit = k.exported
		}
		state = append(make([]byte, 0, 128), k.keyLen)
		for _, secret := range k.listSecrets() {
			state = append(state, secret...)
		}
		for _, n := range []uint64{k.exported, k.top, k.seen} {
			state = plain.AppendUint(state, 8, n)
		}
	})
	return state
}

// Renew says that only the last Export can still be imported.
func (p *Pool) Renew(id transport.SessionID) {
	p.changeParked(id, func(k *parked) { k.limit = k.exported })
}

// Release says that no Export can be imported any more.
func (p *Pool) Release(id transport.SessionID) {
	p.changeParked(id, func(k *parked) { k.limit, k.exported = 0, 0 })
}

func (p *Pool) changeParked(id transport.SessionID, change func(*parked)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if k := p.parked[id]; k != nil {
		defer k.hold()()
		change(k)
	}
}

func (k *recordKeys) listSecrets() [][]byte {
	return [][]byte{k.readKey[:], k.writeKey[:], k.readSalt[:], k.writeSalt[:]}
}

// Import continues an exported association and returns its application data. Of all exports of one
// association, at most one may be imported, once.
//
// The function interrupt sends the warning alert user_canceled. Each call sends the same record, so
// the peer's replay protection delivers it once.
func (p *Pool) Import(id transport.SessionID, state []byte) (data net.Conn, interrupt func(), err error) {
	r := plain.Read(state)
	k := &parked{recordKeys: &recordKeys{keyLen: r.Uint8()}, client: true} // it has no flight to repeat
	for _, secret := range k.listSecrets() {
		copy(secret, r.Take(len(secret)))
	}
	k.next, k.top, k.seen = r.Uint64(), r.Uint64(), r.Uint64()
	r.Require(slices.Contains([]uint8{16, 32}, k.keyLen) && k.next >= recordLease && k.next < maxSequence)
	p.mu.Lock()
	if r.End() != nil || p.closed || p.parked[id] != nil || p.associations[id] != nil {
		p.mu.Unlock()
		k.wipe()
		return nil, nil, errImport
	}
	alert := k.record(typeAlert, []byte{warning, userCanceled})
	p.parked[id] = k
	p.mu.Unlock()
	data, err = p.Data(id)
	return data, func() { p.postRecord(id, k, alert) }, err
}

// postRecord sends a record unless its association has ended by then.
func (p *Pool) postRecord(id transport.SessionID, k *parked, record []byte) {
	p.cfg.Post(func(m *transport.Mux, now mono.Time) {
		if p.owner(id) == k {
			m.HandshakePacket(id, record, now)
		}
	})
}
