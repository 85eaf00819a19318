package srtp

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"encoding/binary"
)

// minBulk is the length from which bulk is quicker than block by block, by
// BenchmarkKeystream.
const minBulk = 192

// keystream is AES in counter mode as SRTP uses it, RFC 3711 §4.1.1: the
// counter block is salt*2^16 xor SSRC*2^64 xor index*2^16, plus one for
// every block.
//
// cipher.NewCTR would do, but it copies the key schedule to the heap for
// every packet, and Block.Encrypt alone takes as long for 16 bytes as the
// assembly behind NewCTR for 128. So long packets go through bulk and short
// ones, and the ends of long ones, block by block.
type keystream struct {
	block     cipher.Block
	bulk      *bulk // nil where packets are short or few
	saltHi    uint64
	saltLo    uint64
	blocks    [8 * aes.BlockSize]byte
	savedTail [2 * aes.BlockSize]byte
}

func newKeystream(key []byte, salt *[maxSaltLen]byte, long bool) (*keystream, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	var iv [aes.BlockSize]byte
	copy(iv[:], salt[:])
	k := &keystream{
		block:  block,
		saltHi: binary.BigEndian.Uint64(iv[:]),
		saltLo: binary.BigEndian.Uint64(iv[8:]),
	}
	if long {
		if k.bulk, err = newBulk(block, k.saltHi>>32); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// xor sets dst to src xor the key stream of (ssrc, index). The two are the
// same memory or do not overlap, and dst is as long as src.
func (k *keystream) xor(dst, src []byte, ssrc uint32, index uint64) {
	hi := k.saltHi ^ uint64(ssrc)
	lo := k.saltLo ^ index<<16
	if k.bulk != nil && len(src) >= minBulk {
		// bulk writes sixteen bytes more than it reads, so it gets all but the
		// last whole block, and what it will overwrite is put aside.
		m := (len(src)/aes.BlockSize - 1) * aes.BlockSize
		tail := k.savedTail[:copy(k.savedTail[:], src[m:])]
		k.bulk.xor(dst[:0:m+aes.BlockSize], src[:m], uint32(hi), lo>>16)
		dst, src = dst[m:], tail
		lo += uint64(m / aes.BlockSize)
	}
	for len(src) > 0 {
		n := 0
		for n < len(src) && n < len(k.blocks) {
			b := k.blocks[n : n+aes.BlockSize]
			binary.BigEndian.PutUint64(b, hi)
			binary.BigEndian.PutUint64(b[8:], lo)
			k.block.Encrypt(b, b)
			lo++
			n += aes.BlockSize
		}
		n = subtle.XORBytes(dst, src, k.blocks[:n])
		dst, src = dst[n:], src[n:]
	}
}

func (k *keystream) wipe() {
	if k.bulk != nil {
		*k.bulk = bulk{}
	}
	*k = keystream{}
}

// bulk is the many-block counter mode of the standard library, reached
// without allocation through AES-GCM, whose inside is the same counter mode.
//
// GCM with a 16-byte nonce N starts from J0 = GHASH(N) (NIST SP 800-38D
// §7.1 step 2), which for one block is (N*H + L)*H with L the length block
// and H = AES(0). That is linear in N, so the nonce that leads to a wanted
// counter is N = J0*H^-2 + L*H^-1. Seal encrypts from J0+1 on; the tag that
// it adds is never used and never leaves.
//
// Of J0 only the 32 bits of the SSRC and the 48 of the index change within a
// context, and multiplication is linear: twenty table look-ups, one for each
// four bits, give N. They are indexed with what an observer of the packets
// knows, xor the salt, which need not be secret (RFC 3711 §9.1). GHASH is
// wasted, but it costs about what the allocation of NewCTR would: a packet of
// 1050 bytes takes a quarter of the time that it takes block by block.
// A session pays 33 µs and 13 kB for that; browsers choose AES-GCM, so few do.
type bulk struct {
	aead  cipher.AEAD
	fixed element // what the constant bits of J0 and L contribute
	table [20][16]element
	nonce [aes.BlockSize]byte
}

// newBulk takes the first 32 bits of the salt, which stand above the SSRC.
func newBulk(block cipher.Block, saltTop uint64) (*bulk, error) {
	aead, err := cipher.NewGCMWithNonceSize(block, aes.BlockSize)
	if err != nil {
		return nil, err
	}
	b := &bulk{aead: aead}
	var zero [aes.BlockSize]byte
	block.Encrypt(b.nonce[:], zero[:])
	inv := loadElement(b.nonce[:]).inverse()
	v := inv.mul(inv)

	// The low 16 bits of J0 are always ones: one less than a multiple of 2^16.
	length := element{lo: 8 * aes.BlockSize}
	b.fixed = v.mul(element{hi: saltTop << 32, lo: 0xffff}).add(inv.mul(length))
	for range 32 {
		v = v.timesX()
	}
	for i := range b.table {
		for bit := 8; bit > 0; bit >>= 1 { // the first bit is the lowest power of x
			for n := range b.table[i] {
				if n&bit != 0 {
					b.table[i][n] = b.table[i][n].add(v)
				}
			}
			v = v.timesX()
		}
	}
	return b, nil
}

// xor appends src xor key stream to dst, and sixteen bytes that mean
// nothing. ssrc and index have the salt in them already.
func (b *bulk) xor(dst, src []byte, ssrc uint32, index uint64) {
	// J0 is the first counter minus one in its last 32 bits (inc32, NIST
	// SP 800-38D §6.2), of which the upper 16 belong to the index.
	index = index&^0xffff | uint64(uint16(index)-1)
	z := b.fixed
	for i := range 8 {
		z = z.add(b.table[i][ssrc>>(28-4*i)&15])
	}
	for i := range 12 {
		z = z.add(b.table[8+i][index>>(44-4*i)&15])
	}
	binary.BigEndian.PutUint64(b.nonce[:], z.hi)
	binary.BigEndian.PutUint64(b.nonce[8:], z.lo)
	b.aead.Seal(dst, b.nonce[:], src, nil)
}
