package data

import (
	"encoding/binary"
	"hash/crc32"
	"net"
	"testing"
)

type discardingConn struct{ net.Conn }

func (discardingConn) Write(b []byte) (int, error) { return len(b), nil }

type recordingConn struct {
	net.Conn
	last *[]byte
}

func (c recordingConn) Write(b []byte) (int, error) {
	*c.last = b
	return len(b), nil
}

func TestWindowClosesWhileReadingReducesAnExcess(t *testing.T) {
	var sent []byte
	c := inboundMeter{Conn: recordingConn{last: &sent}}
	header := string(make([]byte, chunkTypeOffset))
	const chunks = 20_000
	for range chunks {
		c.countPacket([]byte(header + "\x00\x03\x00\x11TSN.stssPPIDx"))
	}
	isClosed := func(unread uint32) bool {
		_, _ = c.Write(binary.BigEndian.AppendUint32([]byte(header+"\x03\x00\x00\x0cTSN."), receiveBuffer-unread))
		return binary.BigEndian.Uint32(sent[chunkTypeOffset+windowOffset:]) == 0
	}
	if isClosed(chunks) {
		t.Error("closed although the readers wait for the client")
	}
	if c.forwarding.Store(1); !isClosed(chunks) {
		t.Error("open during an excess")
	}
	sum := binary.LittleEndian.Uint32(sent[checksumOffset:])
	if clear(sent[checksumOffset:chunkTypeOffset]); sum != crc32.Checksum(sent, castagnoli) {
		t.Error("the checksum is wrong")
	}
	if isClosed(100) {
		t.Error("closed after the chunks have been read")
	}
	if c.countPacket([]byte(header + "\x00\x03\x00\x10TSN.stssPPID")) {
		t.Error("an empty chunk has passed")
	}
}

func TestStreamsThatWereNeverOpenAreCounted(t *testing.T) {
	var c inboundMeter
	header := string(make([]byte, chunkTypeOffset))
	for range 2 {
		c.countPacket([]byte(header + "\x82\x00\x00\x18\x00\x0d\x00\x14reqNresNTSN.s1s2"))
		c.countPacket([]byte(header + "\xc0\x00\x00\x10TSN.s2..s3.."))
		c.countPacket([]byte(header + "\xc2\x00\x00\x10TSN.s4..MID."))
	}
	if n := c.estimateBytes(); n != 4*namedStreamBytes {
		t.Errorf("%d bytes for four streams", n)
	}
}

func FuzzInboundMeter(f *testing.F) {
	header := string(make([]byte, chunkTypeOffset))
	f.Add([]byte(header+"\x00\x03\x00\x11TSN.stssPPIDx"), []byte(header+"\x03\x00\x00\x10TSN.\x00\x0f\xff\xff\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, received, sent []byte) {
		c := inboundMeter{Conn: discardingConn{}}
		c.forwarding.Store(1)
		c.countPacket(received)
		if n, err := c.Write(sent); n != len(sent) || err != nil {
			t.Errorf("wrote %d bytes: %v", n, err)
		}
		if n := c.estimateBytes(); n < 0 || n > len(received)*(1+chunkOverhead/dataHeaderBytes) {
			t.Errorf("%d bytes for a packet of %d", n, len(received))
		}
	})
}
