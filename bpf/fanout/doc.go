// Package fanout loads the tc programs through which the SFU sends media, and keeps them attached.
// The packet path is [udp.FanOut]; docs/design/fan-out.md explains both.
//
// Start with [Open].
//
// Guarantees:
//   - Nothing is pinned and no device is created. However the process exits, the programs stop running.
//   - The programs act only on this process's sockets, and pass all other packets on unchanged.
package fanout

//go:generate go run github.com/cilium/ebpf/cmd/bpf2go -go-package fanout -cc clang-19 -strip llvm-strip-19 -target bpfel -tags linux fanout ../c/fanout.bpf.c -- -O2 -Wall -Werror -I/usr/include/x86_64-linux-gnu -I/usr/include/aarch64-linux-gnu
