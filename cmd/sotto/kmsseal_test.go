package main

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
)

// A KMS is opened by three of five shares from the terminal and not by two, and re-shared to a file and back; what opened it before opens it no more
// (row C16).
func TestSharesOnTheCommandLine(t *testing.T) {
	data := filepath.Join(t.TempDir(), "kms")
	file := data + "-apart.key"
	var shown func([]byte) // is called before it is
	command := func(want int, in string, args ...string) string {
		t.Helper()
		var out, errs bytes.Buffer
		code := execute(append([]string{"kms"}, args...), environment{In: strings.NewReader(in), Out: watched{&out, shown}, Err: &errs, Getenv: func(string) string { return "" }, UID: 1})
		if code != want {
			t.Fatalf("%v: exit %d, want %d: %s%s", args, code, want, out.String(), errs.String())
		}
		return out.String()
	}
	opens := func(c kmsServe, in string) error {
		t.Helper()
		s, err := store.Open(t.Context(), store.Config{Database: filepath.Join(data, "kms.db"), Domains: keyring.Domains()})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}()
		b, err := c.Unseal.config(environment{In: strings.NewReader(in), Err: io.Discard}, c.SealKey).OpenBarrier(t.Context(), s, data, slog.New(slog.DiscardHandler))
		if err == nil {
			err = b.Seal()
		}
		return err
	}
	early := func(p []byte) {
		if bytes.Contains(p, []byte("sotto-share-")) {
			if err := opens(kmsServe{SealKey: file}, ""); err != nil {
				t.Errorf("shares are shown when nothing but them opens the root key: %v", err)
			}
		}
	}
	written := regexp.MustCompile(`sotto-share-\S+`)
	byShares := kmsServe{Unseal: unsealFlags{Shares: true}}

	first := written.FindAllString(command(0, "", "init", "-data", data, "-new-shares", "3/5"), -1)
	if len(first) != 5 {
		t.Fatalf("%d shares", len(first))
	}
	command(1, "", "init", "-data", data, "-new-shares", "3/5")
	typed := "typo\n" + first[4] + "\n\n" + first[4] + "\n" + first[0] + "\n"
	if err := opens(byShares, typed+first[2]+"\n"); err != nil {
		t.Error(err)
	}
	if err := opens(byShares, typed); !errors.Is(err, seal.ErrFewShares) {
		t.Errorf("two shares: %v", err)
	}
	if err := opens(kmsServe{SealKey: file}, ""); err == nil || !strings.Contains(err.Error(), "is missing") {
		t.Errorf("a file of no use: %v", err)
	}

	command(1, typed, "reshare", "-data", data, "-shares", "-new-seal-key", file)
	command(0, strings.Join(first[:3], "\n"), "reshare", "-data", data, "-shares", "-new-seal-key", file)
	if err := opens(byShares, strings.Join(first, "\n")); !errors.Is(err, seal.ErrKeeper) {
		t.Errorf("shares of before: %v", err)
	}
	if err := opens(kmsServe{SealKey: file}, ""); err != nil {
		t.Error(err)
	}
	shown = early
	second := written.FindAllString(command(0, "", "reshare", "-data", data, "-seal-key", file, "-new-shares", "2/3"), -1)
	shown = nil
	if err := opens(byShares, strings.Join(second[1:], "\n")); err != nil || len(second) != 3 {
		t.Errorf("%d shares, %v", len(second), err)
	}
	if err := opens(kmsServe{SealKey: file}, ""); !errors.Is(err, seal.ErrKeeper) {
		t.Errorf("the file of before: %v", err)
	}
	if text := command(0, "", "audit", "verify", "-data", data); !strings.Contains(text, "localhost: 2 rows, intact") {
		t.Errorf("the audit: %s", text)
	}
}

// watched is a writer that tells what comes before it does.
type watched struct {
	io.Writer
	tell func([]byte)
}

func (w watched) Write(p []byte) (int, error) {
	if w.tell != nil {
		w.tell(p)
	}
	return w.Writer.Write(p)
}
