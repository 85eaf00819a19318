//go:build !linux

package capability

import "syscall"

func limitThreads(_, _ Set) error { return nil }

// Pass does nothing: only Linux has capabilities.
func Pass(Set, *syscall.SysProcAttr) {}

// ExplainEBPFError returns err.
func ExplainEBPFError(err error) error { return err }
