package records

import (
	"encoding/binary"
	"hash/crc32"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// A file or a stream is a sequence of frames, each of which stands alone. Integers are big-endian.
//
//	marker    3 bytes
//	version   1 byte
//	length    2 bytes, of the body
//	body      in version 1: the owner (8 bytes), the stamp, and the fields of codeRecord
//	checksum  4 bytes, CRC-32C of all the above
//
// Other versions must keep this framing, so that a release can skip what it does not know.
const (
	marker        = "\xf5TR"
	formatVersion = 1
	headerSize    = len(marker) + 1 + 2
	checksumSize  = 4
	maxBodySize   = 1<<16 - 1
	maxFrameSize  = headerSize + maxBodySize + checksumSize
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Owner identifies an installation. It must not be known to clients, because it also keeps a frame that
// is embedded in a user name from being taken for a record.
type Owner [8]byte

// frame is a decoded body.
type frame struct {
	owner Owner
	stamp stamp
	Record
}

// appendFrame appends nothing for a record that is too large, which takes over a thousand channels.
func appendFrame(dst []byte, owner Owner, now stamp, r *Record) []byte {
	start := len(dst)
	c := plain.NewWriter(append(append(dst, marker...), formatVersion, 0, 0))
	codeOrigin(c, &owner, &now)
	codeRecord(c, r, now.wall)
	b := c.Bytes()
	size := len(b) - start - headerSize
	if c.Err() != nil || size > maxBodySize {
		return b[:start]
	}
	binary.BigEndian.PutUint16(b[start+headerSize-2:], uint16(size))
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// decodeBody also reports whether the age of the record is known. If not, it counts as zero.
func decodeBody(body []byte, now stamp) (f *frame, ageKnown bool, err error) {
	f = new(frame)
	c := plain.NewReader(body)
	codeOrigin(c, &f.owner, &f.stamp)
	age, ageKnown := now.measureAge(f.stamp)
	codeRecord(c, &f.Record, now.wall.Add(-age))
	return f, ageKnown, c.End()
}

// decodePeerBody counts the deadlines from base, and ignores the stamp.
func decodePeerBody(body []byte, base time.Time) (*Record, error) {
	f, c := new(frame), plain.NewReader(body)
	codeOrigin(c, &f.owner, &f.stamp)
	codeRecord(c, &f.Record, base)
	return &f.Record, c.End()
}

func codeOrigin(c *plain.Coder, owner *Owner, s *stamp) {
	c.UseVarints()
	codeArray(c, owner[:])
	codeWallTime(c, &s.wall)
	codeArray(c, s.boot[:])
	plain.Int(c, &s.uptime)
}

// codeRecord codes deadlines as distances from base.
func codeRecord(c *plain.Coder, r *Record, base time.Time) {
	plain.Text(c, &r.ID)
	plain.Int(c, &r.State)
	if r.ID == "" || len(r.ID) > 64 || r.State > Terminated {
		c.Fail()
	}
	if r.State != Live {
		codeDeadline(c, &r.KeepUntil, base, terminationRetention)
		return
	}
	codeDeadline(c, &r.KeepUntil, base, MaxLifetime)
	plain.Int(c, &r.Revision)
	codePath(c, &r.Path)
	codePath(c, &r.Next)
	codeAddrPort(c, &r.Bound)
	codeAddrPort(c, &r.Relayed)
	codeAddr(c, &r.Origin)
	plain.Text(c, &r.Realm)
	plain.Text(c, &r.User)
	plain.Text(c, &r.Credential)
	plain.Text(c, &r.Meeting)
	c.Bool(&r.MediaOnly)
	codeArray(c, r.Tx[:])
	c.Bool(&r.DontFragment)
	if c.Bool(&r.Mobile); r.Mobile {
		codeArray(c, r.Tickets[0][:])
		codeArray(c, r.Tickets[1][:])
	}
	codeWallTime(c, &r.Created)
	codeDeadline(c, &r.Expires, base, MaxLifetime)
	plain.List(c, &r.Permissions, func(c *plain.Coder, p *Permission) {
		if codeAddr(c, &p.Peer); !p.Peer.IsValid() {
			c.Fail()
		}
		codeDeadline(c, &p.Expires, base, MaxLifetime)
	})
	plain.List(c, &r.Channels, func(c *plain.Coder, ch *Channel) {
		plain.Int(c, &ch.Number)
		if codeAddrPort(c, &ch.Peer); !ch.Peer.IsValid() || ch.Number>>14 != 1 { // RFC 5766 §11
			c.Fail()
		}
		codeDeadline(c, &ch.Expires, base, MaxLifetime)
	})
	for _, u := range [...]*Usage{&r.Up, &r.Down} {
		plain.Int(c, &u.Packets)
		plain.Int(c, &u.Bytes)
	}
	if !r.Bound.IsValid() || r.Bound.Port() == 0 || !r.Relayed.IsValid() || r.Revision == 0 || r.Revision >= 1<<63 {
		c.Fail()
	}
}

// codeDeadline codes whole milliseconds, rounded down, and no more than limit. A deadline that has passed
// becomes base.
func codeDeadline(c *plain.Coder, t *time.Time, base time.Time, limit time.Duration) {
	var left int64
	if !c.Reading() {
		left = min(max(t.Sub(base), 0), limit).Milliseconds()
	}
	if plain.Int(c, &left); left < 0 || left > limit.Milliseconds() {
		c.Fail()
	} else if c.Reading() {
		*t = base.Add(time.Duration(left) * time.Millisecond)
	}
}

func codeWallTime(c *plain.Coder, t *time.Time) {
	nanoseconds := t.UnixNano()
	if plain.Int(c, &nanoseconds); c.Reading() {
		*t = time.Unix(0, nanoseconds)
	}
}

func codePath(c *plain.Coder, p *Path) {
	codeAddrPort(c, &p.Client)
	codeAddrPort(c, &p.Server)
	codeAddr(c, &p.Called)
}

func codeAddrPort(c *plain.Coder, a *netip.AddrPort) {
	addr, port := a.Addr(), a.Port()
	codeAddr(c, &addr)
	if plain.Int(c, &port); c.Reading() {
		*a = netip.AddrPortFrom(addr, port)
	}
}

// codeAddr codes 0, 4 or 16 bytes.
func codeAddr(c *plain.Coder, a *netip.Addr) {
	if !c.Reading() {
		whole := a.As16()
		b := whole[len(whole)-a.BitLen()/8:]
		c.Blob(&b)
		return
	}
	var b []byte
	c.Blob(&b)
	if *a, _ = netip.AddrFromSlice(b); a.BitLen() != 8*len(b) {
		c.Fail()
	}
}

func codeArray(c *plain.Coder, array []byte) {
	b := array
	if c.Blob(&b); len(b) != len(array) {
		c.Fail()
	} else if c.Reading() {
		copy(array, b)
	}
}
