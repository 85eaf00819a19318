//go:build !linux

package idlememory

func unmapExecutable() {}
