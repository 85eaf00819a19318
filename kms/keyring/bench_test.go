package keyring_test

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// BenchmarkRelease is what a key costs, with its row on the disk: 64 callers at once.
func BenchmarkRelease(b *testing.B) {
	bench(b, "releases", func(k *keyring.Keyring, space wire.Resource) error {
		key, err := k.Key(context.Background(), user("alice"), space.Current)
		key.Wipe()
		return err
	})
}

// BenchmarkCreate is likewise for new keys, under ids by which the request may be repeated.
func BenchmarkCreate(b *testing.B) {
	bench(b, "keys", func(k *keyring.Keyring, space wire.Resource) error {
		keys, err := k.CreateKeys(context.Background(), with(user("alice"), id.Secret()), 1, space.URI)
		for _, key := range keys {
			key.Wipe()
		}
		return err
	})
}

func bench(b *testing.B, what string, do func(*keyring.Keyring, wire.Resource) error) {
	for _, e := range []storetest.Engine{storetest.SQLite, storetest.Postgres} {
		b.Run(string(e), func(b *testing.B) {
			s := storetest.Open(b, e.Fresh(b), keyring.Domains()...)
			k, _, err := seal.NewShares(3, 5)
			if err != nil {
				b.Fatal(err)
			}
			barrier := seal.New(time.Now)
			if err := barrier.Init(b.Context(), s, k); err != nil {
				b.Fatal(err)
			}
			if err := barrier.Unseal(b.Context(), s, k); err != nil {
				b.Fatal(err)
			}
			r, err := keyring.Open(keyring.Config{Host: host, Store: s, Barrier: barrier, Spool: filepath.Join(b.TempDir(), "spool"), Hurry: time.Minute})
			if err != nil {
				b.Fatal(err)
			}
			space, err := r.CreateResource(b.Context(), user("alice"), wire.NewResource{})
			if err != nil {
				b.Fatal(err)
			}
			before := s.Stats().Commits
			b.SetParallelism(32)
			b.ReportAllocs()
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if err := do(r, space); err != nil {
						b.Error(err)
						return
					}
				}
			})
			b.StopTimer()
			b.ReportMetric(float64(b.N)/float64(s.Stats().Commits-before), what+"/commit")
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), what+"/s")
			if err := r.Close(); err != nil {
				b.Fatal(err)
			}
		})
	}
}
