package search

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"

	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

const (
	saltBytes = 16
	// paddingBytes hides the exact size of the terms and postings.
	paddingBytes = 1024
	slotBytes    = 12 // creation time and checksum
	maxTermBytes = 32
	// A posting has 16 bits: the slot of a message, and the position of a token modulo positions.
	postingBytes = 2
	positions    = 1 << 16 / index.SegmentSize

	// No text has these terms. A message under overflowTerm is a candidate for every query.
	overflowTerm, senderTermPrefix = "\x00", "\x01"
)

// block is the decrypted inverted index of a segment. It is immutable, and its zero value is empty.
type block struct {
	slots   []byte   // slotBytes for each message
	entries []byte   // the terms in order, each with its postings
	offsets []uint32 // of the entries
	keyID   int64    // of the index key that has authenticated it; 0: none
	version int      // the terms.Version of its writer
}

// lacksTerms reports whether an earlier version has written the block.
func (b *block) lacksTerms() bool { return b.entries != nil && b.version < terms.Version }

// slotState identifies the indexed revision of a message. Its zero value means that there is none.
type slotState struct {
	created  int64  // microseconds
	checksum uint32 // of the ciphertext
}

func (b *block) readSlot(slot int) slotState {
	if (slot+1)*slotBytes > len(b.slots) {
		return slotState{}
	}
	encoded := b.slots[slot*slotBytes:]
	return slotState{int64(binary.BigEndian.Uint64(encoded)), binary.BigEndian.Uint32(encoded[8:])}
}

func (b *block) readTerm(i int) []byte {
	entry := b.entries[b.offsets[i]:]
	return entry[1:][:entry[0]]
}

func (b *block) readPostings(i int) []byte {
	entry := b.entries[b.offsets[i]:]
	entry = entry[1+int(entry[0]):]
	count, n := binary.Uvarint(entry)
	return entry[n:][:count*postingBytes]
}

// parseBlock checks every length, because a member may have written a block that is not authenticated.
func parseBlock(plaintext []byte) (*block, error) {
	if len(plaintext) < 2 {
		return nil, content.ErrUnreadable
	}
	end := 2 + slotBytes*int(binary.BigEndian.Uint16(plaintext))
	if end > len(plaintext) {
		return nil, content.ErrUnreadable
	}
	b := &block{slots: plaintext[2:end], entries: plaintext[end:]}
	for at := 0; at < len(b.entries) && b.entries[at] != 0; {
		b.offsets = append(b.offsets, uint32(at))
		at = min(at+1+int(b.entries[at]), len(b.entries))
		count, n := binary.Uvarint(b.entries[at:])
		if n <= 0 || count > uint64(len(b.entries)-at-n)/postingBytes {
			return nil, content.ErrUnreadable
		}
		at += n + int(count)*postingBytes
	}
	return b, nil
}

func newAEAD(key []byte) (cipher.AEAD, error) {
	aesBlock, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(aesBlock)
}

func deriveBlockAEAD(ref index.Ref, spaceKey, salt []byte) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, spaceKey, salt, fmt.Sprintf("sotto messaging 1 index block %s %d", ref.Space, ref.Number), 32)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return newAEAD(key)
}

func encryptBlock(ref index.Ref, spaceKey, plaintext []byte) ([]byte, error) {
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	aead, err := deriveBlockAEAD(ref, spaceKey, salt)
	if err != nil {
		return nil, err
	}
	return aead.Seal(salt, nil, plaintext, nil), nil
}

func decryptBlock(ref index.Ref, key indexKey, spaceKey, data []byte) (*block, error) {
	if len(data) < saltBytes {
		return nil, content.ErrUnreadable
	}
	aead, err := deriveBlockAEAD(ref, spaceKey, data[:saltBytes])
	if err != nil {
		return nil, err
	}
	plaintext, err := aead.Open(nil, nil, data[saltBytes:], nil)
	if err != nil {
		return nil, content.ErrUnreadable
	}
	authentic := key.verifyTag(ref, plaintext)
	if !authentic && key.enforced {
		return nil, content.ErrUnreadable
	}
	b, err := parseBlock(plaintext)
	if err == nil && authentic {
		b.keyID = key.id
	}
	return b, err
}

func truncateTerm(term string) string { return term[:min(len(term), maxTermBytes)] }

// visitPostings calls visit for at least the tokens that satisfy a condition.
func (b *block) visitPostings(c terms.Condition, visit func(slot, position int)) {
	switch c.Operator {
	case terms.HasAll, terms.HasSequence:
		b.visitPostings(c.Operands[0], visit)
	case terms.HasAny:
		for _, operand := range c.Operands {
			b.visitPostings(operand, visit)
		}
	default:
		want := truncateTerm(c.Term)
		for i := sort.Search(len(b.offsets), func(i int) bool { return string(b.readTerm(i)) >= want }); i < len(b.offsets); i++ {
			term := b.readTerm(i)
			if c.Operator == terms.HasPrefix {
				term = term[:min(len(term), len(want))]
			}
			if string(term) != want {
				return
			}
			for encoded := range slices.Chunk(b.readPostings(i), postingBytes) {
				posting := int(binary.BigEndian.Uint16(encoded))
				visit(posting/positions, posting%positions)
			}
		}
	}
}

// findSlots returns the messages that satisfy a condition.
func (b *block) findSlots(c terms.Condition) (found index.Slots) {
	if len(c.Operands) == 0 {
		b.visitPostings(c, func(slot, _ int) { found.Add(slot) })
		return found
	}
	found = b.findSlots(c.Operands[0])
	for _, operand := range c.Operands[1:] {
		if c.Operator == terms.HasAny {
			found.Merge(b.findSlots(operand))
		} else if !found.IsEmpty() {
			found.Intersect(b.findSlots(operand))
		}
	}
	if c.Operator == terms.HasSequence && !found.IsEmpty() {
		found.Intersect(b.findSequence(c.Operands))
	}
	return found
}

// findSequence returns the messages that have the operands at consecutive positions.
func (b *block) findSequence(operands []terms.Condition) (found index.Slots) {
	var reached [positions]index.Slots // by the position of the previous operand
	for i, operand := range operands {
		var next [positions]index.Slots
		found = index.Slots{}
		b.visitPostings(operand, func(slot, position int) {
			if i == 0 || reached[(position+positions-1)%positions].Has(slot) {
				next[position].Add(slot)
				found.Add(slot)
			}
		})
		reached = next
	}
	return found
}
