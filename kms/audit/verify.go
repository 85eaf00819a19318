package audit

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
)

var (
	sinkAt = Domain.Query(`SELECT seq FROM audit_sink WHERE org = ?`)
	begun  = Domain.Query(`SELECT object FROM audit_row WHERE org = '' AND event = ? ORDER BY seq`)
)

// Anchor is a row that is known from elsewhere: from a note, or from the organisation's syslog.
type Anchor struct {
	Seq  int64
	Hash [sha256.Size]byte
}

// Report is what Verify has seen of one chain.
type Report struct {
	Org      string
	Rows     int64
	Head     Anchor // to be noted, for the next time
	Sealed   bool   // the KMS is sealed: the MAC of the head was not looked at
	Problems []Problem
	Archived Anchor // the last row that has left the database; zero: none
}

// Problem is a row that is not what was written. One change may make two: of the row, and of what refers to it.
type Problem struct {
	Seq  int64
	What string
}

// String is the problem on one line.
func (p Problem) String() string { return fmt.Sprintf("row %d: %s", p.Seq, p.What) }

// page is how many rows are read at a time.
const page = 500

// Verify checks every row of a chain as of one moment.
func (l *Log) Verify(ctx context.Context, s *store.Store, org string, anchors ...Anchor) (Report, error) {
	var out Report
	err := s.View(ctx, func(tx *store.Tx) (err error) {
		out, err = l.verify(tx, org, anchors)
		return err
	})
	return out, err
}

func (l *Log) verify(tx *store.Tx, org string, anchors []Anchor) (Report, error) {
	out := Report{Org: org}
	bad := func(seq int64, format string, args ...any) {
		out.Problems = append(out.Problems, Problem{seq, fmt.Sprintf(format, args...)})
	}
	known := map[int64]Anchor{}
	for _, a := range anchors {
		known[a.Seq] = a
	}
	var at int64
	var prev []byte
	var first Row
	for {
		rows, err := Rows(tx, org, at, page)
		if err != nil {
			return out, err
		}
		for _, r := range rows {
			if archived := r.parseCheckpoint(); at > 0 && archived.Seq == first.Seq-1 || at == 0 && archived.Seq == r.Seq-1 {
				out.Archived = archived
			}
			if at == 0 {
				first = r
			} else if r.Seq != at+1 {
				bad(at+1, "missing, up to %d", r.Seq-1)
				prev = nil
			}
			// Behind a gap the row before is not known: that it follows the gap has been said.
			if want := r.hash(prev); (r.Seq == at+1) && want != r.Hash {
				bad(r.Seq, "modified or reordered")
			}
			if r.Event == eventTamper {
				bad(r.Seq, "the KMS found an invalid chain head: earlier rows were rewritten or removed")
			}
			if a, ok := known[r.Seq]; ok && a.Hash != r.Hash {
				bad(r.Seq, "hash does not match the anchor")
			}
			delete(known, r.Seq)
			at, prev = r.Seq, r.Hash[:]
			out.Rows++
		}
		if len(rows) < page {
			break
		}
	}
	out.Problems = append(checkBeginning(first, out.Archived), out.Problems...)
	for seq := range known {
		if seq <= out.Archived.Seq {
			bad(seq, "archived, but named by an anchor")
		} else {
			bad(seq, "missing, but named by an anchor")
		}
	}
	err := l.verifyHead(tx, &out, at, prev, bad)
	return out, err
}

func (l *Log) verifyHead(tx *store.Tx, out *Report, at int64, last []byte, bad func(int64, string, ...any)) error {
	var seq int64
	var hash, mac []byte
	var box seal.Box
	switch err := tx.One(getHead, []any{out.Org}, &seq, &hash, &mac, &box.KEK, &box.Bytes); {
	case errors.Is(err, store.ErrNone):
		if at > 0 {
			bad(at, "the chain head is missing")
		}
		return nil
	case err != nil:
		return err
	}
	if seq > at {
		bad(at+1, "missing, up to the chain head at %d", seq)
	} else if seq < at || !bytes.Equal(hash, last) {
		bad(seq, "the chain head is outdated or belongs to another chain")
	}
	out.Head.Seq = seq
	copy(out.Head.Hash[:], hash)
	var sent int64
	if err := tx.One(sinkAt, []any{out.Org}, &sent); err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	if sent > seq {
		bad(seq+1, "missing: rows up to %d were sent to syslog", sent)
	}
	key, err := l.open(tx, out.Org, box)
	switch {
	case errors.Is(err, seal.ErrSealed):
		out.Sealed = true
		return nil
	case errors.Is(err, store.ErrNone) || errors.Is(err, seal.ErrDamaged):
		bad(seq, "the MAC key of the chain head is missing or modified")
		return nil
	case err != nil:
		return err
	}
	if !hmac.Equal(mac, headMAC(key, out.Org, seq, hash)) {
		bad(seq, "invalid MAC: the chain head was not written by this KMS")
	}
	return nil
}

// VerifyAll checks every chain. It also reports those that were deleted: a chain must exist if the
// KMS's own chain records its beginning, or if its organisation has keys.
func (l *Log) VerifyAll(ctx context.Context, s *store.Store) ([]Report, error) {
	var out []Report
	err := s.View(ctx, func(tx *store.Tx) error {
		out = nil
		text := func(r store.Row) (org string, err error) { err = r.Scan(&org); return org, err }
		orgs, err := store.All(tx, chains, nil, text)
		if err != nil {
			return err
		}
		begunOrgs, err := store.All(tx, begun, []any{eventBegin}, text)
		if err != nil {
			return err
		}
		beginnings := map[string]int{}
		for _, org := range begunOrgs {
			if beginnings[org]++; !slices.Contains(orgs, org) {
				orgs = append(orgs, org)
			}
		}
		for _, org := range orgs {
			r, err := l.verify(tx, org, nil)
			switch {
			case err != nil:
				return err
			case r.Rows == 0 && r.Head.Seq == 0:
				r.Problems = append(r.Problems, Problem{1, "the whole chain is missing"})
			case beginnings[org] > 1:
				r.Problems = append(r.Problems, Problem{1, "an earlier chain was deleted"})
			case beginnings[org] == 0 && org != "":
				r.Problems = append(r.Problems, Problem{1, "the KMS's own chain does not record its beginning"})
			}
			out = append(out, r)
		}
		return nil
	})
	return out, err
}
