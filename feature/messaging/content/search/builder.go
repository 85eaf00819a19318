package search

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

// maxBlockBytes bounds what one new message rewrites. Further messages are indexed under overflowTerm.
const maxBlockBytes = 4 << 20

// blockBuilder makes the successor of a block.
type blockBuilder struct {
	base  *block
	kept  index.Slots // the messages that keep their postings of base
	slots [index.SegmentSize]slotState
	added map[string][]uint16
	size  int // an upper estimate
}

func newBlockBuilder(base *block) *blockBuilder {
	return &blockBuilder{base: base, added: map[string][]uint16{}, size: len(base.entries)}
}

func (w *blockBuilder) keepMessage(slot int) {
	w.kept.Add(slot)
	w.slots[slot] = w.base.readSlot(slot)
}

func (w *blockBuilder) removeMessage(slot int) {
	w.kept.Remove(slot)
	w.slots[slot] = slotState{}
}

func (w *blockBuilder) addMessage(slot int, state slotState, sender string, text terms.Text) {
	w.slots[slot] = state
	w.addPosting(senderTermPrefix+sender, slot, 0)
	if w.size > maxBlockBytes {
		w.addPosting(overflowTerm, slot, 0)
		return
	}
	for term, position := range text.ListTerms() {
		if term != "" {
			w.addPosting(term, slot, position)
		}
	}
}

func (w *blockBuilder) addPosting(term string, slot, position int) {
	term = truncateTerm(term)
	postings := w.added[term]
	if w.size += postingBytes; postings == nil {
		w.size += 2 + len(term)
	}
	w.added[term] = append(postings, uint16(slot*positions+position%positions))
}

func (w *blockBuilder) hasChanges() bool {
	for slot, state := range w.slots {
		if state != w.base.readSlot(slot) {
			return true
		}
	}
	return false
}

// encodeBlock returns the padded plaintext, with room for the tag.
func (w *blockBuilder) encodeBlock() []byte {
	count := len(w.slots)
	for count > 0 && w.slots[count-1] == (slotState{}) {
		count--
	}
	out := binary.BigEndian.AppendUint16(make([]byte, 0, count*slotBytes+w.size+paddingBytes), uint16(count))
	for _, state := range w.slots[:count] {
		out = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(out, uint64(state.created)), state.checksum)
	}
	added := slices.Sorted(maps.Keys(w.added))
	var postings []uint16
	for i := range w.base.offsets {
		term := w.base.readTerm(i)
		for ; len(added) > 0 && added[0] < string(term); added = added[1:] {
			out = appendEntry(out, []byte(added[0]), w.added[added[0]])
		}
		postings = postings[:0]
		for encoded := range slices.Chunk(w.base.readPostings(i), postingBytes) {
			if posting := binary.BigEndian.Uint16(encoded); w.kept.Has(int(posting) / positions) {
				postings = append(postings, posting)
			}
		}
		if len(added) > 0 && added[0] == string(term) {
			postings, added = append(postings, w.added[added[0]]...), added[1:]
		}
		out = appendEntry(out, term, postings)
	}
	for _, term := range added {
		out = appendEntry(out, []byte(term), w.added[term])
	}
	out = append(out, make([]byte, 1+tagBytes)...) // a zero ends the entries
	return append(out, make([]byte, -len(out)&(paddingBytes-1))...)
}

func appendEntry(out, term []byte, postings []uint16) []byte {
	if len(postings) == 0 {
		return out
	}
	slices.Sort(postings)
	postings = slices.Compact(postings)
	out = binary.AppendUvarint(append(append(out, byte(len(term))), term...), uint64(len(postings)))
	for _, posting := range postings {
		out = binary.BigEndian.AppendUint16(out, posting)
	}
	return out
}
