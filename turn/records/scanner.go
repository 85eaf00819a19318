package records

import (
	"bufio"
	"encoding/binary"
	"hash/crc32"
	"io"
)

// maxWastedBytes bounds the bytes that are checksummed in vain, so that no input delays a start for long.
const maxWastedBytes = 1 << 28

// scanner finds the intact frames of an input. After damage it looks for the next marker.
type scanner struct {
	in      *bufio.Reader
	skip    func(Reason)
	damaged bool // the present stretch of damage has been counted
	wasted  int
	offset  int64 // of the next byte
}

func newScanner(in io.Reader, skip func(Reason)) *scanner {
	return &scanner{in: bufio.NewReaderSize(in, 2*maxFrameSize), skip: skip}
}

// readBody returns the body of the next frame of a known version, which is valid until the next call.
// An error of the input is its end.
func (s *scanner) readBody() (body []byte, ok bool) {
	for s.wasted < maxWastedBytes {
		header, _ := s.in.Peek(headerSize)
		if len(header) == 0 {
			break
		}
		if len(header) == headerSize && string(header[:len(marker)]) == marker {
			end := headerSize + int(binary.BigEndian.Uint16(header[headerSize-2:]))
			b, err := s.in.Peek(end + checksumSize)
			if err == nil && crc32.Checksum(b[:end], castagnoli) == binary.BigEndian.Uint32(b[end:]) {
				_, _ = s.in.Discard(len(b)) // it is in the buffer
				s.offset += int64(len(b))
				if s.damaged = false; b[len(marker)] == formatVersion {
					return b[headerSize:end], true
				}
				s.skip(Foreign)
				continue
			}
			s.wasted += end
		}
		if !s.damaged && header[0] != erasedByte {
			s.damaged = true
			s.skip(Damaged)
		}
		_, _ = s.in.Discard(1)
		s.offset++
	}
	return nil, false
}
