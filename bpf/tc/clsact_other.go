//go:build !linux

package tc

import "github.com/cilium/ebpf"

func prepareClsact(*ebpf.Program, Hook) (Program, error) { return nil, ebpf.ErrNotSupported }
