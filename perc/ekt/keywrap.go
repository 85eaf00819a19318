package ekt

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
)

const (
	semiblockLen = 8
	wrapRounds   = 6
	// wrapIV is the constant half of the alternative initial value (RFC 5649 §3).
	wrapIV = 0xA65959A6
)

// wrapKey encrypts plain, which is not empty, with AES Key Wrap with Padding (RFC 5649 §4.1). The
// result has 8*ceil(len(plain)/8) + 8 bytes; the formula in RFC 8870 §4.4.1 is wrong.
func wrapKey(block cipher.Block, plain []byte) []byte {
	n := (len(plain) + semiblockLen - 1) / semiblockLen
	out := make([]byte, (n+1)*semiblockLen)
	binary.BigEndian.PutUint32(out, wrapIV)
	binary.BigEndian.PutUint32(out[4:], uint32(len(plain)))
	copy(out[semiblockLen:], plain)
	if n == 1 {
		block.Encrypt(out, out)
		return out
	}
	var b [aes.BlockSize]byte // the register A, then one semiblock (RFC 3394 §2.2.1)
	copy(b[:semiblockLen], out)
	for step := 1; step <= wrapRounds*n; step++ {
		r := semiblock(out, step)
		copy(b[semiblockLen:], r)
		block.Encrypt(b[:], b[:])
		xorStep(b[:], step)
		copy(r, b[semiblockLen:])
	}
	copy(out, b[:semiblockLen])
	return out
}

// unwrapKey reverses wrapKey (RFC 5649 §4.2) and reports whether the ciphertext is authentic.
func unwrapKey(block cipher.Block, ciphertext []byte) ([]byte, bool) {
	if len(ciphertext) < aes.BlockSize || len(ciphertext)%semiblockLen != 0 {
		return nil, false
	}
	n := len(ciphertext)/semiblockLen - 1
	out := append([]byte(nil), ciphertext...)
	if n == 1 {
		block.Decrypt(out, out)
	} else {
		var b [aes.BlockSize]byte
		copy(b[:semiblockLen], out)
		for step := wrapRounds * n; step >= 1; step-- {
			r := semiblock(out, step)
			xorStep(b[:], step)
			copy(b[semiblockLen:], r)
			block.Decrypt(b[:], b[:])
			copy(r, b[semiblockLen:])
		}
		copy(out, b[:semiblockLen])
		clear(b[:])
	}

	// The three checks of RFC 5649 §3 are combined without a branch, so that timing does not
	// reveal which one failed.
	padded := out[semiblockLen:]
	length := int64(binary.BigEndian.Uint32(out[4:]))
	padding := int64(len(padded)) - length
	invalid := uint64(binary.BigEndian.Uint32(out)^wrapIV) | uint64(padding)>>3
	invalid |= binary.BigEndian.Uint64(padded[len(padded)-semiblockLen:]) & (1<<(8*(padding&7)) - 1)
	if invalid != 0 {
		clear(out)
		return nil, false
	}
	return padded[:length], true
}

// semiblock returns the part of the wrapped data that a step, counted from 1, processes.
func semiblock(data []byte, step int) []byte {
	i := 1 + (step-1)%(len(data)/semiblockLen-1)
	return data[i*semiblockLen:][:semiblockLen]
}

func xorStep(register []byte, step int) {
	binary.BigEndian.PutUint64(register, binary.BigEndian.Uint64(register)^uint64(step))
}
