package kmsserver

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// VerifyConfig configures VerifyAudit.
type VerifyConfig struct {
	Data, Database string
	SealKey        string   // empty: the default file, if it exists
	Anchors        []string // CHAIN/ROW/HASH
	Archives       []string // directories
}

// VerifyAudit checks every audit chain without changing anything. It prints a line for each chain
// and each problem, and returns the number of problems.
func VerifyAudit(ctx context.Context, c VerifyConfig, out io.Writer) (problems int, err error) {
	anchors, err := parseAnchors(c.Anchors)
	if err != nil {
		return 0, err
	}
	s, err := store.Inspect(ctx, service.KMSData(c.Data, c.Database).Store())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	barrier := seal.New(time.Now)
	defer func() { err = errors.Join(err, barrier.Seal()) }()
	file := cmp.Or(c.SealKey, datadir.KMSSealKey(c.Data))
	switch wrapper, err := sealkey.Open(file, c.Data); {
	case err == nil:
		if err := barrier.Unseal(ctx, s, wrapper); err != nil {
			return 0, errors.Join(err, wrapper.Close())
		}
	case c.SealKey != "":
		return 0, err
	default:
		fmt.Fprintf(out, "sealed: chain heads are not verified (%v)\n", err)
	}
	log := audit.New(barrier, time.Now)
	reports, err := log.VerifyAll(ctx, s)
	if err != nil {
		return 0, err
	}
	for _, r := range reports {
		var expected, archived []audit.Anchor
		for _, a := range anchors[r.Org] {
			if a.Seq > r.Archived.Seq {
				expected = append(expected, a)
			} else {
				archived = append(archived, a)
			}
		}
		if delete(anchors, r.Org); expected != nil {
			anchored, err := log.Verify(ctx, s, r.Org, expected...)
			if err != nil {
				return 0, err
			} else if len(anchored.Problems) > 0 { // otherwise keep what only VerifyAll finds
				r = anchored
			}
		}
		files, err := auditarchive.Verify(slices.Concat(c.Archives, []string{auditarchive.LocateDirectory(c.Data)}), r.Org, r.Archived, archived)
		if err != nil {
			return 0, err
		}
		if len(c.Archives)+len(archived) == 0 {
			files.Missing = nil // they may be on other nodes
		}
		r.Problems = slices.Concat(files.Damaged, files.Missing, r.Problems)
		if len(c.Archives) > 0 {
			r.Problems = append(r.Problems, files.ListUncopied(c.Archives...)...)
		}
		problems += printReport(out, r)
		printArchives(out, r.Archived.Seq, files, c.Archives)
	}
	for org := range anchors {
		problems++
		fmt.Fprintf(out, "%s: chain not found, although an anchor refers to it\n", chainName(org))
	}
	return problems, nil
}

// printReport prints the result for one chain and returns its number of problems.
func printReport(out io.Writer, r audit.Report) int {
	state := "intact"
	if n := len(r.Problems); n > 0 {
		state = fmt.Sprintf("NOT intact, %d problems", n)
	}
	fmt.Fprintf(out, "%s: %d rows, %s; head %s/%d/%s\n", chainName(r.Org), r.Rows, state, r.Org, r.Head.Seq, hex.EncodeToString(r.Head.Hash[:]))
	for _, p := range r.Problems {
		fmt.Fprintf(out, "  %s\n", p)
	}
	return len(r.Problems)
}

// printArchives says how many archived rows were verified, and which of them the given directories have.
func printArchives(out io.Writer, archived int64, files auditarchive.Result, dirs []string) {
	if verified := archived - files.First + 1; archived > 0 {
		fmt.Fprintf(out, "  %d earlier rows are archived, %d of them verified\n", archived, verified)
		for _, dir := range dirs {
			fmt.Fprintf(out, "  %s has %d of them\n", dir, files.CountRows(dir))
		}
		switch onlyLocal := verified - files.CountRows(dirs...); {
		case len(dirs) > 0 && onlyLocal > 0:
			fmt.Fprintf(out, "  %d of them are only in the data directory; copy them, or name its audit-archives in --archives too\n", onlyLocal)
		case len(dirs) == 0 && verified < archived:
			fmt.Fprintln(out, "  to verify the others, name their directories in --archives")
		}
	}
	for _, path := range files.Unlinked {
		fmt.Fprintf(out, "  not verified, because the chain does not lead to it: %s\n", path)
	}
}

func chainName(org string) string { return cmp.Or(org, "the KMS itself") }

// parseAnchors parses chain heads in the format that printReport prints.
func parseAnchors(texts []string) (map[string][]audit.Anchor, error) {
	out := map[string][]audit.Anchor{}
	for _, text := range texts {
		f := strings.Split(text, "/")
		if len(f) != 3 {
			return nil, fmt.Errorf("invalid anchor %q: expected CHAIN/ROW/HASH", text)
		}
		seq, err := strconv.ParseInt(f[1], 10, 64)
		hash, err2 := hex.DecodeString(f[2])
		a := audit.Anchor{Seq: seq}
		if err != nil || err2 != nil || seq < 1 || len(hash) != len(a.Hash) {
			return nil, fmt.Errorf("invalid anchor %q: expected CHAIN/ROW/HASH", text)
		}
		copy(a.Hash[:], hash)
		out[f[0]] = append(out[f[0]], a)
	}
	return out, nil
}
