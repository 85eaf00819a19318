package search

import (
	"context"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

// The index of version 0.4.0 has whole words under counter labels:
//
//	labelKey ‖ sealKey = HKDF-SHA256(space key, salt, "sotto messaging 1 index SPACE NUMBER")
//	term        = SHA-256(text of the term)[0:6]
//	label ‖ pad = HMAC-SHA256(labelKey, term ‖ u16 n)[0:16]   for the nth message that has the term
//	posting     = label → sequence number, pad XOR the 64-bit Bloom filter of the message's terms
//	counters    = salt ‖ nonce ‖ AES-256-GCM(sealKey, u64 last sequence number ‖ term ‖ u16 count …)
const (
	countMask          = 1<<16 - 1
	countersPerRequest = 32
)

// legacyScan finds candidates in that index.
type legacyScan struct {
	query  *query
	terms  []uint64 // with the count 0
	filter uint64
}

// searchLegacyIndex adds the hits in spaces whose blocks are not complete yet.
func searchLegacyIndex(ctx context.Context, q *query, text string, spaces []string) error {
	if len(spaces) == 0 {
		return nil
	}
	s := legacyScan{query: q}
	for _, term := range terms.ListLegacyTerms(text) {
		sum := sha256.Sum256([]byte(term))
		id := binary.BigEndian.Uint64(sum[:]) &^ countMask
		s.terms, s.filter = append(s.terms, id), s.filter|1<<(id>>16&63)|1<<(id>>22&63)|1<<(id>>28&63)
	}
	refs, allowed := make([]index.Ref, len(spaces)), map[string]bool{}
	for i, space := range spaces {
		refs[i].Space, allowed[space] = space, true
	}
	segments, err := index.ListSegments.Call(ctx, q.env.Core, refs)
	if err != nil || len(s.terms) == 0 {
		return err
	}
	segments = slices.DeleteFunc(segments, func(s index.Segment) bool { return !allowed[s.Space] })
	for chunk := range slices.Chunk(sortSegments(segments, q.before), countersPerRequest) {
		if err != nil || !q.admitWork(chunk[0].Newest) {
			break
		}
		err = s.scanSegments(ctx, chunk)
	}
	return err
}

func (s legacyScan) scanSegments(ctx context.Context, segments []index.Segment) error {
	refs := make([]index.Ref, len(segments))
	for i, segment := range segments {
		refs[i] = segment.Ref
	}
	stored, err := index.ReadCounters.Call(ctx, s.query.env.Core, refs)
	if err = checkAnswers(len(stored), len(refs), err); err != nil {
		return err
	}
	for i, segment := range segments {
		labelKey, counters, err := s.decryptCounters(ctx, segment.Ref, stored[i].Sealed)
		if err == nil {
			err = s.scanPostings(ctx, segment, labelKey, s.findRarestTerm(counters))
		}
		if err != nil && !errors.Is(err, content.ErrUnreadable) {
			return err
		}
	}
	return nil
}

func (s legacyScan) decryptCounters(ctx context.Context, ref index.Ref, sealed wire.Sealed) (labelKey, counters []byte, _ error) {
	if len(sealed.Data) < saltBytes {
		return nil, nil, content.ErrUnreadable
	}
	spaceKey, err := s.query.env.Keys.SpaceKey(ctx, ref.Space, sealed.Key)
	if err != nil {
		return nil, nil, err
	}
	defer clear(spaceKey)
	keys, err := hkdf.Key(sha256.New, spaceKey, sealed.Data[:saltBytes], fmt.Sprintf("sotto messaging 1 index %s %d", ref.Space, ref.Number), 64)
	if err != nil {
		return nil, nil, err
	}
	aead, err := newAEAD(keys[32:])
	if err != nil {
		return nil, nil, err
	}
	plaintext, err := aead.Open(nil, nil, sealed.Data[saltBytes:], nil)
	if err != nil || len(plaintext) == 0 || len(plaintext)%paddingBytes != 0 {
		return nil, nil, content.ErrUnreadable
	}
	return keys[:32], plaintext[8:], nil
}

// findRarestTerm returns a term of the query with its count.
func (s legacyScan) findRarestTerm(counters []byte) uint64 {
	counted := slices.Clone(s.terms)
	for encoded := range slices.Chunk(counters, 8) {
		entry := binary.BigEndian.Uint64(encoded)
		for i, term := range s.terms {
			if entry&^countMask == term {
				counted[i] = entry
			}
		}
	}
	return slices.MinFunc(counted, func(a, b uint64) int { return int(a&countMask) - int(b&countMask) })
}

// scanPostings reads the postings of a counted term backwards, in growing steps.
func (s legacyScan) scanPostings(ctx context.Context, segment index.Segment, labelKey []byte, term uint64) error {
	for step := 8; term&countMask > 0 && s.query.admitWork(segment.Newest); step = min(2*step, wire.MaxPageSize) {
		probe := index.Probe{Ref: segment.Ref}
		var pads []uint64
		for range min(step, int(term&countMask)) {
			term--
			mac := hmac.New(sha256.New, labelKey)
			mac.Write(binary.BigEndian.AppendUint64(nil, term))
			sum := mac.Sum(nil)
			probe.Labels, pads = append(probe.Labels, int64(binary.BigEndian.Uint64(sum))), append(pads, binary.BigEndian.Uint64(sum[8:]))
		}
		answers, err := index.LookUp.Call(ctx, s.query.env.Core, []index.Probe{probe})
		postings := slices.Concat(answers...)
		if err = checkAnswers(len(postings), len(pads), err); err != nil {
			return err
		}
		var candidates []contentlink.MessageRef
		for i, posting := range postings {
			if posting.Sequence != 0 && (uint64(posting.Value)^pads[i])&s.filter == s.filter {
				candidates = append(candidates, contentlink.MessageRef{Space: segment.Space, Sequence: posting.Sequence})
			}
		}
		oldest, err := s.query.checkCandidates(ctx, candidates)
		if err != nil {
			return err
		}
		if !segment.Stale { // the postings of edits are out of order
			segment.Newest = min(segment.Newest, oldest)
		}
	}
	return nil
}
